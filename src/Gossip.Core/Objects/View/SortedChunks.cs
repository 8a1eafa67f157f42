using System.Collections;
using System.Runtime.InteropServices;

namespace Gossip.Core.View;

/// <summary>
/// An immutable sorted list, cut into chunks. An edit copies only the chunks that it touches, and two lists are compared by skipping the
/// chunks that they share. So a view, and the difference between two views, costs what changed and not what there is.
/// </summary>
sealed class SortedChunks<T> : IReadOnlyCollection<T>
    where T : class
{
    /// <summary>An edit among 100,000 items copies 1 kB of items and about 10 kB of references to chunks.</summary>
    const int MaxChunk = 128;

    readonly T[][] chunks; // none is empty
    readonly Comparison<T> order;

    /// <param name="order">Items that it calls equal replace each other.</param>
    public SortedChunks(Comparison<T> order) : this([], 0, order) { }

    SortedChunks(T[][] chunks, int count, Comparison<T> order) => (this.chunks, Count, this.order) = (chunks, count, order);

    public int Count { get; }

    /// <summary>The first item of <see cref="Range"/>.</summary>
    public T? Find<TKey>(TKey key, Func<T, TKey, int> compare) => First(key, compare) is { } item && compare(item, key) == 0 ? item : null;

    /// <summary>The first item that is not before a key.</summary>
    public T? First<TKey>(TKey key, Func<T, TKey, int> compare) =>
        Seek(key, compare) is var (chunk, at) && chunk < chunks.Length ? chunks[chunk][at] : null;

    /// <param name="compare">Negative for items before the range, zero in it, positive after it.</param>
    public IEnumerable<T> Range<TKey>(TKey key, Func<T, TKey, int> compare)
    {
        for (var (chunk, at) = Seek(key, compare); chunk < chunks.Length; (chunk, at) = (chunk + 1, 0))
            for (; at < chunks[chunk].Length; at++)
            {
                if (compare(chunks[chunk][at], key) != 0) yield break;
                yield return chunks[chunk][at];
            }
    }

    /// <summary>Whether an item of a <see cref="Range"/> passes a test. Allocates nothing.</summary>
    public bool AnyIn<TKey>(TKey key, Func<T, TKey, int> compare, Func<T, TKey, bool> test)
        where TKey : allows ref struct
    {
        for (var (chunk, at) = Seek(key, compare); chunk < chunks.Length; (chunk, at) = (chunk + 1, 0))
            foreach (var item in chunks[chunk].AsSpan(at))
            {
                if (compare(item, key) != 0) return false;
                if (test(item, key)) return true;
            }
        return false;
    }

    /// <summary>The length of a <see cref="Range"/>, without reading its items.</summary>
    public int CountIn<TKey>(TKey key, Func<T, TKey, int> compare)
    {
        var first = Seek(key, compare);
        var end = Seek(key, (item, same) => compare(item, same) > 0 ? 1 : -1);
        var count = end.At - first.At;
        for (var chunk = first.Chunk; chunk < end.Chunk; chunk++) count += chunks[chunk].Length;
        return count;
    }

    /// <summary>Removes some items, if they are there, and then adds or replaces others. Returns itself if there are none.</summary>
    public SortedChunks<T> With(IEnumerable<T> removed, IEnumerable<T> added)
    {
        // The sort is stable, so of several edits of one item the last one counts.
        (T Item, bool Stays)[] edits = [.. removed.Select(item => (Item: item, false)).Concat(added.Select(item => (Item: item, true)))
            .OrderBy(edit => edit.Item, Comparer<T>.Create(order))];
        if (edits.Length == 0) return this;
        var (result, merged, next, count) = (new List<T[]>(chunks.Length + 1), new List<T>(), 0, Count);
        for (var edit = 0; edit < edits.Length;)
        {
            var touched = Math.Min(Seek(edits[edit].Item, Compare).Chunk, chunks.Length - 1);
            if (touched > next) result.AddRange(chunks.AsSpan(next..touched));
            var items = touched < 0 ? [] : chunks[touched];
            next = touched + 1;
            var at = 0;
            for (; edit < edits.Length && (next == chunks.Length || order(edits[edit].Item, items[^1]) <= 0); edit++)
            {
                var (item, stays) = edits[edit];
                if (edit + 1 < edits.Length && order(item, edits[edit + 1].Item) == 0) continue;
                while (at < items.Length && order(items[at], item) < 0) merged.Add(items[at++]);
                if (at < items.Length && order(items[at], item) == 0) at++;
                if (stays) merged.Add(item);
            }
            merged.AddRange(items.AsSpan(at));
            count += merged.Count - items.Length;
            Append(result, merged);
        }
        result.AddRange(chunks.AsSpan(next));
        return new SortedChunks<T>([.. result], count, order);
    }

    /// <summary>The items that were added, removed or replaced by another instance since an earlier list, in order.</summary>
    public IEnumerable<(T? Before, T? After)> Since(SortedChunks<T> earlier)
    {
        if (ReferenceEquals(earlier, this)) yield break;
        var (old, oldChunk, oldAt, chunk, at) = (earlier.chunks, 0, 0, 0, 0);
        while (oldChunk < old.Length || chunk < chunks.Length)
        {
            var before = oldChunk < old.Length ? old[oldChunk] : null;
            var after = chunk < chunks.Length ? chunks[chunk] : null;
            if (before == after && oldAt == at)
            {
                (oldChunk, oldAt, chunk, at) = (oldChunk + 1, 0, chunk + 1, 0);
                continue;
            }
            var (one, other) = (before?[oldAt], after?[at]);
            var side = one is null ? 1 : other is null ? -1 : ReferenceEquals(one, other) ? 0 : order(one, other);
            if (!ReferenceEquals(one, other)) yield return (side <= 0 ? one : null, side >= 0 ? other : null);
            if (side <= 0 && ++oldAt == before!.Length) (oldChunk, oldAt) = (oldChunk + 1, 0);
            if (side >= 0 && ++at == after!.Length) (chunk, at) = (chunk + 1, 0);
        }
    }

    /// <summary>The earlier and the later state of each item of <see cref="Since"/>.</summary>
    public IEnumerable<T> ChangedSince(SortedChunks<T> earlier)
    {
        foreach (var (before, after) in Since(earlier))
        {
            if (before is not null) yield return before;
            if (after is not null) yield return after;
        }
    }

    public IEnumerator<T> GetEnumerator()
    {
        foreach (var chunk in chunks)
            foreach (var item in chunk) yield return item;
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    int Compare(T one, T other) => order(one, other);

    /// <summary>Moves the items into chunks of about equal size. A few join the chunk before them.</summary>
    static void Append(List<T[]> result, List<T> items)
    {
        if (result.Count > 0 && items.Count > 0 && result[^1].Length + items.Count <= MaxChunk / 2)
        {
            items.InsertRange(0, result[^1]);
            result.RemoveAt(result.Count - 1);
        }
        var rest = CollectionsMarshal.AsSpan(items);
        for (var parts = (rest.Length + MaxChunk - 1) / MaxChunk; parts > 0; parts--)
        {
            result.Add([.. rest[..(rest.Length / parts)]]);
            rest = rest[result[^1].Length..];
        }
        items.Clear();
    }

    (int Chunk, int At) Seek<TKey>(TKey key, Func<T, TKey, int> compare)
        where TKey : allows ref struct
    {
        var (chunk, end) = (0, chunks.Length);
        while (chunk < end)
        {
            var middle = (chunk + end) / 2;
            if (compare(chunks[middle][^1], key) < 0) chunk = middle + 1;
            else end = middle;
        }
        if (chunk == chunks.Length) return (chunk, 0);
        var (items, at) = (chunks[chunk], 0);
        for (end = items.Length; at < end;)
        {
            var middle = (at + end) / 2;
            if (compare(items[middle], key) < 0) at = middle + 1;
            else end = middle;
        }
        return (chunk, at);
    }
}
