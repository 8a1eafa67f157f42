using Gossip.Core.Primitives;

namespace Gossip.Core.Tables;

/// <summary>
/// Desired and unfinished slots that no live node holds: open, or standing on a node that is dead for less than the grace. Only these can
/// change by the mere passing of time, so a tick looks at no others.
/// </summary>
sealed class WatchedSlots
{
    readonly HashSet<Slot> slots = [];

    public IEnumerable<Slot> All => slots;

    public IEnumerable<Slot> InOrder => slots.OrderBy(slot => slot.Id);

    public void Set(Slot slot, bool isWatched)
    {
        if (isWatched && !slot.IsWatched) slots.Add(slot);
        if (slot.IsWatched && !isWatched) slots.Remove(slot);
        slot.IsWatched = isWatched;
    }

    /// <inheritdoc cref="Buffers.Shrink{T}(HashSet{T})"/>
    public void Shrink() => slots.Shrink();
}
