using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.AspNetCore.Tests;

/// <summary>Self-signed certificates that are in no store.</summary>
static class TestCertificates
{
    public static X509Certificate2 Server { get; } = Create("CN=app.test");
    public static X509Certificate2 Client { get; } = Create("CN=client");

    public static SslClientAuthenticationOptions ClientOptions() => new()
    {
        RemoteCertificateValidationCallback = (_, certificate, _, _) => Server.Equals(certificate),
        LocalCertificateSelectionCallback = (_, _, _, _, _) => Client,
        // TLS sessions are cached for the process. One from a server that asked for no client certificate would be resumed without it.
        AllowTlsResume = false,
    };

    static X509Certificate2 Create(string subject)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = DateTimeOffset.UtcNow;
        return new CertificateRequest(subject, key, HashAlgorithmName.SHA256).CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
    }
}
