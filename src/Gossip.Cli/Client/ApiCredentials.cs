using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using Gossip.Kubernetes.Security;
using Gossip.Node.Sealing;

namespace Gossip.Cli.Client;

/// <summary>Whom a client trusts, and how it shows who it is.</summary>
/// <param name="Roots">The certificates of the cluster's authorities; empty for those of the system.</param>
sealed record ApiCredentials(X509Certificate2Collection Roots, X509Certificate2? Certificate = null, string? Token = null)
{
    static readonly TimeSpan ConnectionLife = TimeSpan.FromMinutes(5);

    /// <summary>For a server with TLS: as the user's kubeconfig says, else by the cluster's key, if this user has it.</summary>
    public static ApiCredentials Find(Uri server)
    {
        if (server.Scheme != Uri.UriSchemeHttps) return new ApiCredentials([]);
        if (Kubeconfig.Find(server) is { } known) return new ApiCredentials(known.Roots, known.Certificate, known.AccessToken);
        return ClusterKey.FindKnown() is { } key ? Of(key.Keyring) : new ApiCredentials([]);
    }

    /// <summary>An administrator's, for an hour: whoever has the key may say that it is one.</summary>
    public static ApiCredentials Of(Keyring key)
    {
        var (authorities, now) = (new Authorities(key), DateTimeOffset.UtcNow);
        return new ApiCredentials(authorities.Certificates,
            authorities.Primary.IssueClient(Kubeconfig.Admin, [Caller.Masters], now - Authorities.Skew, now + TimeSpan.FromHours(1)));
    }

    public AuthenticationHeaderValue? Header => string.IsNullOrEmpty(Token) ? null : new AuthenticationHeaderValue("Bearer", Token);

    public SocketsHttpHandler CreateHandler()
    {
        var handler = new SocketsHttpHandler { PooledConnectionLifetime = ConnectionLife, Proxy = EnvironmentProxy.Read() };
        if (Certificate is not null)
            handler.SslOptions.ClientCertificateContext = TlsIdentity.Create(Certificate, chain: null);
        if (Roots.Count == 0) return handler;
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        handler.SslOptions.CertificateChainPolicy.CustomTrustStore.AddRange(Roots);
        return handler;
    }
}
