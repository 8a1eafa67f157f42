using System.Collections.Concurrent;
using System.Net;

namespace Gossip.Node.Cluster;

/// <summary>The app's default proxy, except for the cluster's names and replicas, which a proxy cannot resolve or reach.</summary>
sealed class ClusterProxy(ClusterNames names) : IWebProxy
{
    readonly IWebProxy proxy = HttpClient.DefaultProxy;
    readonly ConcurrentDictionary<IPEndPoint, bool> replicas = []; // The factory replaces the handler, and so this, regularly.

    public ICredentials? Credentials { get => proxy.Credentials; set => proxy.Credentials = value; }

    /// <summary>Call it before a request's URL is set to a replica's address.</summary>
    public void Bypass(IPEndPoint replica) => replicas.TryAdd(replica, true);

    public bool IsBypassed(Uri host) => proxy.IsBypassed(host)
        || (IPAddress.TryParse(host.IdnHost, out var address) && replicas.ContainsKey(new IPEndPoint(address, host.Port)));

    // The interface is synchronous, so a name is looked up only for a request that would otherwise go to a proxy.
    public Uri? GetProxy(Uri destination) => proxy.GetProxy(destination) is { } via && !IsClusterName(destination) ? via : null;

    bool IsClusterName(Uri url) => names.Node.Options.Workloads.ContainsKey(url.Host)
        || names.FindAsync(url.Host, url.Port, CancellationToken.None).AsTask().GetAwaiter().GetResult() is not null;
}
