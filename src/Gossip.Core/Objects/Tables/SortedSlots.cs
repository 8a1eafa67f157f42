using System.Collections;

namespace Gossip.Core.Tables;

/// <summary>The slots of a workload in order of id. They are in short lists, where a tree would need an object for each.</summary>
sealed class SortedSlots : IReadOnlyCollection<Slot>
{
    const int MaxInChunk = 256;

    static readonly Comparer<Slot> ById = Comparer<Slot>.Create(static (one, other) => one.Id.CompareTo(other.Id));

    /// <summary>None is empty. Null until there is a slot, because most objects never have one.</summary>
    List<List<Slot>>? chunks;

    public int Count { get; private set; }
    public Slot? Min => Count == 0 ? null : chunks![0][0];
    public Slot? Max => Count == 0 ? null : chunks![^1][^1];

    /// <summary>It replaces the slot that had its id.</summary>
    public void Put(Slot slot)
    {
        chunks ??= [];
        if (Max is not { } last || ById.Compare(last, slot) < 0)
        {
            if (chunks is [.., { Count: < MaxInChunk } open]) open.Add(slot);
            else chunks.Add([slot]);
            Count++;
            return;
        }
        var index = ChunkOf(slot);
        var chunk = chunks[index];
        var at = chunk.BinarySearch(slot, ById);
        if (at >= 0)
        {
            chunk[at] = slot;
            return;
        }
        chunk.Insert(~at, slot);
        Count++;
        if (chunk.Count <= MaxInChunk) return;
        chunks[index] = chunk[..(MaxInChunk / 2)];
        chunks.Insert(index + 1, chunk[(MaxInChunk / 2)..]);
    }

    public void Remove(Slot slot)
    {
        if (Count == 0) return;
        var index = ChunkOf(slot);
        var chunk = chunks![index];
        var at = chunk.BinarySearch(slot, ById);
        if (at < 0) return;
        chunk.RemoveAt(at);
        Count--;
        if (chunk.Count == 0) chunks.RemoveAt(index);
    }

    public IEnumerator<Slot> GetEnumerator()
    {
        if (chunks is null) yield break;
        foreach (var chunk in chunks)
            foreach (var slot in chunk)
                yield return slot;
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>The first chunk that does not end before the slot, or else the last.</summary>
    int ChunkOf(Slot slot)
    {
        var low = 0;
        for (var high = chunks!.Count - 1; low < high;)
        {
            var middle = (low + high) / 2;
            if (ById.Compare(chunks[middle][^1], slot) < 0) low = middle + 1;
            else high = middle;
        }
        return low;
    }
}
