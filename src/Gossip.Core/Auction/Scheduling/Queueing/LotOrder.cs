using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Namespaces have their own auctioneers, which would race. So a lot waits a moment for the lots that a single queue would take before
/// it: those of higher priority, older ones that its rules speak of, and older ones that may spend the same budgets.
/// </summary>
sealed class LotOrder(SlotTable slots, OpenPods open, Instant now)
{
    /// <summary>The other lot's auctioneer may be stuck, or see another order.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    /// <summary>After a failed round, a lot needs about so long to evict.</summary>
    static readonly TimeSpan PreemptionTime = TimeSpan.FromSeconds(1.5);

    /// <summary>Bounds the work for one lot in a long backlog.</summary>
    const int MaxLooks = 256;

    public bool MustYield(Lot lot, Slot slot)
    {
        if (open.Groups.Count == 1 || now - lot.YieldsSince >= MaxWait) return false;
        var evicts = lot.IsRetry && CanEvict(lot, slot);
        var others = open.Groups
            .Where(group => group.Key.Priority > lot.Priority || group.Key.Namespace != lot.Namespace && (evicts || slot.Rules is not null))
            .SelectMany(group => group.Value).Take(MaxLooks);
        if (!others.Any(other => open.SampleOf(other) is { } rival && Precedes(other, rival, lot, slot, evicts))) return false;
        lot.YieldsSince ??= now;
        return true;
    }

    bool Precedes(Lot other, Slot rival, Lot lot, Slot slot, bool evicts)
    {
        if (!slots.IsOpen(rival, now)) return false;
        var hasFailed = JobLoad.GivesWayTo(rival);
        var isEvicting = hasFailed && CanEvict(other, rival) && now < (rival.OpenSince ?? now) + PreemptionTime;

        // Within a namespace one round takes both, in order.
        if (!isEvicting && (hasFailed || other.Namespace == lot.Namespace)) return false;
        if (slot.Rules is { } rules && rival.Rules is { } its && rules.Reads(its)
            && (other.Priority == lot.Priority || rules.AntiAffinity.Length + its.AntiAffinity.Length == 0)) return IsOlder(rival, slot);
        return other.Priority > lot.Priority || other.Priority == lot.Priority && evicts && IsOlder(rival, slot);
    }

    bool CanEvict(Lot lot, Slot slot) => slots.LeastPriority < lot.Priority && slot.Gang is null && slots.MayPreempt(slot);

    bool IsOlder(Slot one, Slot than) =>
        slots.Objects.Find(one.Id.Workload)?.CreatedAt.Value < slots.Objects.Find(than.Id.Workload)?.CreatedAt.Value;
}
