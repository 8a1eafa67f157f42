using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.State;
using Gossip.Core.Turns;

namespace Gossip.Core.Upgrades;

/// <summary>Switches a cluster that has states in the per-key layout, and migrates those that no call asks for.</summary>
sealed class MigrationSweep(StateHost host, StateLayout layout, PartitionOwners owners, UnrecordedCopies unrecorded)
{
    /// <summary>At once, on one host. More would delay the calls that share the voters.</summary>
    const int MaxMigrations = 256;

    /// <summary>After the switch, for all runs on hosts of 0.6.0 to hear of it, or they would restart.</summary>
    static readonly TimeSpan Delay = TimeSpan.FromSeconds(5);

    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100), IdleInterval = TimeSpan.FromSeconds(1);

    /// <summary>The states in each gossiped register that has some, by partition.</summary>
    readonly Dictionary<ObjectName, ILookup<string, string>> left = [];
    readonly HashSet<ObjectName> changed = [];
    Instant nextAt;

    /// <summary>The states that have a record in the per-key layout.</summary>
    public int Count
    {
        get
        {
            Refresh();
            return left.Values.Sum(partitions => partitions.Sum(groups => groups.Count()));
        }
    }

    /// <summary>Those that this host has yet to migrate, and can.</summary>
    public int CountOwn()
    {
        Refresh();
        var own = left.Values.SelectMany(partitions => partitions).Where(groups => owners.MayServe(groups.Key));
        return own.Sum(groups => groups.Count(group => owners.Find(groups.Key) is not { } owner || !Of(owner).IsMissing(group)));
    }

    /// <param name="register">Null if one was removed.</param>
    public void OnRegister(ObjectName? register)
    {
        if (register is { } name) changed.Add(name);
        else changed.UnionWith(left.Keys);
    }

    public void OnSettled(Turn turn)
    {
        var hasNoState = host.Server.Count + left.Count + changed.Count == 0;
        if (hasNoState || turn.Monotonic < nextAt) return;
        nextAt = turn.Monotonic + IdleInterval;
        unrecorded.Flush(turn);
        Refresh();
        if (left.Count == 0) return;
        if (!layout.IsPartitioned) layout.Switch(turn);
        else if (turn.Monotonic >= layout.Since + Delay) Sweep(turn);
    }

    public void CheckHealth(List<HealthProblem> problems)
    {
        if (owners.All.SelectMany(owner => Of(owner).Missing).ToArray() is [var (group, first), ..] missing)
            problems.Add(new HealthProblem(StateHealth.Lost, $"{StateHealth.Describe(group, missing.Length)} is missing: {first.Why}"));
    }

    void Refresh()
    {
        foreach (var register in changed)
        {
            var partitions = host.Records.CopiesIn(register).Records.Keys.Where(Partitions.Includes).ToLookup(Partitions.Of);
            if (partitions.Count > 0) left[register] = partitions;
            else left.Remove(register);
        }

        changed.Clear();
    }

    void Sweep(Turn turn)
    {
        nextAt = turn.Monotonic + Interval;
        var room = MaxMigrations - owners.All.Sum(owner => Of(owner).CountActive);
        foreach (var groups in left.Values.SelectMany(partitions => partitions))
        {
            // A register's states begin together, so that they share its writes.
            if (room <= 0) return;
            if (owners.Ensure(groups.Key, turn) is not { Replica.IsOpen: true } owner) continue;
            foreach (var group in groups)
                if (Of(owner).Begin(group, turn)) room--;
        }
    }

    static PartitionMigration Of(PartitionOwner owner) => (PartitionMigration)owner.Migration;
}
