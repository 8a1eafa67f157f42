using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>Why this node rejects a pod. The default value is no objection.</summary>
/// <param name="Why">For people.</param>
readonly record struct Objection(Rejection Kind, string Why)
{
    public bool IsNone => Kind == Rejection.None;
}

/// <summary>
/// What speaks against a run here before any filter is asked: the node, the slot, another placement, another auctioneer.
/// </summary>
sealed class Objections(SlotTable slots, IMemberList members, OwnRoom room, AuctionRing ring, OpenBids open)
{
    /// <summary>A smaller lot is always checked pod by pod.</summary>
    const int MinPodsJudgedByEnds = 32;

    static readonly Func<PodRun, NodeId?> NoRivals = static _ => null;

    readonly PartitionBids partition = new(slots.Objects, members);

    /// <summary>
    /// Whether a large lot of new pods can be bid for without a look at each. What only this node knows is checked for all of them: its
    /// own pods, and other auctioneers. The tables are asked about the first and the last, and about the others only if they are awarded.
    /// </summary>
    public bool AcceptsWhole(RequestedLot lot, NodeId auctioneer, Instant now)
    {
        if (lot.Ranges is not [{ Keys.Count: >= MinPodsJudgedByEnds } range] || range.Epoch != Epoch.First) return false;
        if (slots.Find(lot.First.Pod) is not { Gang: null } first || RivalsOf(auctioneer, first, now) != NoRivals) return false;
        var last = lot.First with { Pod = first.Id with { Key = range.Keys[range.Keys.Count - 1] } };
        return To(lot.First, first, rival: null, mover: null, now).IsNone
            && To(last, slots.Find(last.Pod), rival: null, mover: null, now).IsNone
            && !room.Books.Claims.Any(claim => lot.Contains(claim.Run));
    }

    /// <summary>
    /// The runs of a slot's workload that an auctioneer may not award here, because a node that comes earlier on the ring auctions
    /// them too. Two nodes do that while they see different rings, and each would place the pod.
    /// </summary>
    /// <returns>For each run the earlier auctioneer, or null.</returns>
    public Func<PodRun, NodeId?> RivalsOf(NodeId auctioneer, Slot slot, Instant now)
    {
        var point = ring.PointOf(slot);
        bool IsEarlier(NodeId node) => Chunk.Distance(point, node) < Chunk.Distance(point, auctioneer);
        if (IsEarlier(members.Self) && members.RankOfSelf(point) == 0)
            return run => slots.Find(run.Pod) is { } its && slots.IsOpen(its, now) && its.NextEpoch == run.Epoch ? members.Self : null;
        var rivals = open.OfOthers(slot.Id.Workload, auctioneer, now)
            .Where(other => IsEarlier(other.Auctioneer) && members.Find(other.Auctioneer) is { State: MemberState.Alive }).ToArray();
        if (rivals.Length == 0) return NoRivals;
        return run => Array.Find(rivals, rival => rival.Lot.Contains(run)) is { Lot: not null } found ? found.Auctioneer : null;
    }

    /// <param name="slot">Null if this node's tables lack the pod.</param>
    /// <param name="rival">See <see cref="RivalsOf"/>.</param>
    /// <param name="mover">The node that wants to move its pod here; null in an ordinary auction.</param>
    public Objection To(PodRun run, Slot? slot, NodeId? rival, NodeId? mover, Instant now)
    {
        // These three come first, also on a node that bids for nothing: they keep the pod from being placed twice.
        if (slot is not null && run.Epoch < slot.NextEpoch)
            return new(Rejection.StaleEpoch,
                string.Create(CultureInfo.InvariantCulture, $"stale: asked for epoch {run.Epoch}, {slot.NextEpoch} is next"));
        if (room.Has(run)) return new(Rejection.AlreadyRuns, "already runs it");
        if (rival is { } other) return new(Rejection.OtherAuctioneer, "holds a bid for " + members.NameOf(other));

        var ignoresPressure = room.Capacity.IsUnderPressure && slot?.Wake?.Node == members.NameOf(members.Self);
        if (room.Capacity.Unready.Length > 0 && !ignoresPressure)
            return new(Rejection.NotReady, $"node is not ready: {room.Capacity.Unready}");
        if (slot is null) return new(Rejection.Behind, "has not heard of it yet");
        if (!slot.IsDesired || slot.Succeeded || slot.IsLost) return new(Rejection.NotWanted, "is being deleted");
        if (!slot.Begun.IsEmpty) return new(Rejection.NotWanted, "has begun, and must not run again");
        if (slot.Forbidden is { } why) return new(Rejection.Behind, PendingReason.Forbidden + why);
        if (slot.IsGated) return new(Rejection.Behind, "is held by its scheduling gates");
        if (slots.LacksClass(slot)) return new(Rejection.Behind, PendingReason.LacksClass(slot.Template));
        if (slot.LacksVoters) return new(Rejection.Behind, PendingReason.LacksVoters);
        if (slot.Template.StopsAlone && members.Authority is { HasMajority: false } alone)
            return new(Rejection.NotReady, $"{alone}: {members.Remedy()}");
        if (mover is not null && !slot.Admissions.Any(offered => offered.Node == mover && slots.Runs.IsOnly(slot, offered)))
            return new(Rejection.Behind, "does not see it on the node that offers it");
        if (IsDrained(slot)) return new(Rejection.DoesNotFit, "it was evicted from here, and the node is cordoned");
        if (mover is null && slots.Holders.Holding(slot, now) is { } standing && members.Find(standing.Node) is { HasPods: true } owner)
            return new(Rejection.PlacedElsewhere, owner.Name + " has it");
        if (partition.ObjectionTo(slot) is { IsNone: false } inPartition) return inPartition;
        return room.HeldBackFor(run.Pod, now) is null ? default : new(Rejection.HeldBack, "it was evicted from here a moment ago");
    }

    /// <summary>Kubernetes deletes such a pod. Here it waits, and must not come back to the node that it names during a drain.</summary>
    bool IsDrained(Slot slot) => slot is { Template.NamesNode: true, LeastBecause: RunEnd.Evicted } && PodKind.IsOf(slot.Workload)
        && slots.SettingsOf(members.Self).Unschedulable && !slot.Template.Tolerates(Taint.Cordon);
}
