using Gossip.Core.Groups;
using Gossip.Core.Locks;
using Gossip.Core.Ports;
using Gossip.Core.Shards;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests.Library;

/// <summary>One process of an app with a singleton, a set of exclusive shards and a set of plain ones. Its code ends at once.</summary>
sealed class LockedWork
{
    public const string Singleton = "singleton/outbox";
    public const int Shards = 6;

    readonly SimNode node;
    readonly Dictionary<long, string> tickets = [];
    long lastId;

    public LockedWork(SimNode node, GroupRules singletonRules)
    {
        this.node = node;
        node.Signalled = (_, hostEvent) => node.World.After(TimeSpan.Zero, () => OnEvent(hostEvent));
        Send(new DeclareSingletons([("outbox", singletonRules)]));
        Send(new DeclareShards([("exclusive", new ShardLayout(Shards, true)), ("plain", new ShardLayout(Shards, false))]));
    }

    public HashSet<string> Running { get; } = [];

    void OnEvent(HostEvent hostEvent)
    {
        switch (hostEvent)
        {
            case SingletonPlaced { MayRun: true }:
                Acquire(Singleton);
                break;
            case SingletonPlaced:
                Stop(Singleton);
                break;
            case StartShard { Name: "plain" } start:
                Running.Add($"shard/plain/{start.Index}");
                break;
            case StartShard start:
                Acquire($"shard/exclusive/{start.Index}");
                break;
            case StopShard stop:
                Stop($"shard/{stop.Name}/{stop.Index}");
                Send(new ShardEnded(stop.Name, stop.Index));
                break;
            case LockChanged change when tickets.TryGetValue(change.Id, out var name):
                OnLock(name, change.Status);
                break;
        }
    }

    void OnLock(string name, LockStatus status)
    {
        if (status == LockStatus.Held)
        {
            Running.Add(name);
            return;
        }
        Stop(name);
        Acquire(name);
    }

    void Acquire(string name)
    {
        tickets.Add(++lastId, name);
        Send(new AcquireLock(lastId, name, Waits: true) { FastFailover = true });
    }

    void Stop(string name)
    {
        Running.Remove(name);
        foreach (var (id, _) in tickets.Where(ticket => ticket.Value == name).ToArray())
        {
            tickets.Remove(id);
            Send(new ReleaseLock(id));
        }
    }

    void Send(Request request) => node.Ask(request, _ => { });
}
