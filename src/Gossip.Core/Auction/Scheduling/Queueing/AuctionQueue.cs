using System.Collections.Immutable;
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
/// no node are also in <c>rejected</c>, and wake early when capacity or neighbours change. Those behind another in a
/// <see cref="WaitingLine"/> are parked instead.
/// </summary>
sealed class AuctionQueue(
    NodeTimings timings, SlotTable slots, PlacedPods placed, IMemberList members, OpenPods open, AuctionRing ring, Hearsay hearsay,
    RandomStream random)
{
    /// <summary>News of capacity is gathered for so long.</summary>
    static readonly TimeSpan NewsDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>Uncontested news is gathered for so long for each pod that a tick may look at.</summary>
    static readonly TimeSpan NewsDelayPerPod = TimeSpan.FromMicroseconds(100);

    /// <summary>Nodes that declined a pod are asked again within this time, or within so long for each waiting pod.</summary>
    static readonly TimeSpan MaxDeclinedWait = TimeSpan.FromSeconds(15), DeclinedWaitPerPod = TimeSpan.FromMilliseconds(30);

    /// <summary>Nothing signals that a tally has changed, so that is polled.</summary>
    static readonly TimeSpan NeighbourPoll = TimeSpan.FromSeconds(1);

    readonly Dictionary<string, HashSet<Lot>> due = new(StringComparer.Ordinal);
    readonly PriorityQueue<Lot, long> sleeping = new();
    readonly HashSet<Lot> rejected = [];
    readonly WaitingLines lines = new(slots, members, hearsay, open);
    readonly HashSet<NodeId> grown = []; // nodes that may take more since the last tick
    readonly HashSet<NodeId> announced = []; // nodes with any new capacity since then
    Instant? nextTick, nextPoll;
    long news;
    bool hasNewNodes;

    public bool IsIdle => open.Changed.Count + open.ChangedGangs.Count + open.Emptied.Count + due.Count == 0 && !lines.MustAdvance;

    /// <inheritdoc cref="Auctioneer.HasHeldBackPods"/>
    public bool HasHeldBackPods => rejected.Any(lot => lot is { WasHeldBack: true, Pods.Count: > 0 });

    /// <summary>Freed capacity can be given away at once: no other auctioneer races for it, and no more nodes are about to join.</summary>
    bool IsUncontested => !hasNewNodes && open.Groups.Keys.DistinctBy(group => group.Namespace).Take(2).Count() < 2;

    public string[] DueNamespaces => [.. due.Keys];

    public LotSchedule ScheduleAt(Instant now) => new(timings, slots, members, open, ring, now);

    public void OnRingChanged(Instant now)
    {
        lines.Clear(now);
        open.Changed.UnionWith(open.Lots);
    }

    /// <summary>A node has joined, or has other labels or runtimes.</summary>
    public void OnNewNode(NodeId node, Turn turn)
    {
        hasNewNodes |= rejected.Count > 0;
        OnCapacity(node, hasGrown: true, turn);
    }

    public void OnCapacity(NodeId node, bool hasGrown, Turn turn)
    {
        news++;
        if (rejected.Count == 0) return;
        if (hasGrown) grown.Add(node);
        var isFirst = announced.Count == 0;
        announced.Add(node);
        if (!isFirst) return;
        var delay = IsUncontested ? NewsDelayPerPod * rejected.Sum(lot => lot.Pods.Count) : NewsDelay;
        WakeBy(turn.Monotonic + (delay < NewsDelay ? delay : NewsDelay), turn);
    }

    /// <summary>The lot has its node, or waits for something other than capacity.</summary>
    public void LeaveLine(Lot lot) => lines.Leave(lot);

    /// <summary>A round has found no node for the lot, which has backed off.</summary>
    /// <param name="declined">The nodes that had room and rejected it, in order of their ids.</param>
    public void OnRejected(Lot lot, ImmutableArray<NodeId> declined, Turn turn)
    {
        var now = turn.Monotonic;
        if (!declined.IsEmpty && open.SampleOf(lot) is { } slot && open.Rules.Rate(slot))
        {
            var maxWait = TimeSpan.FromTicks(Math.Max(MaxDeclinedWait.Ticks, DeclinedWaitPerPod.Ticks * open.Count));
            if (lot.NextRound - now > maxWait) lot.Postpone(now + maxWait);
        }
        if (lot.Line is not null) lines.SetDeclined(lot, declined);
        if (lot.Line is { } line)
        {
            if (line.Lots.Min != lot)
            {
                // Only the pod's own back-off asks the nodes again that have declined it.
                lot.IsParked = declined.IsEmpty;
                rejected.Remove(lot);
                return;
            }
            if (lot.SeenNews != news && lines.RoomFor(line, limit: 1) > 0) lot.Postpone(now); // The news came after the bids.
        }
        rejected.Add(lot);
        WakeBy(now + NeighbourPoll, turn);
    }

    public void OnTick(NodeTimer timer, Turn turn)
    {
        var now = turn.Monotonic;
        if (nextTick?.Ticks != (long)timer.Epoch) return; // an earlier timer has replaced this one
        nextTick = null;
        DropEmptyLots();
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

    public void DropEmptyLots()
    {
        if (open.Count == 0) sleeping.Clear();
    }

    /// <summary>Sorts the lots that changed into due and sleeping.</summary>
    public void Review(Turn turn)
    {
        foreach (var lot in open.Emptied) lines.Leave(lot);
        open.Emptied.Clear();
        lines.Advance(rejected, turn.Monotonic);
        foreach (var gang in open.ChangedGangs) open.Changed.UnionWith(open.LotsOf(gang));
        open.ChangedGangs.Clear();
        if (open.Changed.Count == 0) return;
        var schedule = ScheduleAt(turn.Monotonic);
        foreach (var lot in open.Changed)
        {
            open.UpdateOpenSince(lot, turn.Monotonic);
            if (lot.Line is not null && open.SampleOf(lot) is { } slot && !slots.IsOpen(slot, turn.Monotonic)) lines.Leave(lot);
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
        foreach (var one in WithLines(lots!, schedule))
        {
            one.Lot.SeenNews = news;
            if (schedule.DemandOf(one.Sample) is null) groups.Add([one]);
            else if (gangs.Add(one.Sample.Gang!)) groups.Add(LargestFirst(open.LotsOf(one.Sample.Gang!).Select(schedule.JoinGang)));
        }

        var limit = RoundPlan.MaxPodsAmong(members.Live.Length);
        var taken = new List<DueLot>();
        var size = 0;
        var steps = new SpreadSteps(now + timings.GossipInterval / 2);
        var inOrder = groups.OrderByDescending(group => group.Max(one => slots.PriorityOf(one.Sample)))
            .ThenByDescending(group => HasWaited(group[0].Lot) || LotOrder.IsConstrained(group[0].Lot, group[0].Sample))
            .ThenBy(group => group[0].Lot.Position);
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

    static bool HasWaited(Lot lot) => lot.IsRetry || lot.RatingWait is not null;

    /// <summary>The lots that are due, with those from the front of their lines that there is room for.</summary>
    IEnumerable<DueLot> WithLines(HashSet<Lot> lots, LotSchedule schedule)
    {
        var taken = lots.Select(lot => schedule.Check(lot).Due).OfType<DueLot>().ToDictionary(one => one.Lot);
        foreach (var (lot, sample, _) in taken.Values) lines.Join(lot, sample);
        var shapes = taken.Keys.Select(lot => lot.Line?.Shape).OfType<LineShape>().Distinct();
        foreach (var line in shapes.SelectMany(lines.Of).ToArray())
        {
            var (fitting, next) = lines.Cut(line);
            foreach (var lot in fitting) Add(lot);
            if (next is null) continue;
            if (fitting.Count > 0) Add(next);
            if (taken.TryGetValue(next, out var first)) taken[next] = first with { IsNextInLine = true };
        }
        return taken.Values.Select(one => one with { NodesAhead = lines.NodesAhead(one.Lot) });

        void Add(Lot lot)
        {
            if (taken.ContainsKey(lot) || lot.RatingWait is not null) return;
            lot.MoveUp(schedule.Now);
            open.Changed.Add(lot);

            // A pod that waits for something else must not hold up its line.
            if (lot.Pods.Count == 1 && schedule.Check(lot).Due is { } one) taken.Add(lot, one);
            else lines.Leave(lot);
        }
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
        if (announced.Count == 0 && now < nextPoll) return;
        nextPoll = now + NeighbourPoll * Math.Min(1, rejected.Count / 1000.0);
        rejected.RemoveWhere(lot => lot.Pods.Count == 0 || !lot.IsRetry || lot.IsParked);

        // The delay is random, or the same auctioneer would win every race for freed capacity. All lots share it, so priorities hold.
        Instant? at = announced.Count > 0 && IsUncontested ? now : null;
        foreach (var lot in rejected)
        {
            if (open.SampleOf(lot) is not { } slot || lot.RatingWait is not null || !MayFitNow(lot, slot)) continue;
            lot.Hasten(at ??= now + random.Between(TimeSpan.Zero, timings.RoundBackoffLeast / 2), now);
            open.Changed.Add(lot);
        }
        grown.Clear();
        announced.Clear();
        hasNewNodes = false;
    }

    /// <summary>What is taken and freed between two announcements, or is no longer reserved, does not show as growth.</summary>
    HashSet<NodeId> NewsFor(Lot lot) => lot.Line is not null || lot.WasHeldBack ? announced : grown;

    bool MayFitNow(Lot lot, Slot slot) =>
        slot.Rules is { IsHard: true } rules && rules.Version != lot.SeenNeighbours
        || NewsFor(lot).Any(node => members.Find(node) is { IsLive: true } member && !slot.HasHomeOtherThan(node)
            && hearsay.Of(member, placed.Around(slot)) is var facts
            && (Filtering.Passes(slot.Template, facts) || slots.MayPreempt(slot) && hearsay.MightFitByEvicting(slot, member, facts)));
}
