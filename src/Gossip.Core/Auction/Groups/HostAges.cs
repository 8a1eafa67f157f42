using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;

namespace Gossip.Core.Groups;

/// <summary>
/// Hosts that started together tend to stop together: the old ones after a deploy, and the new ones at a rollback or a scale-down. So the
/// hosts are split by age into two halves, and a second copy goes to the half that lacks the first.
/// </summary>
static class HostAges
{
    /// <summary>With fewer, one host would hold a copy of everything.</summary>
    const int MinHosts = 4;

    /// <summary>Hosts whose starts are closer than this count as having started together.</summary>
    const ulong TogetherSeconds = 10;

    /// <summary>
    /// A host that joins loses to others until its first sync has ended, because it is slow to respond until then. Among hosts that start
    /// together, as after a power cut, that would only move data back and forth.
    /// </summary>
    public static List<CopyCandidate> PreferStarted(List<CopyCandidate> bids)
    {
        var firstStart = bids.Where(one => one.Member.Capacity.HasStarted).Min(one => (ulong?)one.Member.Incarnation.Boot);
        return bids.ConvertAll(one =>
        {
            var isJoining = !one.Member.Capacity.HasStarted && one.Member.Incarnation.Boot >= firstStart + TogetherSeconds;
            return isJoining ? one with { Bid = one.Bid with { Penalty = one.Bid.Penalty + Scoring.Greatest + 1 } } : one;
        });
    }

    /// <summary>The bids of all hosts but the holder. Those from its half lose to otherwise equal ones.</summary>
    public static IEnumerable<CopyCandidate> PreferOtherHalf(IReadOnlyCollection<CopyCandidate> bids, NodeId holder)
    {
        var others = bids.Where(one => one.Member.Id != holder);
        NodeId[] byAge =
        [
            .. bids.Where(one => one.Bid.Tier != BidTier.Rejected && !one.Member.Capacity.IsStopping).Select(one => one.Member)
                .OrderByDescending(member => (member.Incarnation.Boot, member.Id.Value)).Select(member => member.Id),
        ];
        if (byAge.Length < MinHosts) return others;

        HashSet<NodeId> newer = [.. byAge[..(byAge.Length / 2)]]; // looked up only
        return others.Select(one =>
        {
            var isSameHalf = newer.Contains(one.Member.Id) == newer.Contains(holder);
            return one with { Bid = one.Bid with { Penalty = (2 * one.Bid.Penalty) + (isSameHalf ? 1 : 0) } };
        });
    }
}
