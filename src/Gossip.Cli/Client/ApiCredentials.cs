using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using Gossip.Kubernetes.Security;
using Gossip.Node.Calls;

namespace Gossip.Cli.Client;

/// <summary>Whom a client trusts, and how it shows who it is.</summary>
/// <param name="Roots">The certificates of the cluster's authorities; empty for those of the system.</param>
sealed record ApiCredentials(X509Certificate2Collection Roots, X509Certificate2? Certificate = null, string? Token = null)
{
    static readonly TimeSpan ConnectionLife = TimeSpan.FromMinutes(5);

    /// <summary>
    /// For a server with TLS: those of its context in the user's kubeconfig. For another node, the first of the user's logins and keys
    /// whose CA vouches for it.
    /// </summary>
    public static ApiCredentials Find(Uri server)
    {
        if (server.Scheme != Uri.UriSchemeHttps) return new ApiCredentials([]);
        if (Kubeconfig.Find(server) is { } known) return Of(known);
        var candidates = Candidates().DistinctBy(candidate => candidate.Roots[0].GetPublicKeyString()).ToList();
        var chosen = candidates.Count == 1 ? candidates[0]
            : candidates.Find(candidate => new ApiCredentials(candidate.Roots).Check(server) != LoginState.Rejected);
        return (chosen ?? candidates.FirstOrDefault())?.Read() ?? new ApiCredentials([]);
    }

    /// <param name="Read">Called only for the chosen one, because a credential plugin may prompt.</param>
    sealed record Candidate(X509Certificate2Collection Roots, Func<ApiCredentials> Read);

    /// <summary>The current context comes before a stored key, so that choosing a node does not make its user an administrator.</summary>
    static IEnumerable<Candidate> Candidates()
    {
        var logins = Kubeconfig.Logins().Where(login => login.IsOfGossip)
            .ToLookup(login => login.IsCurrent, login => new Candidate(login.Roots, () => Of(login.Read())));
        return [.. OfKey(ClusterKey.OfEnvironment()), .. logins[true], .. OfKey(ClusterKey.FindKnown()), .. logins[false]];

        static Candidate[] OfKey(ClusterKey? key) => key is not null && Of(key.Keyring) is var admin ? [new(admin.Roots, () => admin)] : [];
    }

    public static ApiCredentials Of(KubeconfigAccess access) => new(access.Roots, access.Certificate, access.AccessToken);

    public LoginState Check(Uri server) => LoginCheck.Of(server, CreateHandler(), Header);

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
        handler.PlaintextStreamFilter = SendOnce.FilterAsync;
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
