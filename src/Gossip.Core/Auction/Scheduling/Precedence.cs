using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Each namespace has its own auctioneer, and the quickest would get freed capacity. So a node keeps it for a moment for the pods of other
/// namespaces that come first: those of a higher priority that found no room, and of two gangs the older.
/// </summary>
sealed class Precedence(SlotTable slots, OpenPods open, OwnRoom room, OwnNode node)
{
    /// <summary>Lets their auctioneer hear of the capacity. A pod that fits here but is not placed delays others no longer.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    (Lot Lot, Slot Sample, int Priority)[] rivals = [];
    (string Namespace, ulong Version) cachedFor;

    public bool MustWait(Slot slot, Instant now)
    {
        if (cachedFor != (slot.Workload.Namespace, slots.Version)) rivals = [.. RivalsOf(slot.Workload.Namespace)];
        cachedFor = (slot.Workload.Namespace, slots.Version);
        var own = slots.PriorityOf(slot);
        var mustWait = false;
        foreach (var (lot, rival, priority) in rivals)
        {
            var comesFirst = priority > own || priority == own && slot.Gang is not null && rival.Gang is not null && IsOlder(rival, slot);
            if (!comesFirst || rival.HasHomeOtherThan(node.Id) || !Filtering.Passes(rival.Template, node.Facts(rival))) continue;
            if (lot.Kept?.Frees != room.Frees) lot.Kept = (room.Frees, now);
            mustWait |= now - lot.Kept.Value.Since < MaxWait;
        }
        return mustWait;
    }

    IEnumerable<(Lot, Slot, int)> RivalsOf(string @namespace) =>
        from lot in open.Lots
        where lot.Namespace != @namespace
        let sample = open.SampleOf(lot)
        where sample is not null && (sample.Gang is not null || sample.LastRound?.Winner == NodeId.None)
        select (lot, sample, slots.PriorityOf(sample));

    bool IsOlder(Slot one, Slot than) =>
        slots.Objects.Find(one.Id.Workload)?.CreatedAt.Value < slots.Objects.Find(than.Id.Workload)?.CreatedAt.Value;
}
