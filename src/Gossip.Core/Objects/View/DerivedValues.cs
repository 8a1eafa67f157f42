namespace Gossip.Core.View;

/// <summary>
/// The derived values of one version of a list. Each is computed when it is first read, from the newest version that has it and the
/// difference between the two. That works in both directions, so readers may skip versions or hold old ones. Thread-safe.
/// </summary>
sealed class DerivedValues<T>
    where T : class
{
    /// <summary>Keeps the values of a short list through a few changes.</summary>
    const int SpareEdits = 64;

    readonly SortedChunks<T> items;
    readonly long edits;
    readonly List<Computed> newest; // shared by all versions, and the lock for both lists
    readonly List<Computed> own = [];

    sealed record Computed(object Definition, object Value, SortedChunks<T> Items, long Edits);

    public DerivedValues(SortedChunks<T> items) : this(items, 0, []) { }

    DerivedValues(SortedChunks<T> items, long edits, List<Computed> newest)
    {
        this.items = items;
        this.edits = edits;
        this.newest = newest;
    }

    /// <summary>Forgets a value once computing it anew is cheaper than catching up, so that it does not keep old items alive.</summary>
    public DerivedValues<T> Next(SortedChunks<T> next, int changes)
    {
        // All nodes of a process start from one empty list.
        if (items.Count == 0) return new(next);
        var total = edits + changes;
        lock (newest) newest.RemoveAll(known => total - known.Edits > next.Count + SpareEdits);
        return new(next, total, newest);
    }

    public TValue Get<TValue>(Derived<T, TValue> definition)
        where TValue : class
    {
        if (items.Count == 0) return definition.Empty;
        Computed? start;
        lock (newest) start = Find(own, definition) ?? Find(newest, definition);
        if (start?.Items == items) return (TValue)start.Value;

        // Outside the lock, which the event loop takes too.
        List<T> removed = [], added = start is null ? [.. items] : [];
        foreach (var (before, after) in items.Since(start?.Items ?? items))
        {
            if (before is not null) removed.Add(before);
            if (after is not null) added.Add(after);
        }
        return (TValue)Keep(definition, definition.Update((TValue?)start?.Value ?? definition.Empty, removed, added));
    }

    object Keep(object definition, object value)
    {
        lock (newest)
        {
            if (Find(own, definition) is { } first) return first.Value;
            own.Add(new Computed(definition, value, items, edits));
            newest.RemoveAll(known => known.Definition == definition && known.Edits <= edits);
            if (Find(newest, definition) is null) newest.Add(own[^1]);
            return value;
        }
    }

    static Computed? Find(List<Computed> values, object definition)
    {
        foreach (var known in values)
            if (known.Definition == definition) return known;
        return null;
    }
}
