using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Namespaces have their own auctioneers, which would race. So a lot waits for those that a single queue would take before it, if they
/// matter to it. All nodes see the same total order, so no two lots wait for each other. One instance serves one moment.
/// </summary>
sealed class LotOrder(SlotTable slots, OpenPods open, Instant now)
{
    /// <summary>The auctioneers of the lots ahead may be stuck, or new lots may keep coming.</summary>
    static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(2), MaxWait = TimeSpan.FromSeconds(6);

    /// <summary>After a failed round, a lot needs about so long to evict.</summary>
    static readonly TimeSpan PreemptionTime = TimeSpan.FromSeconds(1);

    /// <summary>Ordering compares each pair, so a longer backlog goes by priority alone.</summary>
    const int MaxLots = 96;

    /// <summary>Others should not wait long for a lot of their own priority.</summary>
    const int MaxConstrainedPods = 32;

    /// <param name="Created">When its workload was created.</param>
    /// <param name="OwnRank">Higher goes first: by priority, and then the constrained.</param>
    sealed record Entry(Lot Lot, Slot Sample, ulong Created, long OwnRank)
    {
        /// <summary>Its own, or that of a later lot which must know where it is.</summary>
        public long Rank { get; set; } = OwnRank;

        public bool? Yields { get; set; }

        public bool IsAheadOf(Entry other) => Rank > other.Rank || Rank == other.Rank && Created < other.Created;
    }

    Entry[] Queue => field ??= BuildQueue();

    /// <summary>Only some nodes can take it, so it goes before pods that could use the others.</summary>
    public static bool IsConstrained(Lot lot, Slot sample) => lot.Pods.Count <= MaxConstrainedPods
        && (sample.Rules is { IsHard: true } || !sample.Template.HostPorts.IsDefaultOrEmpty || sample.Template.NodeSelector.Count > 0
            || !sample.Template.NodeAffinity.Required.IsDefaultOrEmpty);

    public bool MustYield(Lot lot, Slot slot)
    {
        if (open.Groups.Count == 1 && slot.Rules is null) return false;
        if (open.LotCount <= MaxLots) return Yields(Array.Find(Queue, entry => entry.Lot == lot) ?? ToEntry(lot, slot));
        var higher = open.Groups.Where(group => group.Key.Priority > lot.Priority && group.Key.Namespace != lot.Namespace)
            .SelectMany(group => group.Value).Take(MaxLots).Where(IsBeingPlaced);
        return KeepsWaiting(lot, higher.Any(), higher);
    }

    bool Yields(Entry own)
    {
        var ahead = Queue.Where(other => other.IsAheadOf(own));
        return own.Yields ??= KeepsWaiting(own.Lot, ahead.Any(other => Blocks(other, own)), ahead.Select(other => other.Lot));
    }

    bool KeepsWaiting(Lot lot, bool isBlocked, IEnumerable<Lot> ahead)
    {
        if (!isBlocked) return false;
        // Only a round of its own resets this, or a lot that blocks it now and then could starve it.
        lot.YieldsSince ??= now;
        var waited = now - lot.YieldsSince;
        return waited < MaxStall || waited < MaxWait && ahead.Any(other => now - other.ProgressAt < MaxStall);
    }

    bool Blocks(Entry other, Entry own)
    {
        if (Follows(own, other)) return true;
        var maySpendSameBudgets = own.Lot.IsRetry && CanEvict(own.Lot, own.Sample);
        if (other.Rank <= own.OwnRank && !Excludes(own, other) && !maySpendSameBudgets) return false;
        // One round takes the lots of a namespace in order, if they are due together.
        return other.Lot.Namespace != own.Lot.Namespace || other.Lot.NextRound > now && other.Lot.RatingWait is null
            || other.Lot.Pods.Any(pod => pod is { Declines: > 0, Stage: AuctionStage.Waiting }) || Yields(other);
    }

    Entry[] BuildQueue()
    {
        var queue = open.Lots.Where(IsBeingPlaced).Select(lot => ToEntry(lot, open.SampleOf(lot)!))
            .OrderByDescending(entry => entry.Created).ToArray();
        foreach (var later in queue)
            foreach (var earlier in queue)
                if (earlier.Rank < later.Rank && earlier.Created < later.Created && Follows(later, earlier))
                    earlier.Rank = later.Rank;
        return queue;
    }

    Entry ToEntry(Lot lot, Slot sample) => new(
        lot, sample, slots.Objects.Find(sample.Id.Workload)?.CreatedAt.Value ?? 0,
        2L * lot.Priority + (IsConstrained(lot, sample) ? 1 : 0));

    bool IsBeingPlaced(Lot lot) => open.SampleOf(lot) is { } slot && slots.IsOpen(slot, now)
        && (lot.FruitlessRounds == 0 && !JobLoad.GivesWayTo(slot)
            || CanEvict(lot, slot) && now - lot.ProgressAt < PreemptionTime && now - (slot.OpenSince ?? now) < MaxWait);

    bool CanEvict(Lot lot, Slot slot) => slots.LeastPriority < lot.Priority && slot.Gang is null && slots.MayPreempt(slot);

    static bool Follows(Entry one, Entry other) => other.Sample.Rules is { } its && one.Sample.Rules?.Follows(its) == true;

    static bool Excludes(Entry one, Entry other) => other.Sample.Rules is { } its && one.Sample.Rules?.Excludes(its) == true;
}
