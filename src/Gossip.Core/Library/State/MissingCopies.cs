using Gossip.Core.Locks;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.State;

/// <summary>Finds the states of instances in the per-key layout that too few staying hosts have. It reads the gossiped records.</summary>
sealed class MissingCopies(StateHost host)
{
    /// <param name="Groups">Those that need another copy.</param>
    /// <param name="Single">How many have fewer running copies than they should.</param>
    public sealed record Shortage(List<string> Groups, int Single);

    readonly Dictionary<ObjectName, Shortage> shortages = [];
    readonly HashSet<ObjectName> registers = [], dirty = [];
    (ulong Version, int Expected) seen;

    public IReadOnlyDictionary<ObjectName, Shortage> Shortages => shortages;

    /// <param name="register">Null if one was removed.</param>
    public void OnRegister(ObjectName? register)
    {
        if (register is not { } name) dirty.UnionWith(shortages.Keys);
        else
        {
            registers.Add(name);
            dirty.Add(name);
        }
    }

    public void Refresh(Instant now)
    {
        if (registers.Count == 0) return;
        host.Holders.Refresh(now);
        var current = (host.Holders.Version, Expected: host.Auction.MissesHosts ? 2 : host.Holders.Needed);
        foreach (var register in seen == current ? dirty : registers) Scan(register, current.Expected);
        seen = current;
        dirty.Clear();
    }

    public void CheckHealth(List<HealthProblem> problems)
    {
        if (shortages.Values.Sum(shortage => shortage.Single) is > 0 and var count)
            problems.Add(StateHealth.LacksCopy($"the state of {count} instances lacks", host.Holders.Needed));
    }

    void Scan(ObjectName register, int expected)
    {
        List<string> groups = [];
        var single = 0;
        foreach (var (group, record) in host.Records.CopiesIn(register).Records)
        {
            // Counted for every group, so that a handover finds the status of their holders known.
            var staying = host.Holders.Count(record, HolderStatus.Staying);
            if (staying == 2 || record.InSync is [] || !LockNames.IsOfInstance(group)) continue;
            if (staying < host.Holders.Needed) groups.Add(group);
            if (record.InSync.Length - host.Holders.Count(record, HolderStatus.Gone) < expected) single++;
        }
        if (groups.Count + single == 0) shortages.Remove(register);
        else shortages[register] = new Shortage(groups, single);
    }
}
