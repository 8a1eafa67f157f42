using Gossip.Core.Primitives;

namespace Gossip.Core.Tables;

/// <summary>Finds slots by name. Most nodes never ask, so the index is kept only from the first question on.</summary>
sealed class SlotNames(KeyedSet<PodId, Slot> slots)
{
    KeyedSet<PodName, Slot>? index;

    /// <summary>Of two pods with one name, the wanted one.</summary>
    public Slot? Find(string @namespace, string name) => (index ??= Build()).Find(PodName.Of(@namespace, name));

    public void Put(Slot slot) => index?.Put(slot);

    public void Remove(Slot slot) => index?.Remove(slot);

    /// <inheritdoc cref="PodFacts.Renamed"/>
    public void Rename(Slot slot, uint renamed)
    {
        Remove(slot);
        slot.Renamed = renamed;
        Put(slot);
    }

    public void TrimExcess() => index?.TrimExcess();

    KeyedSet<PodName, Slot> Build()
    {
        var all = new KeyedSet<PodName, Slot>(PodName.Of);
        foreach (var slot in slots)
            if (slot.IsDesired || all.Find(PodName.Of(slot)) is null) all.Put(slot);
        return all;
    }
}
