using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gossip.Kubernetes.Proxying;
using Gossip.Kubernetes.Security;

namespace Gossip.Kubernetes.Tests.Proxying;

public sealed class UpstreamTlsTests
{
    const string Name = "hook.default.svc";

    /// <summary>cert-manager puts an intermediate or the server's own certificate into a caBundle.</summary>
    [Fact]
    public async Task Any_certificate_of_the_bundle_is_an_anchor_for_what_it_really_signed()
    {
        var root = Issue("root", null);
        var (intermediate, namesake) = (Issue("intermediate", root), Issue("intermediate", root));
        var server = Issue(Name, intermediate);

        await HandshakeAsync(server, intermediate);
        await HandshakeAsync(server, server);
        await Assert.ThrowsAsync<AuthenticationException>(() => HandshakeAsync(Issue(Name, namesake), intermediate));
        await Assert.ThrowsAsync<AuthenticationException>(() => HandshakeAsync(Issue(Name, intermediate, days: -1), intermediate));
    }

    [Fact]
    public async Task Without_a_bundle_an_authority_that_the_system_does_not_know_is_rejected()
    {
        var error = await Assert.ThrowsAsync<AuthenticationException>(() => HandshakeAsync(Issue(Name, Issue("root", null)), null));
        Assert.Contains("unknown authority", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_copy_of_a_certificate_that_Windows_needs_completes_a_handshake()
    {
        var root = Issue("root", null);
        using var copy = TlsIdentity.WithStoredKey(Issue(Name, root));

        await HandshakeAsync(copy, root);
    }

    static X509Certificate2 Issue(string name, X509Certificate2? issuer, int days = 1)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(name != Name, false, 0, critical: true));
        var signer = X509SignatureGenerator.CreateForECDsa(issuer?.GetECDsaPrivateKey() ?? key);
        var now = DateTimeOffset.UtcNow;
        return request.Create(issuer?.SubjectName ?? request.SubjectName, signer, now.AddDays(-2), now.AddDays(days), [1, .. Serial()])
            .CopyWithPrivateKey(key);

        static byte[] Serial() => RandomNumberGenerator.GetBytes(8);
    }

    static async Task HandshakeAsync(X509Certificate2 shown, X509Certificate2? trusted)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var near = new TcpClient();
        await near.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var far = await listener.AcceptTcpClientAsync();
        await using SslStream client = new(near.GetStream()), server = new(far.GetStream());
        _ = server.AuthenticateAsServerAsync(TlsIdentity.WithStoredKey(shown));
        var bundle = Convert.ToBase64String(Encoding.ASCII.GetBytes(trusted?.ExportCertificatePem() ?? ""));
        await new UpstreamTls(Name, bundle).HandshakeAsync(client, default);
    }
}
