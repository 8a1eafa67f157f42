using Gossip.Node.Calls;
using Gossip.Node.Cluster;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip;

/// <summary>HTTP from one host app to another by the names of the cluster: <c>http://mailer/</c>.</summary>
public static class GossipHttp
{
    /// <summary>As long as names of the cluster may be believed: then calls go to who is ready by now.</summary>
    static readonly TimeSpan ConnectionLifetime = TimeSpan.FromSeconds(5);

    /// <summary>
    /// A handler whose connections go to the ready pods of a service, or copies of a workload, that has the URL's host as its name, each to
    /// another one. Any other name leads where it always does. For <c>IHttpClientFactory</c>:
    /// <c>AddHttpClient("mail").ConfigurePrimaryHttpMessageHandler(GossipHttp.CreateHandler)</c>. A replica has a second to accept a
    /// connection. Prefer <c>AddGossipDiscovery</c>, which balances per request.
    /// </summary>
    /// <param name="services">Those of an app that has called <c>AddGossip</c>.</param>
    public static SocketsHttpHandler CreateHandler(IServiceProvider services)
    {
        var names = new ClusterNames(services.GetRequiredService<GossipNode>());
        return new SocketsHttpHandler
        {
            ConnectCallback = new ClusterDialer(names).ConnectAsync,
            PlaintextStreamFilter = SendOnce.FilterAsync,
            PooledConnectionLifetime = ConnectionLifetime,
            Proxy = new ClusterProxy(names),
        };
    }
}
