using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Groups;

/// <summary>A host that could keep a copy of a queue, a state or a pushed image.</summary>
/// <param name="Rank">Decides among equal bids; the lowest wins.</param>
readonly record struct CopyCandidate(Member Member, GroupBid Bid, string Zone, ulong Rank)
{
    /// <summary>
    /// Rendezvous hashing (Thaler and Ravishankar, 1998): every host derives the same order, and a join or a failure otherwise leaves it
    /// alone. The top bit is free for a caller's own preference.
    /// </summary>
    public static ulong RankOf(ulong group, NodeId node) => ~StableHash.Mix(group, node.Value) >> 1;

    /// <summary>
    /// The order in which hosts get copies: by tier, then zones with fewer copies, then preferred labels, then rank. Within a tier
    /// guests come last, because they are often off.
    /// </summary>
    /// <param name="taken">The zones of the copies that exist already.</param>
    public static IEnumerable<CopyCandidate> InOrder(IEnumerable<CopyCandidate> candidates, IEnumerable<string> taken)
    {
        var (left, copies) = (candidates.ToList(), taken.CountBy(zone => zone).ToDictionary());
        while (left.Count > 0)
        {
            var best = left.MinBy(one => (one.Bid.Tier, GuestWeight(one) + copies.GetValueOrDefault(one.Zone), one.Bid.Penalty, one.Rank));
            left.RemoveAll(one => one.Member.Id == best.Member.Id);
            copies[best.Zone] = copies.GetValueOrDefault(best.Zone) + 1;
            yield return best;
        }
    }

    /// <summary>More than any zone has copies.</summary>
    static int GuestWeight(CopyCandidate one) => one.Member.IsGuest ? int.MaxValue / 2 : 0;
}
