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

    public NodeLink Current()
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
