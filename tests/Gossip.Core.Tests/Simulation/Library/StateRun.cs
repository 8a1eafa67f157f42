using System.Text;
using Gossip.Core.Locks;
using Gossip.Core.Ports;
using Gossip.Core.State;
using Gossip.Core.Tables.Instances;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Holds the lock of an instance or a shard, and uses its state.</summary>
sealed class StateRun
{
    readonly HostCluster cluster;
    readonly long id;

    public StateRun(HostCluster cluster, SimNode node, string group)
    {
        this.cluster = cluster;
        Node = node;
        Group = group;
        id = cluster.NextLockId();
        node.Signalled += (_, change) =>
        {
            if (change is LockChanged { Status: LockStatus.Held } held && held.Id == id) Token = held.Token;
            IsTaken |= change == new StateTaken(group, Token);
        };
        node.Ask(new AcquireLock(id, group, Waits: true), _ => { });
        Assert.True(cluster.World.RunUntil(() => Token > 0, 90.Seconds(), 10.Milliseconds()));
    }

    public SimNode Node { get; }
    public string Group { get; }
    public long Token { get; private set; }
    public bool IsTaken { get; private set; }

    public static string GroupOf(int key) => LockNames.Instance + IdOf(key).Hash;

    public static InstanceId IdOf(int key) => InstanceId.Of("room", $"{key}");

    public static StateEntry Entry(string value, string key = "key") => new(key, Encoding.UTF8.GetBytes(value));

    public Reply? TryWrite(params StateEntry[] changes) => cluster.Ask(Node, new WriteState(Group, Token, changes));

    public void Write(string value) => Assert.IsType<StateResult>(TryWrite(Entry(value)));

    public Reply? TryRead() => cluster.Ask(Node, new GetState(Group, Token, "key"));

    public string? Read() =>
        Assert.IsType<StateResult>(TryRead()).Entries is [var entry] ? Encoding.UTF8.GetString(entry.Value.Span) : null;

    /// <summary>Writes 1, 2, 3 and so on, each as soon as the one before is acknowledged.</summary>
    public Counter Count()
    {
        var counter = new Counter();
        Next();
        return counter;

        void Next()
        {
            var started = cluster.World.Elapsed;
            Node.Ask(new WriteState(Group, Token, [Entry($"{counter.Last + 1}")]), reply =>
            {
                if (reply is StateFailed failed) counter.Failures.Add(failed);
                else counter.Last++;
                if (cluster.World.Elapsed - started > counter.LongestWait) counter.LongestWait = cluster.World.Elapsed - started;
                counter.HasEnded = counter.IsEnding;
                if (!counter.HasEnded) cluster.World.After(50.Milliseconds(), Next);
            });
        }
    }

    /// <summary>No write of the counter has failed, and the last one is stored.</summary>
    public void AssertCounted(Counter counter)
    {
        counter.IsEnding = true;
        Assert.True(cluster.World.RunUntil(() => counter.HasEnded, 60.Seconds(), 10.Milliseconds()));
        Assert.Empty(counter.Failures);
        Assert.False(IsTaken);
        Assert.Equal($"{counter.Last}", Read());
    }

    public void End() => cluster.Ask(Node, new ReleaseLock(id));

    public sealed class Counter
    {
        public int Last { get; set; }
        public TimeSpan LongestWait { get; set; }
        public List<StateFailed> Failures { get; } = [];
        public bool IsEnding { get; set; }
        public bool HasEnded { get; set; }
    }
}
