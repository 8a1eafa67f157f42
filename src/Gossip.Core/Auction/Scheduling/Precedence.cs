using Gossip.Core.Primitives;
using Gossip.Core.Scheduling.Filters;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Each namespace has its own auctioneer, and the quickest would get freed capacity. So a node keeps it for a moment for the pods of other
/// namespaces that come first: those of a higher priority that found no room, and of two gangs the older.
/// It also keeps the capacity of a pod that it stopped for a move, so that the pod can return if its new place was taken meanwhile.
/// </summary>
sealed class Precedence(SlotTable slots, OpenPods open, OwnRoom room, OwnNode node)
{
    /// <summary>Lets their auctioneer hear of the capacity. A pod that fits here but is not placed delays others no longer.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);

    /// <summary>Covers the time in which a node does not bid for a pod that it evicted, and several rounds after it.</summary>
    static readonly TimeSpan MaxWaitForMove = TimeSpan.FromSeconds(15);

    /// <summary>Since when this node's capacity is kept for each lot, and <see cref="OwnRoom.Frees"/> then.</summary>
    readonly Dictionary<Lot, (long Frees, Instant Since)> kept = [];

    (Lot Lot, Slot Sample, int Priority)[] rivals = [];
    (string Namespace, ulong Version) cachedFor;

    public bool MustWait(Slot slot, Instant now)
    {
        if (cachedFor != (slot.Workload.Namespace, slots.Version)) Refresh(slot.Workload.Namespace);
        var own = slots.PriorityOf(slot);
        var mustWait = false;
        foreach (var (lot, rival, priority) in rivals)
        {
            var comesFirst = priority > own || priority == own && slot.Gang is not null && rival.Gang is not null && IsOlder(rival, slot);
            if (!comesFirst || rival.HasHomeOtherThan(node.Id) || !Filtering.Passes(rival.Template, node.Facts(rival))) continue;
            if (!kept.TryGetValue(lot, out var last) || last.Frees != room.Frees) kept[lot] = (room.Frees, now);
            mustWait |= now - kept[lot].Since < MaxWait;
        }
        return mustWait;
    }

    public bool MustWaitForMove(Slot slot, Instant now)
    {
        var mustWait = false;
        foreach (var (run, since) in room.Moving)
        {
            if (room.Has(run)) continue; // it still holds its capacity itself
            if (slots.Find(run.Pod) is not { } moved || moved.GreatestEpoch > run.Epoch || !slots.IsOpen(moved, now)
                || now - since >= MaxWaitForMove)
            {
                room.Moving.Remove(run);
                continue;
            }
            if (moved == slot) return false;
            room.Moving[run] = since ?? now;
            mustWait |= slots.PriorityOf(moved) >= slots.PriorityOf(slot) && moved.MayGoTo(node.Id)
                && Filtering.Passes(moved.Template, node.Facts(moved));
        }
        return mustWait;
    }

    void Refresh(string @namespace)
    {
        cachedFor = (@namespace, slots.Version);
        rivals = [.. RivalsOf(@namespace)];
        foreach (var lot in kept.Keys)
            if (lot.Pods.Count == 0) kept.Remove(lot); // an empty lot never gets pods again
    }

    IEnumerable<(Lot, Slot, int)> RivalsOf(string @namespace) =>
        from others in open.Groups
        where others.Key.Namespace != @namespace
        from lot in others.Value
        let sample = open.SampleOf(lot)
        where sample is not null && (sample.Gang is not null || sample.LastRound?.Winner == NodeId.None)
        select (lot, sample, slots.PriorityOf(sample));

    bool IsOlder(Slot one, Slot than) =>
        slots.Objects.Find(one.Id.Workload)?.CreatedAt.Value < slots.Objects.Find(than.Id.Workload)?.CreatedAt.Value;
}
