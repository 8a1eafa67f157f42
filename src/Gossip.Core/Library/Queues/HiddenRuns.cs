using Gossip.Core.Groups;
using Gossip.Core.Membership;

namespace Gossip.Core.Queues;

/// <summary>
/// Finds out whether jobs may run of which no live host has a record. A start is stored on all homes, so that takes the loss of them all.
/// An owner asks only if no home has passed <see cref="QueueReplica.Complete"/> on to it, and then does not know who the homes were.
/// </summary>
static class HiddenRuns
{
    /// <returns>The missing hosts, if one of them may run such a job. Otherwise none.</returns>
    public static IReadOnlyList<Member> FindHosts(QueuePlacement placement, QueueHost host)
    {
        var members = host.Members;
        var missing = members.Missing();
        if (missing.All(member => member.IsWitness || members.HasExited(member))) return [];
        Member[] possibleHomes = [.. missing.Where(member => MayStore(member, host.Auction.BidOf(member, placement.Spec.Rules)))];
        var lostTogether = possibleHomes.Count(member => placement.Spec.Copies == 1 || !host.IsSettledLoss(member));
        var mayHaveAllCopies = lostTogether >= placement.Spec.Copies
            || (possibleHomes.Length > 0 && MayHaveHadFewerHomes(placement, members))
            || Array.Exists(possibleHomes, member => host.Rejoin.MayHaveRunAlone(member.Id));
        return mayHaveAllCopies ? [.. missing.Where(member => !member.IsWitness)] : [];
    }

    /// <summary>A side can have a majority without enough homes, if it has nodes that do not store the queue.</summary>
    static bool MayHaveHadFewerHomes(QueuePlacement placement, IMemberList members)
    {
        var storing = placement.Bids.Count(one => MayStore(one.Member, one.Bid));
        return storing < placement.Spec.Copies && storing < members.Live.Length;
    }

    static bool MayStore(Member member, GroupBid bid) => !member.IsWitness && bid.Tier != BidTier.Rejected;
}
