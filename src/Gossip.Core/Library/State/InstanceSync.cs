using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>
/// Compares this host's count of instances with its peers'. Having started does not show that a new host has all the keys: its seeds
/// may have responded late, and other new hosts may then have synced with it.
/// </summary>
sealed class InstanceSync(SlotTable slots, Outbox outbox)
{
    /// <summary>The extremes of each peer's reports, so that a steady stream of new keys does not prolong the wait.</summary>
    readonly Dictionary<NodeId, (int Least, int Most)> counts = []; // looked up only

    int leastOwn = int.MaxValue;

    public int Count => slots.Instances.Count;

    public void OnReport(NodeId peer, int count)
    {
        var (least, most) = counts.GetValueOrDefault(peer, (count, count));
        counts[peer] = (Math.Min(least, count), Math.Max(most, count));
    }

    public void Forget(NodeId peer) => counts.Remove(peer);

    /// <summary>How many of the peer's instances this host has yet to get.</summary>
    public int MissingFrom(NodeId peer) => Math.Max(0, counts.GetValueOrDefault(peer).Least - Count);

    /// <summary>For a stopping host: how many of its instances even the best of those hosts lacks. If any, it asks them again.</summary>
    public int CountUnshared(Member[] staying, Turn turn)
    {
        leastOwn = Math.Min(leastOwn, Count);
        var unshared = leastOwn - staying.Select(CountOf).DefaultIfEmpty().Max();
        if (unshared <= 0) return 0;
        foreach (var peer in staying) outbox.Send(peer.Address, default(ReadinessQuery), turn);
        return unshared;
    }

    int CountOf(Member peer) => counts.GetValueOrDefault(peer.Id).Most;
}
