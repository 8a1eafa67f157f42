using System.Globalization;
using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Kubernetes.Security;

/// <summary>
/// The authority that follows from one key of the cluster. Its private key is derived (HKDF), so every node signs and checks alike
/// and nothing is handed around. It ends when its key leaves the ring, not at a date.
/// </summary>
sealed class CertificateAuthority
{
    /// <summary>Of what the private key is made of: 16 more than it has, so that no value of it is likelier than another.</summary>
    public const int SeedLength = 48;

    const string ServerUse = "1.3.6.1.5.5.7.3.1", ClientUse = "1.3.6.1.5.5.7.3.2";

    /// <summary>The order of the group of P-256 (FIPS 186-5).</summary>
    static readonly BigInteger Order = BigInteger.Parse(
        "0FFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551", NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    static readonly DateTimeOffset From = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero), Until = new(2120, 1, 1, 0, 0, 0, TimeSpan.Zero);

    readonly X509SignatureGenerator signer;
    readonly X509SubjectKeyIdentifierExtension id;

    /// <param name="seed"><see cref="SeedLength"/> bytes that nobody without the key can know.</param>
    public CertificateAuthority(ReadOnlySpan<byte> seed)
    {
        var key = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = PrivateKey(seed) });
        signer = X509SignatureGenerator.CreateForECDsa(key);
        id = new X509SubjectKeyIdentifierExtension(signer.PublicKey, critical: false);
        var name = new X500DistinguishedName($"CN=gossip {id.SubjectKeyIdentifier![..8]}");
        Certificate = Certify(name, signer.PublicKey, id, name, new DeterministicSigner(signer, PrivateKey(seed)));
    }

    /// <summary>What clients trust. It has the same bytes on every node, so its fingerprint can be pinned.</summary>
    public X509Certificate2 Certificate { get; }

    /// <summary>Says that another authority is one too: who trusts this one then trusts what the other signed.</summary>
    public X509Certificate2 Vouch(CertificateAuthority other) =>
        Certify(other.Certificate.SubjectName, other.signer.PublicKey, other.id, Certificate.SubjectName, signer);

    /// <summary>A certificate, and its fresh private key, for a server that goes by some names.</summary>
    public X509Certificate2 IssueServer(SubjectAlternativeNameBuilder names, DateTimeOffset from, DateTimeOffset until) =>
        Issue(new X500DistinguishedName("CN=gossip node"), from, until, ServerUse, names.Build());

    /// <summary>A certificate, and its fresh private key, by which a client shows who it is: the name as CN, each group as an O.</summary>
    public X509Certificate2 IssueClient(string user, IEnumerable<string> groups, DateTimeOffset from, DateTimeOffset until)
    {
        var subject = new X500DistinguishedNameBuilder();
        foreach (var group in groups) subject.AddOrganizationName(group);
        subject.AddCommonName(user);
        return Issue(subject.Build(), from, until, ClientUse);
    }

    X509Certificate2 Issue(
        X500DistinguishedName subject, DateTimeOffset from, DateTimeOffset until, string use, params X509Extension[] more)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(use)], critical: false));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(id));
        foreach (var extension in more) request.CertificateExtensions.Add(extension);
        var serial = RandomNumberGenerator.GetBytes(16);
        serial[0] = (byte)(serial[0] & 0x3F | 0x40); // above zero, and of 16 bytes
        using var signed = request.Create(Certificate.SubjectName, signer, from, until, serial);
        return signed.CopyWithPrivateKey(key);
    }

    X509Certificate2 Certify(
        X500DistinguishedName subject, PublicKey key, X509SubjectKeyIdentifierExtension keyId, X500DistinguishedName issuer,
        X509SignatureGenerator generator)
    {
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, critical: true));
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(keyId);
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(id));
        // The same on every node, and another for each pair of keys.
        var serial = SHA256.HashData([.. keyId.SubjectKeyIdentifierBytes.Span, .. id.SubjectKeyIdentifierBytes.Span])[..16];
        serial[0] = (byte)(serial[0] & 0x3F | 0x40);
        return request.Create(issuer, generator, From, Until, serial);
    }

    /// <summary>A number from 1 to the order less one (FIPS 186-5, appendix A.2.1).</summary>
    static byte[] PrivateKey(ReadOnlySpan<byte> seed)
    {
        var number = BigInteger.Remainder(new BigInteger(seed, isUnsigned: true, isBigEndian: true), Order - 1) + 1;
        var digits = number.ToByteArray(isUnsigned: true, isBigEndian: true);
        var key = new byte[32];
        digits.CopyTo(key, key.Length - digits.Length);
        return key;
    }
}
