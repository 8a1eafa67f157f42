using Gossip.Node.Instances;
using Gossip.Node.Workloads;

namespace Gossip;

/// <summary>Declares instances, and routes HTTP requests to them.</summary>
public static class InstanceExtensions
{
    internal static readonly HttpRequestOptionsKey<string> InstanceKey = new("Gossip.InstanceKey");

    /// <summary>
    /// Lets this host run the instances that <see cref="IGossipInstances.StartAsync"/> starts under this name, one run for each key. The
    /// same name again replaces the earlier one.
    /// </summary>
    /// <typeparam name="T">The argument. It is serialized as the items of queues are.</typeparam>
    /// <param name="name">A DNS label.</param>
    /// <param name="run">Runs until its token is cancelled. If it returns or throws, it is started again, with a growing delay.</param>
    public static GossipOptions AddInstances<T>(
        this GossipOptions gossip, string name, Func<T, InstanceContext, CancellationToken, Task> run,
        Action<InstanceOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(name);
        ArgumentNullException.ThrowIfNull(run);
        var options = new InstanceOptions();
        configure?.Invoke(options);
        var handler = new InstanceHandler(options, typeof(T), (json, body, context, stop) => run(json.Read<T>(body), context, stop))
        {
            Normalize = InstanceHandler.NormalizeAs<T>,
        };
        gossip.Workloads[InstanceHandler.IdOf(name)] = new Workload(name, 0, options.Workload, Run: null) { Instances = handler };
        return gossip;
    }

    /// <summary>
    /// With <c>AddGossipDiscovery</c>, sends the request to the host of this key's instance, of the name that is the URL's host. It wakes
    /// the instance, and waits until that is ready.
    /// </summary>
    public static HttpRequestMessage WithInstanceKey(this HttpRequestMessage request, string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        request.Options.Set(InstanceKey, key);
        return request;
    }
}
