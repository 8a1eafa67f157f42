using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Node.Traffic;

/// <summary>What has entered the cluster through one node, for one Service. The sum over all nodes is the Service's load.</summary>
/// <param name="Connections">Open TCP connections, also held ones.</param>
/// <param name="Requests">HTTP requests in flight, also held ones.</param>
readonly record struct ServiceLoad(int Connections, int Requests)
{
    public static readonly ServiceLoad OneConnection = new(1, 0), OneRequest = new(0, 1);
}

/// <summary>Counts the traffic of this node's proxies and of its kernel, by Service. Thread-safe.</summary>
sealed class ServiceCounters(Predicate<ObjectName> maySleep, TimeProvider time)
{
    readonly Lock gate = new(), kernelGate = new();
    readonly Dictionary<ObjectName, ServiceLoad> proxied = [];
    readonly HashSet<ObjectName> used = []; // since the last sample
    Dictionary<ObjectName, int> forwarded = [];
    long? forwardedAt;

    public IPodNetwork? Network { get; set; }
    public RecentCallers Callers { get; } = new(time);

    public void Add(ObjectName service, ServiceLoad load) => Change(service, load.Connections, load.Requests);

    public void Remove(ObjectName service, ServiceLoad load) => Change(service, -load.Connections, -load.Requests);

    /// <exception cref="IOException">The kernel does not list its connections.</exception>
    public ServiceLoad LoadOf(ObjectName service, TimeSpan maxAge)
    {
        var inKernel = ReadKernel(maxAge).GetValueOrDefault(service);
        lock (gate)
        {
            var load = proxied.GetValueOrDefault(service);
            return load with { Connections = load.Connections + inKernel };
        }
    }

    /// <summary>The Services that may sleep, and have traffic now or had some since the last call.</summary>
    /// <exception cref="IOException">The kernel does not list its connections.</exception>
    public ObjectName[] TakeUsed()
    {
        ReadKernel(TimeSpan.Zero);
        Callers.KeepOnly(maySleep);
        lock (gate)
        {
            ObjectName[] all = [.. used.Union(proxied.Keys.Where(service => maySleep(service)))];
            used.Clear();
            return all;
        }
    }

    void Change(ObjectName service, int connections, int requests)
    {
        var isWatched = maySleep(service);
        lock (gate)
        {
            var before = proxied.GetValueOrDefault(service);
            var after = new ServiceLoad(before.Connections + connections, before.Requests + requests);
            if (after == default) proxied.Remove(service);
            else proxied[service] = after;
            if (isWatched) used.Add(service);
        }
    }

    Dictionary<ObjectName, int> ReadKernel(TimeSpan maxAge)
    {
        lock (kernelGate)
        {
            if (Network is null || forwardedAt is { } at && time.GetElapsedTime(at) < maxAge) return forwarded;
            forwarded = Network.CountConnections(maySleep, (service, caller) => Callers.Note(service, caller.ToString()));
            forwardedAt = time.GetTimestamp();
            lock (gate) used.UnionWith(forwarded.Keys.Where(service => maySleep(service)));
            return forwarded;
        }
    }
}
