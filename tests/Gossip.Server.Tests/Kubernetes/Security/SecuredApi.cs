using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Tests.Fakes;
using Gossip.Node.Sealing;

namespace Gossip.Kubernetes.Tests.Security;

/// <summary>The API over a fake cluster with TLS and users, and clients of any kind.</summary>
sealed class SecuredApi : IAsyncDisposable
{
    readonly ApiServer server;

    SecuredApi(FakeCluster cluster, Keyring keyring, Func<SecuredApi, Task<ApiServer>> start)
    {
        (Cluster, Keyring) = (cluster, keyring);
        server = start(this).GetAwaiter().GetResult();
    }

    public FakeCluster Cluster { get; }

    /// <summary>As the node has it now.</summary>
    public Keyring Keyring { get; set; }

    public Uri Url => server.Url;

    /// <param name="keyring">Null for a new one.</param>
    /// <param name="at">Null for any port.</param>
    public static SecuredApi Start(
        FakeCluster? cluster = null, AuditLog? audit = null, Keyring? keyring = null, IPEndPoint? at = null) =>
        new(cluster ?? new FakeCluster().WithNode("n1", "process"), keyring ?? Keyring.Generate(), api =>
            ApiServer.StartAsync(new KubernetesApi(api.Cluster.AskAsync, security: new ApiSecurity(() => api.Keyring), audit: audit), at));

    /// <summary>A client that trusts the authorities of a ring, and shows a certificate of it; without a user, none.</summary>
    public HttpClient Client(Keyring keyring, string? user = null, params string[] groups) =>
        Client(keyring, user is null ? null : CertificateOf(keyring, user, groups));

    public static X509Certificate2 CertificateOf(Keyring keyring, string user, string[] groups)
    {
        var now = DateTimeOffset.UtcNow;
        return new Authorities(keyring).Primary.IssueClient(user, groups, now - Authorities.Skew, now.AddHours(1));
    }

    public HttpClient Client(Keyring trusted, X509Certificate2? shown) => Client(Url, trusted, shown);

    public static HttpClient Client(Uri url, Keyring trusted, X509Certificate2? shown)
    {
        var handler = new SocketsHttpHandler();
        handler.SslOptions.CertificateChainPolicy = new Authorities(trusted).Policy();
        if (shown is not null) handler.SslOptions.ClientCertificateContext = TlsIdentity.Create(shown, null);
        return new HttpClient(handler) { BaseAddress = url };
    }

    public static async Task<(HttpStatusCode Code, string Body)> GetAsync(HttpClient client, string path)
    {
        using var answer = await client.GetAsync(path);
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();
}
