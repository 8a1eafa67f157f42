using System.Runtime.InteropServices;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>
/// The lots over time. Each is in one of three places: <c>due</c>, where it waits for its namespace's next round; <c>sleeping</c>, until
/// a back-off, grace or takeover delay ends; or in neither, until a change puts it into <see cref="OpenPods.Changed"/>. Those that found
/// no node are also in <c>rejected</c>, and wake early when capacity or neighbours change.
/// </summary>
sealed class AuctionQueue(
    NodeTimings timings, SlotTable slots, PlacedPods placed, IMemberList members, OpenPods open, AuctionRing ring, Hearsay hearsay,
    RandomStream random)
{
    /// <summary>News of capacity is gathered for so long.</summary>
    static readonly TimeSpan NewsDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>Nothing signals that a tally has changed, so that is polled.</summary>
    static readonly TimeSpan NeighbourPoll = TimeSpan.FromSeconds(1);

    readonly Dictionary<string, HashSet<Lot>> due = new(StringComparer.Ordinal);
    readonly PriorityQueue<Lot, long> sleeping = new();
    readonly HashSet<Lot> rejected = [];
    readonly HashSet<NodeId> grown = []; // nodes that may take more since the last tick
    Instant? nextTick, nextPoll;

    public bool IsIdle => open.Changed.Count == 0 && open.ChangedGangs.Count == 0 && due.Count == 0;

    public string[] DueNamespaces => [.. due.Keys];

    public LotSchedule ScheduleAt(Instant now) => new(timings, slots, members, open, ring, now);

    public void OnRingChanged() => open.Changed.UnionWith(open.Lots);

    public void OnCapacityGrew(NodeId node, Turn turn)
    {
        if (rejected.Count == 0) return;
        grown.Add(node);
        WakeBy(turn.Monotonic + NewsDelay, turn);
    }

    public void OnRejected(Lot lot, Turn turn)
    {
        rejected.Add(lot);
        WakeBy(turn.Monotonic + NeighbourPoll, turn);
    }

    public void OnTick(NodeTimer timer, Turn turn)
    {
        var now = turn.Monotonic;
        if (nextTick?.Ticks != (long)timer.Epoch) return; // an earlier timer has replaced this one
        nextTick = null;
        if (open.Count == 0) sleeping.Clear();
        while (sleeping.TryPeek(out var lot, out var at) && at <= now.Ticks)
        {
            sleeping.Dequeue();
            if (lot.WakeAt?.Ticks != at) continue;
            lot.WakeAt = null;
            open.Changed.Add(lot);
        }
        HastenRejected(now);
        if (sleeping.TryPeek(out _, out var next)) WakeBy(new Instant(next), turn);
        if (rejected.Count > 0) WakeBy(now + NeighbourPoll, turn);
    }

    /// <summary>Sorts the lots that changed into due and sleeping.</summary>
    public void Review(Turn turn)
    {
        foreach (var gang in open.ChangedGangs) open.Changed.UnionWith(open.LotsOf(gang));
        open.ChangedGangs.Clear();
        if (open.Changed.Count == 0) return;
        var schedule = ScheduleAt(turn.Monotonic);
        foreach (var lot in open.Changed)
        {
            open.UpdateOpenSince(lot, turn.Monotonic);
            var (pods, next) = schedule.Check(lot);
            if (pods is not null) (CollectionsMarshal.GetValueRefOrAddDefault(due, lot.Namespace, out _) ??= []).Add(lot);
            if (next is not { } at || lot.WakeAt <= at) continue;
            lot.WakeAt = at;
            sleeping.Enqueue(lot, at.Ticks);
            WakeBy(at, turn);
        }
        open.Changed.Clear();
    }

    /// <summary>The lots for a namespace's next round, in the order in which they get their nodes.</summary>
    public List<DueLot> Take(string @namespace, Instant now)
    {
        due.Remove(@namespace, out var lots);
        open.Changed.UnionWith(lots!); // whatever the round leaves out is due again
        var schedule = ScheduleAt(now);
        var gangs = new HashSet<Gang>();
        var groups = new List<DueLot[]>();
        foreach (var lot in lots!)
        {
            if (schedule.Check(lot).Due is not { } one) continue;
            if (schedule.DemandOf(one.Sample) is null) groups.Add([one]);
            else if (gangs.Add(one.Sample.Gang!)) groups.Add(LargestFirst(open.LotsOf(one.Sample.Gang!).Select(schedule.JoinGang)));
        }

        var limit = RoundPlan.MaxPodsAmong(members.Live.Length);
        var taken = new List<DueLot>();
        var size = 0;
        var steps = new SpreadSteps(now + timings.GossipInterval / 2);
        var inOrder = groups.OrderByDescending(group => group.Max(one => slots.PriorityOf(one.Sample)))
            .ThenByDescending(group => group[0].Lot.IsRetry || LotOrder.IsConstrained(group[0].Lot, group[0].Sample))
            .ThenBy(group => group[0].Lot.Opened).ThenBy(group => group[0].Pods[0].Run.Pod);
        foreach (var group in inOrder.TakeWhile(_ => size < limit))
            foreach (var one in group.TakeWhile(_ => size < 2 * limit)) // a gang's minimum fits in the second half
            {
                if (steps.Limit(one) is not { } part) continue;
                taken.Add(part);
                size += Math.Max(part.Pods.Count, RoundPlan.MinLotWeight);
            }
        return taken;
    }

    /// <summary>Has <see cref="OnTick"/> called by then.</summary>
    public void WakeBy(Instant at, Turn turn)
    {
        if (nextTick <= at) return;
        nextTick = at;
        turn.Wake(new NodeTimer(NodeTimerKind.AuctionRound, 0, (ulong)at.Ticks), at - turn.Monotonic);
    }

    /// <summary>What is small still fits where something large went.</summary>
    static DueLot[] LargestFirst(IEnumerable<DueLot?> lots) =>
    [
        .. lots.OfType<DueLot>().OrderByDescending(one => one.Sample.Template.Requests.Cpu.Value)
            .ThenByDescending(one => one.Sample.Template.Requests.Memory.Value).ThenBy(one => one.Pods[0].Run.Pod),
    ];

    void HastenRejected(Instant now)
    {
        // Many lots make many ticks, so not each tick looks at them all.
        if (grown.Count == 0 && now < nextPoll) return;
        nextPoll = now + NeighbourPoll * Math.Min(1, rejected.Count / 1000.0);
        rejected.RemoveWhere(lot => lot.Pods.Count == 0 || !lot.IsRetry);

        // The delay is random, or the same auctioneer would win every race for freed capacity. All lots share it, so priorities hold.
        Instant? at = null;
        foreach (var lot in rejected)
        {
            if (open.SampleOf(lot) is not { } slot || !MayFitNow(lot, slot)) continue;
            lot.Hasten(at ??= now + random.Between(TimeSpan.Zero, timings.RoundBackoffLeast / 2), now);
            open.Changed.Add(lot);
        }
        grown.Clear();
    }

    bool MayFitNow(Lot lot, Slot slot) =>
        slot.Rules is { IsHard: true } rules && rules.Version != lot.SeenNeighbours
        || grown.Any(node => members.Find(node) is { IsLive: true } member && !slot.HasHomeOtherThan(node)
            && hearsay.Of(member, placed.Around(slot)) is var facts
            && (Filtering.Passes(slot.Template, facts) || slots.MayPreempt(slot) && hearsay.MightFitByEvicting(slot, member, facts)));
}
