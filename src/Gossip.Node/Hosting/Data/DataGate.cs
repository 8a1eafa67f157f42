using Gossip.Core.Instances;
using Gossip.Core.Ports;
using Gossip.Core.Queues;
using Gossip.Core.State;

namespace Gossip.Node;

/// <summary>Keeps a host without a lasting directory from accepting data, until its app says that the data is temporary.</summary>
/// <param name="obstacle">Why the host has no such directory.</param>
sealed class DataGate(string obstacle)
{
    /// <summary>Queues and instances always have data. A singleton or shard may never use its state.</summary>
    /// <exception cref="GossipStartException">The app declares either.</exception>
    public void CheckDeclared(GossipOptions options)
    {
        var queues = options.Queues.Handlers.Keys.Select(name => $"the jobs of '{name}'");
        var instances = options.Workloads.Values.Where(one => one.Instances is not null).Select(one => $"the instances of '{one.Name}'");
        if (queues.Concat(instances).FirstOrDefault() is { } data)
            throw new GossipStartException(nameof(GossipOptions.DataFolder), Explain(data));
    }

    /// <exception cref="InvalidOperationException">The request would store data.</exception>
    public void Check(Request request)
    {
        var data = request switch
        {
            CallQueue { Call.Operation: QueueOperation.Enqueue or QueueOperation.SetSchedule or QueueOperation.Restore } => "jobs",
            WriteState or ImportState => "state",
            StartInstance => "instances",
            _ => null,
        };
        if (data is not null) throw new InvalidOperationException(Explain(data));
    }

    string Explain(string data) => $"this host has no lasting directory for {data}, because {obstacle}. Set DataFolder to a persistent "
        + "volume, or set TemporaryData to true if the data may be lost when all hosts stop";
}
