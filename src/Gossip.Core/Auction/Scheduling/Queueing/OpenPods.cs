using System.Runtime.InteropServices;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>
/// The pods that no live node holds, in lots. Every node keeps this index, so that any can take an auction over. It follows the slots,
/// and counts this node's awards in the tallies until their placements arrive.
/// </summary>
sealed class OpenPods(NodeTimings timings, SlotTable slots, PlacedPods placed, IMemberList members, AuctionRing ring)
    : INodePart, ISlotObserver
{
    readonly KeyedSet<PodId, OpenPod> pods = new(pod => pod.Run.Pod);
    readonly Dictionary<LotKey, Lot> lots = [];

    /// <summary>The nodes whose awards came to nothing.</summary>
    public Distrust Distrust { get; } = new(members, timings);

    public SiblingIndex Siblings => field ??= new(slots, members, this);

    public ClusterRules Rules { get; } = new(members);

    /// <summary>Lots that were in a <see cref="WaitingLine"/> when their pod went. <see cref="AuctionQueue"/> empties it.</summary>
    public List<Lot> Emptied { get; } = [];

    public int Count => pods.Count;

    public int LotCount => lots.Count;

    /// <summary>In no order.</summary>
    public IEnumerable<Lot> Lots => lots.Values;

    /// <summary>The same lots, for those who need only some.</summary>
    public Dictionary<(string Namespace, int Priority), HashSet<Lot>> Groups { get; } = [];

    /// <summary>Lots that may be due earlier than was thought. <see cref="AuctionQueue"/> empties it.</summary>
    public HashSet<Lot> Changed { get; } = [];

    /// <summary>The same for all lots of a gang.</summary>
    public HashSet<Gang> ChangedGangs { get; } = [];

    public OpenPod? Find(PodId pod) => pods.Find(pod);

    /// <summary>Null if that run was placed, is not wanted any more, or was followed by another.</summary>
    public OpenPod? Find(PodRun run) => Find(run.Pod) is { } pod && pod.Run == run ? pod : null;

    /// <summary>Any slot of a lot; null once it is empty.</summary>
    public Slot? SampleOf(Lot lot)
    {
        foreach (var pod in lot.Pods)
            if (slots.Find(pod.Run.Pod) is { } slot) return slot;
        return null;
    }

    public IEnumerable<Lot> LotsOf(Gang gang) => gang.Members.Keys.Select(pod => Find(pod)?.Lot).OfType<Lot>().Distinct();

    public void OnSlot(PodId id, Turn turn)
    {
        Siblings.OnChanged(id);
        var known = Find(id);
        var slot = slots.Find(id);
        if (slot is null || IsHeld(slot, turn.Monotonic))
        {
            if (known is not null) Close(known, slot, turn);
            return;
        }
        var isNew = known is null;
        var summaries = slot.Facts?.Rounds ?? [];
        if (known is null || known.Run.Epoch != slot.NextEpoch || known.Stage == AuctionStage.Waiting && known.Lot.Key != KeyOf(slot))
        {
            if (known is not null) Remove(known);
            known = Open(slot, isNextRun: known is not null || slot.WasPlaced, turn.Now);
        }
        else if (known.SeenSummaries.SequenceEqual(summaries))
        {
            // What it waits for has changed: a node's settings, a claim, a copy that drains.
            known.Lot.Hasten(turn.Monotonic + timings.RoundBackoffLeast / 2, turn.Monotonic);
        }
        else known.Lot.ProgressAt = turn.Monotonic;
        known.SeenSummaries = summaries;
        known.Priority = slots.PriorityOf(slot);
        if (!isNew || !IsReviewedBeforeTakeover(known.Lot, slot, turn.Monotonic)) Touch(known.Lot, slot);
    }

    /// <summary>Instances have lots of their own only while some live node has rules for them.</summary>
    public void OnMember(in MemberChange change, Turn turn)
    {
        if (!Rules.OnMember(change)) return;
        foreach (var pod in pods.ToArray())
            if (slots.Find(pod.Run.Pod) is { } slot && pod.Lot.Key != KeyOf(slot)) OnSlot(slot.Id, turn);
    }

    LotKey KeyOf(Slot slot) => Rules.RateByKey(slot) ? LotKey.Single(slot) : LotKey.Of(slot);

    /// <summary>A review looks at all pods of a lot, and on every node. Pods that come one by one must not each cause one.</summary>
    bool IsReviewedBeforeTakeover(Lot lot, Slot slot, Instant now)
    {
        if (lot.WakeAt is null || slot.Gang is not null || !slot.Admissions.IsEmpty) return false;
        var point = ring.PointOf(slot);
        return members.RankOfSelf(point) is > 0 and var rank && lot.WakeAt <= ring.TakeoverAt(point, rank, now, Count);
    }

    /// <summary>Records which of a lot's pods have opened as time passed.</summary>
    public void UpdateOpenSince(Lot lot, Instant now)
    {
        foreach (var pod in lot.Pods)
            if (pod.Stage != AuctionStage.Awarded && slots.Find(pod.Run.Pod) is { } slot) slots.UpdateOpenSince(slot, now);
    }

    /// <summary>The pods join a round.</summary>
    public void Begin(List<DueLot> due, Now now)
    {
        foreach (var pod in due.SelectMany(lot => lot.Pods))
        {
            if (pod.Node == NodeId.None) pod.DueSince ??= slots.Find(pod.Run.Pod)?.OpenSince;
            if (pod.Stage != AuctionStage.Accepted) continue;

            // Its node accepted it, and no placement came.
            Distrust.Ignored(pod.Node, now);
            Reopen(pod, now.Monotonic);
        }
        foreach (var (lot, sample, _) in due) lot.SeenNeighbours = sample.Rules?.Version ?? 0;
    }

    public void Award(OpenPod pod, NodeId node)
    {
        pod.Award(node);
        Siblings.OnChanged(pod.Run.Pod);
        placed.Expect(pod.Run.Pod, node);
    }

    public void Accept(OpenPod pod, Instant until, Turn turn)
    {
        Measure(pod, turn);
        pod.Accept(until);
        // A review looks at all pods of the lot. One that is due before this deadline serves it too.
        var slot = slots.Find(pod.Run.Pod);
        if (slot?.Gang is not null || !(pod.Lot.WakeAt <= until)) Touch(pod.Lot, slot);
    }

    /// <summary>The pod's award came to nothing.</summary>
    public void Reopen(OpenPod pod, Instant notBefore)
    {
        pod.Reopen();
        Siblings.OnChanged(pod.Run.Pod);
        pod.NotBefore = notBefore;
        placed.ExpectNoMore(pod.Run.Pod);
        Touch(pod.Lot, slots.Find(pod.Run.Pod));
    }

    /// <summary>Nobody needs to look for a node: not wanted, done, gated, of unknown priority, or on a node that lives.</summary>
    bool IsHeld(Slot slot, Instant now) =>
        !slot.IsDesired || slot.Succeeded || slot.IsGated || slots.LacksClass(slot) || slot.LacksVoters
        || slots.Holders.Holding(slot, now) is { } holder && members.Find(holder.Node) is { IsLive: true }
        && !slots.Holders.MayBeReplacedEarly(slot, holder);

    OpenPod Open(Slot slot, bool isNextRun, Now at)
    {
        var now = at.Monotonic;
        var key = KeyOf(slot);
        if (!lots.TryGetValue(key, out var lot))
        {
            lots[key] = lot = new Lot(key, slot.Workload.Namespace, slots.PriorityOf(slot));
            (CollectionsMarshal.GetValueRefOrAddDefault(Groups, (lot.Namespace, lot.Priority), out _) ??= []).Add(lot);
        }
        var pod = new OpenPod(new PodRun(slot.Id, slot.NextEpoch), lot, now, QueuePosition.Of(slot, slots, at.Wall))
        {
            MayBePlaced = isNextRun && EndedForNoKnownReason(slot),
        };

        // A pod that could not be prepared on one node gets to the next ever later, or it would run round the cluster.
        if (!slot.FailedEpochs.IsEmpty) pod.NotBefore = now + RoundBackoff.Of(slot.FailedEpochs.Length, timings);
        if (pod.MayBePlaced && pod.NotBefore < now + ring.GossipDelay) pod.NotBefore = now + ring.GossipDelay;

        lot.Hasten(now + timings.RoundBackoffLeast / 2, now); // the new pod needs a reason too, and may have freed capacity
        lot.ProgressAt = now;
        lot.Pods.Add(pod);
        pods.Put(pod);
        return pod;
    }

    /// <summary>Then news is probably on its way: the last run's placement, or the change that made its node remove it.</summary>
    bool EndedForNoKnownReason(Slot slot)
    {
        var last = slot.GreatestEpoch;
        if (last == Epoch.None || slot.Home is not null || last < slot.LeastEpoch || slot.FailedEpochs.Contains(last)) return false;
        if (slot.Gang is not null || slot.Admissions.Any(known => known.Run.Epoch == last)) return false;
        return !IsGoingAway(slot.Facts?.LastNode ?? NodeId.None);
    }

    bool IsGoingAway(NodeId node) =>
        members.Find(node) is { } member && (!member.IsLive || member.Capacity.Unready is { Length: > 0 } and not Capacity.Starting);

    void Close(OpenPod pod, Slot? slot, Turn turn)
    {
        if (slot is not null && slots.Holders.Holding(slot, turn.Monotonic) is { } placement)
        {
            pod.Lot.ProgressAt = turn.Monotonic;
            if (placement.Node == pod.Node) Distrust.Kept(pod.Node);
            if (pod.Stage == AuctionStage.Awarded) Measure(pod, turn); // the placement outran the response
            if (pod.Node == NodeId.None && pod.Lot.LastSign != turn.Monotonic)
            {
                pod.Lot.LastSign = turn.Monotonic;
                ring.OnPlacedByOther(slot, turn.Monotonic);
            }
        }
        Remove(pod);
        if (slot?.Gang is { } gang) ChangedGangs.Add(gang);
    }

    void Remove(OpenPod pod)
    {
        if (pod.Stage != AuctionStage.Waiting) placed.ExpectNoMore(pod.Run.Pod);
        pod.Lot.Pods.Remove(pod);
        if (pod.Lot.Pods.Count == 0) Remove(pod.Lot);
        pods.Remove(pod);
        pods.Shrink();
    }

    void Remove(Lot lot)
    {
        lots.Remove(lot.Key);
        if (lot.Line is not null) Emptied.Add(lot);
        var group = Groups[(lot.Namespace, lot.Priority)];
        group.Remove(lot);
        if (group.Count == 0) Groups.Remove((lot.Namespace, lot.Priority));
    }

    void Touch(Lot lot, Slot? slot)
    {
        Changed.Add(lot);
        if (slot?.Gang is { } gang) ChangedGangs.Add(gang);
    }

    static void Measure(OpenPod pod, Turn turn)
    {
        if (pod.DueSince is { } since) turn.Effects.Measured(NodeMeasure.Auction, turn.Monotonic - since);
        pod.DueSince = null;
    }
}
