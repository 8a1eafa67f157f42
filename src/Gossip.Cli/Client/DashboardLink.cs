using Gossip.Dashboard.Loopback;

namespace Gossip.Cli.Client;

/// <summary>The dashboard's way to a node. It may stay open for days, so the credentials are looked up again now and then.</summary>
sealed class DashboardLink(Uri server, Func<ApiCredentials> findCredentials)
{
    /// <summary>A certificate made from the cluster's key lasts an hour.</summary>
    static readonly TimeSpan RenewAfter = TimeSpan.FromMinutes(10);

    static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    readonly Lock gate = new();
    NodeLink? link;
    DateTimeOffset renewAt;

    static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    volatile Failover? failover;

    /// <summary>
    /// Moves to another node whenever the current one is lost. The page then reconnects by itself. Its actions are never repeated.
    /// </summary>
    /// <param name="first">The node to begin with.</param>
    public async Task FollowClusterAsync(Uri first, ApiCredentials credentials, CancellationToken stop)
    {
        if ((failover = Failover.For(server, credentials, first)) is null) return;
        for (; ; await Task.Delay(CheckInterval, stop)) await failover.CheckAsync(SendAsync, stop);

        Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
        {
            var current = Current();
            request.Headers.Authorization = current.Authorization;
            return current.Invoker.SendAsync(request, cancel);
        }
    }

    public NodeLink Current() => failover is null ? Renewed() : Renewed() with { Server = failover.Current };

    NodeLink Renewed()
    {
        lock (gate)
        {
            if (link is not null && DateTimeOffset.UtcNow < renewAt) return link;
            var credentials = findCredentials();
            var handler = credentials.CreateHandler();
            (handler.AllowAutoRedirect, handler.UseCookies, handler.ConnectTimeout) = (false, false, ConnectTimeout);
            renewAt = DateTimeOffset.UtcNow + RenewAfter;
            // The one before is not disposed, because its streams are still open. Its idle connections close by themselves.
            return link = new NodeLink(server, new HttpMessageInvoker(handler), credentials.Header);
        }
    }
}
