using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Kubernetes.Security;
using Gossip.Node.Sealing;

namespace Gossip.Kubernetes.Tests.Security;

/// <summary>Certificates that follow from the cluster's key.</summary>
public sealed class AuthoritiesTests
{
    static readonly DateTimeOffset Now = new(2026, 12, 18, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void What_one_node_signs_every_node_of_the_key_accepts_and_no_other()
    {
        var keyring = Keyring.Generate();
        using var ann = Client(new Authorities(keyring), "ann");
        Assert.True(new Authorities(keyring).IsOurs(ann, Now, out var why), why);
        Assert.False(new Authorities(Keyring.Generate()).IsOurs(ann, Now, out why));
        Assert.NotEmpty(why);
    }

    [Fact]
    public void Every_node_derives_the_same_certificate_with_a_valid_signature()
    {
        var keyring = Keyring.Generate();
        var bytes = new Authorities(keyring).Primary.Certificate.RawData;
        Assert.Equal(bytes, new Authorities(keyring).Primary.Certificate.RawData);

        // Building a chain does not check a root's own signature.
        var parsed = new Org.BouncyCastle.X509.X509Certificate(bytes);
        Assert.True(parsed.IsSignatureValid(parsed.GetPublicKey()));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(255)]
    public void Any_seed_gives_a_private_key_of_the_curve(byte each)
    {
        var authority = new CertificateAuthority(Enumerable.Repeat(each, CertificateAuthority.SeedLength).ToArray());
        using var certificate = authority.IssueClient("ann", [], Now, Now.AddHours(1));
        Assert.Equal(authority.Certificate.Subject, certificate.Issuer);
    }

    [Fact]
    public void A_certificate_counts_from_its_begin_to_its_end_with_room_for_a_clock_that_is_behind()
    {
        var ours = new Authorities(Keyring.Generate());
        using var ann = Client(ours, "ann");
        Assert.True(ours.IsOurs(ann, Now.AddMinutes(-5), out _));
        Assert.False(ours.IsOurs(ann, Now.AddHours(-2), out _));
        Assert.False(ours.IsOurs(ann, Now.AddHours(1.1), out var why));
        Assert.Contains("expired", why, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void A_server_s_certificate_and_one_that_signed_itself_are_nobody_s()
    {
        var ours = new Authorities(Keyring.Generate());
        using var server = ours.Primary.IssueServer(new SubjectAlternativeNameBuilder(), Now, Now.AddHours(1));
        Assert.False(ours.IsOurs(server, Now, out _));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var self = new CertificateRequest($"{ours.Primary.Certificate.Subject}", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(Now.AddHours(-1), Now.AddHours(1));
        Assert.False(ours.IsOurs(self, Now, out _));
    }

    [Fact]
    public void While_a_key_is_rotated_certificates_of_both_count_and_afterwards_of_the_new_one_only()
    {
        var (old, next) = (Keyring.Generate(), Keyring.Generate());
        using var ann = Client(new Authorities(old), "ann");
        var both = new Authorities(Keyring.Parse($"{next.Reveal()}\n{old.Reveal()}"));
        Assert.True(both.IsOurs(ann, Now, out _));
        Assert.False(new Authorities(next).IsOurs(ann, Now, out _));

        // Who trusts the old authority alone trusts a server of the new one, by what the old one says of it.
        using var server = both.Primary.IssueServer(new SubjectAlternativeNameBuilder(), Now, Now.AddHours(1));
        using var chain = new X509Chain { ChainPolicy = new Authorities(old).Policy() };
        chain.ChainPolicy.VerificationTime = Now.UtcDateTime;
        Assert.False(chain.Build(server));
        chain.ChainPolicy.ExtraStore.AddRange(both.Vouched);
        Assert.True(chain.Build(server), string.Join(' ', chain.ChainStatus.Select(status => status.StatusInformation)));
    }

    static X509Certificate2 Client(Authorities by, string name) =>
        by.Primary.IssueClient(name, [], Now - Authorities.Skew, Now.AddHours(1));
}
