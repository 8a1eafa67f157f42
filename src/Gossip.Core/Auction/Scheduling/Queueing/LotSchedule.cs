using System.Runtime.InteropServices;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>A lot with those of its pods that are to join the next round, in order of their keys.</summary>
sealed record DueLot(Lot Lot, Slot Sample, List<OpenPod> Pods)
{
    /// <summary>It is the first of its line that there seems to be no room for.</summary>
    public bool IsNextInLine { get; init; }

    /// <summary>The nodes whose capacity goes to older pods of its shape; null for none.</summary>
    public Predicate<NodeId>? NodesAhead { get; init; }
}

/// <summary>Says which pods of a lot this node is to auction now, and when to look again. One instance serves one moment.</summary>
sealed class LotSchedule(NodeTimings timings, SlotTable slots, IMemberList members, OpenPods open, AuctionRing ring, Instant now)
{
    /// <summary>Nothing signals the end of a grace, so it is polled.</summary>
    static readonly TimeSpan GracePoll = TimeSpan.FromMilliseconds(100), GangPoll = TimeSpan.FromSeconds(1);

    readonly LotOrder order = new(slots, open, now);
    readonly Dictionary<Gang, GangDemand> gangs = [];
    readonly Dictionary<Gang, bool> gangsOfOthers = [];

    public Instant Now => now;

    /// <summary>Null for a pod that may be placed by itself.</summary>
    public GangDemand? DemandOf(Slot slot)
    {
        if (slot.Gang is not { } gang) return null;
        var demand = CollectionsMarshal.GetValueRefOrAddDefault(gangs, gang, out _) ??= GangDemand.Of(gang, open, slots, members, now);
        return demand.Lacks > 0 ? demand : null;
    }

    /// <returns>The pods that are due, or null; and when others may become due, or null.</returns>
    public (DueLot? Due, Instant? Next) Check(Lot lot)
    {
        if (lot.IsParked || open.SampleOf(lot) is not { } sample) return default;
        var point = ring.PointOf(sample);
        var rank = members.RankOfSelf(point);
        if (rank < 0) return default;

        var earliest = lot.NextRound;
        if (sample.Home is null || sample.Gang is not null) earliest = Max(earliest, ring.HandoverEnds(now));
        if (DemandOf(sample) is { } demand)
        {
            if (GangReadyAt(lot, demand) is not { } ready) return (null, now + GangPoll);
            if (rank > 0 && IsAnothers(sample.Gang!, point)) return default;
            earliest = Max(earliest, ready);
        }

        var due = new List<OpenPod>();
        Instant? next = null;
        foreach (var pod in lot.Pods)
        {
            if (TurnOf(pod, point, rank, earliest) is not { } at) continue;
            if (at <= now) due.Add(pod);
            else if (next is null || at < next) next = at;
        }
        if (due.Count > 0 && order.MustYield(lot, sample)) return (null, now + GracePoll / 2);
        if (due.Count > 0 && ObjectKinds.WorkloadOf(sample.Workload) is { HasPlaces: true }) KeepOrdinalsInOrder(lot, due);
        return (ToDueLot(lot, sample, due), next);
    }

    /// <summary>The pods of a lot whose gang is due through another of its lots.</summary>
    public DueLot? JoinGang(Lot lot) => open.SampleOf(lot) is { } sample
        ? ToDueLot(lot, sample, [.. lot.Pods.Where(pod => pod.Stage != AuctionStage.Awarded && pod.NotBefore <= now && IsOpen(pod))])
        : null;

    Instant? TurnOf(OpenPod pod, ulong point, int rank, Instant earliest)
    {
        if (pod.Stage == AuctionStage.Awarded || slots.Find(pod.Run.Pod) is not { } slot) return null;
        if (!slots.IsOpen(slot, now)) return now + GracePoll;
        var at = Max(earliest, pod.NotBefore);
        if (rank > 0 && slots.Standing(slot, now) is not null) rank -= ring.SuspectsAhead(point, rank);
        if (rank == 0) return at;
        if (ring.IsAnothers(slot, point)) return null;
        var lastSign = Max(pod.Lot.LastSign, Max(pod.Opened, slot.OpenSince ?? now));
        return Max(at, ring.TakeoverAt(point, rank, lastSign, open.Count));
    }

    Instant? GangReadyAt(Lot lot, GangDemand demand)
    {
        lot.GangWaitsSince = demand.IsPartlyPlaced ? lot.GangWaitsSince ?? now : null;

        // The placed pods give up before long. Others that came just then would believe for a moment that they are enough.
        var isTooLate = now - lot.GangWaitsSince > timings.GangPatience / 2;
        if (demand.ReadyAt is { } ready && !isTooLate) return ready;
        lot.LastSign = now; // the owner cannot start either, so it is not silent
        return null;
    }

    bool IsAnothers(Gang gang, ulong point)
    {
        if (!gangsOfOthers.TryGetValue(gang, out var isAnothers))
            gangsOfOthers[gang] = isAnothers = gang.Members.Values.Any(slot => ring.IsAnothers(slot, point));
        return isAnothers;
    }

    /// <summary>
    /// A StatefulSet scales down from the top, so it stays even only if its pods are placed in order. So they wait for a lower one that
    /// is held up for a moment, though not for one that keeps failing.
    /// </summary>
    void KeepOrdinalsInOrder(Lot lot, List<OpenPod> due)
    {
        var heldUp = lot.Pods.Where(pod => pod.Stage == AuctionStage.Waiting && pod.NotBefore > now)
            .Where(pod => slots.Find(pod.Run.Pod) is { FailedEpochs.IsEmpty: true, Gang: null }).Min(pod => (int?)pod.Run.Pod.Ordinal);
        due.RemoveAll(pod => pod.Run.Pod.Ordinal > heldUp);
    }

    bool IsOpen(OpenPod pod) => slots.Find(pod.Run.Pod) is { } slot && slots.IsOpen(slot, now);

    static DueLot? ToDueLot(Lot lot, Slot sample, List<OpenPod> pods)
    {
        pods.Sort(static (one, other) => one.Run.Pod.Key.CompareTo(other.Run.Pod.Key));
        return pods.Count == 0 ? null : new DueLot(lot, sample, pods);
    }

    static Instant Max(Instant one, Instant other) => one > other ? one : other;
}
