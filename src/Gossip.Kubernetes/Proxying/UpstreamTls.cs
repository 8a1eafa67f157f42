using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Proxying;

/// <summary>How the API verifies a server that it calls, and identifies itself.</summary>
/// <param name="CaBundle">PEM in base64; empty for the system's authorities.</param>
sealed record UpstreamTls(string ServerName, string CaBundle = "", bool SkipsVerification = false)
{
    public SslStreamCertificateContext? Client { get; init; }

    /// <summary>Connections are shared only between equal keys.</summary>
    public string Key => $"{ServerName} {CaBundle} {SkipsVerification} {Client?.TargetCertificate.Thumbprint}";

    /// <exception cref="AuthenticationException">The server's certificate is not accepted.</exception>
    public async Task HandshakeAsync(SslStream stream, CancellationToken ct)
    {
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        var roots = SkipsVerification || CaBundle.Length == 0 ? [] : ReadBundle();
        if (roots.Count > 0) policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(roots);
        await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = ServerName,
            CertificateChainPolicy = policy,
            ClientCertificateContext = Client,
            AllowTlsResume = false, // A resumed session would skip the check against a changed bundle.
            RemoteCertificateValidationCallback = (_, _, chain, errors) => SkipsVerification || Verify(chain, errors, roots),
        }, ct);
    }

    X509Certificate2Collection ReadBundle()
    {
        var roots = new X509Certificate2Collection();
        try
        {
            roots.ImportFromPem(Encoding.ASCII.GetString(Base64.TryRead(CaBundle) ?? []));
        }
        catch (CryptographicException)
        {
            roots.Clear();
        }
        return roots.Count > 0 ? roots : throw new AuthenticationException("caBundle holds no PEM certificate");
    }

    bool Verify(X509Chain? chain, SslPolicyErrors errors, X509Certificate2Collection roots)
    {
        if (errors == SslPolicyErrors.None) return true;
        if (errors != SslPolicyErrors.RemoteCertificateChainErrors)
            throw new AuthenticationException($"x509: the certificate is not valid for {ServerName}");
        if (TrustAnchors.FindFault(chain!, roots) is not { } fault) return true;
        throw new AuthenticationException(fault == TrustAnchors.UnknownAuthority ? $"x509: {fault}: check caBundle" : $"x509: {fault}");
    }
}
