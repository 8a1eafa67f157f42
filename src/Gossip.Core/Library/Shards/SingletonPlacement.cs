using Gossip.Core.Groups;
using Gossip.Core.Locks;
using Gossip.Core.Turns;

namespace Gossip.Core.Shards;

/// <summary>
/// Lets the hosts with the best bid contend for a singleton's lock. Among equals the lock decides, so a singleton does not move without
/// a reason, and a standby takes over without a message.
/// </summary>
sealed class SingletonPlacement
{
    readonly SortedDictionary<string, bool> mayRun = new(StringComparer.Ordinal);

    /// <summary>The singletons for which every live host's bid is a rejection.</summary>
    public List<string> Unplaced { get; } = [];

    public void Declare(string name) => mayRun.TryAdd(name, false);

    /// <param name="others">The reports of the live hosts that are not leaving.</param>
    /// <param name="knowsAll">False while reports may be missing. Only a bid that cannot be beaten counts until then.</param>
    public void Plan(OwnBids own, ShardReport[] others, bool knowsAll, Turn turn)
    {
        Unplaced.Clear();
        foreach (var (name, before) in mayRun.ToArray())
        {
            var group = LockNames.Singleton + name;
            var bid = own.All[group];
            var isBeaten = Array.Exists(others, other => other.Bids.TryGetValue(group, out var its) && its.Order.CompareTo(bid.Order) < 0);
            var wins = bid.Tier != BidTier.Rejected && !isBeaten && (knowsAll || bid.Order == GroupBid.Best.Order);
            if (bid.Tier == BidTier.Rejected && !isBeaten && knowsAll) Unplaced.Add(name);
            if (wins != before) turn.Signal(new SingletonPlaced(name, mayRun[name] = wins));
        }
    }
}
