using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Keeps a round from awarding a pod that another node may be placing, or has just placed. The pod would run twice until the two nodes
/// heard of each other. The wait is bounded, since the node that objects may be stale or stuck itself.
/// </summary>
sealed class Contests(NodeTimings timings, IMemberList members, AuctionRing ring)
{
    /// <summary>Takes the contested pods out of a lot that is about to be assigned, and postpones them.</summary>
    public void RemoveContested(Round round, int index, Slot sample, List<OpenPod> pods, Instant now)
    {
        var lot = round.Plan.Lots[index];
        var point = ring.PointOf(sample);
        var rejections = round.BidsFor(index).SelectMany(one => one.Bid.Except, (one, pod) => (one.Node, pod.Pod, pod.Why)).ToArray();
        var isOwnerAtWork = rejections.Any(one => one.Why == Rejection.OtherAuctioneer && ring.IsAhead(one.Node, point));
        var rank = members.RankOfSelf(point);
        if (isOwnerAtWork || point != lot.Point || rank < 0 || rank > lot.Rank)
        {
            pods[0].Lot.LastSign = now;
            pods[0].Lot.Postpone(now + timings.GossipInterval);
            pods.Clear();
            return;
        }

        var isUnconfirmed = !lot.HasHome && LacksResponses(round, index, now);
        if (!isUnconfirmed && rejections.Length == 0) return;
        var byPod = rejections.ToLookup(one => one.Pod, one => one.Why);
        var maxWait = timings.Comeback + lot.Consulted.Concat(lot.Invitation.Nodes).Select(GraceOf).DefaultIfEmpty().Max();
        var isHeldUp = false;
        pods.RemoveAll(pod =>
        {
            var isContested = isUnconfirmed || byPod[pod.Run.Pod.Key].Any(why => IsContest(why, pod));
            var hasWaited = isContested && now - (pod.ContestedSince ??= now) >= maxWait;
            pod.IsContestUnresolved |= hasWaited;
            if (!isContested || hasWaited) return isHeldUp;
            pod.NotBefore = now + timings.GossipInterval;
            isHeldUp = lot.Siblings is { AreOrdered: true }; // higher ordinals wait for it
            return true;
        });
    }

    TimeSpan GraceOf(NodeId node) => Timeouts.OverloadGrace(members.LagWith(node));

    static bool IsContest(Rejection why, OpenPod pod) =>
        why is Rejection.AlreadyRuns or Rejection.NotWanted or Rejection.OtherAuctioneer
        || why == Rejection.PlacedElsewhere && pod.MayBePlaced;

    bool LacksResponses(Round round, int index, Instant now)
    {
        var lot = round.Plan.Lots[index];
        var isNewOwner = ring.IsNewOwner(now);
        if (lot.Rank == 0 && !isNewOwner) return false;
        var informed = round.BidsFor(index).Where(one => one.Bid.Rejection != Rejection.Behind).Select(one => one.Node);
        if (lot.Invitation.Nodes.Concat(lot.Consulted).Except(informed).Any(node => ring.MustRespond(node, lot.Point, now))) return true;

        // A node with a slow disk is not invited, and may be writing a placement.
        return isNewOwner && members.Live.ToArray().Any(one => one.Capacity.Disk == DiskState.Slow && !round.Bids.ContainsKey(one.Id));
    }
}
