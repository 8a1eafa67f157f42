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
        string? fault = null;
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = ServerName,
            CertificateChainPolicy = policy,
            ClientCertificateContext = Client,
            AllowTlsResume = false, // A resumed session would skip the check against a changed bundle.
            RemoteCertificateValidationCallback = (_, _, chain, errors) =>
            {
                fault = SkipsVerification ? null : FindFault(chain, errors, roots);
                return fault is null;
            },
        };
        try
        {
            await stream.AuthenticateAsClientAsync(options, ct);
        }
        catch (AuthenticationException) when (fault is not null)
        {
            throw new AuthenticationException($"x509: {fault}");
        }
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

    string? FindFault(X509Chain? chain, SslPolicyErrors errors, X509Certificate2Collection roots)
    {
        if (errors == SslPolicyErrors.None) return null;
        if (errors != SslPolicyErrors.RemoteCertificateChainErrors) return $"the certificate is not valid for {ServerName}";
        var fault = TrustAnchors.FindFault(chain!, roots);
        return fault == TrustAnchors.UnknownAuthority ? $"{fault}: check caBundle" : fault;
    }
}
