using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>
/// Walks through the items that a link must bring to a new home. Unfinished ones go first, because time may run out. Each link has its
/// own random order, and the homes pass items on to each other, so the links of two stopping hosts share the work.
/// </summary>
sealed class FirstCopy
{
    /// <summary>The keys go in about this many runs, so that an inventory of a partial copy stays small.</summary>
    const int MaxRuns = 256, MinRunLength = 16;

    readonly QueueStore store;
    readonly Queue<KeyRange> runs;
    readonly Queue<QueueEntry> finished;
    ulong offset;

    public FirstCopy(QueueStore store, QueueSlots slots, KeySet backlog, ulong seed)
    {
        this.store = store;
        var length = (ulong)Math.Max(MinRunLength, backlog.Count / MaxRuns);
        runs = new(backlog.Ranges(length).OrderBy(run => StableHash.Mix(seed, run.First.Seq)));
        finished = new(store.Index.Finished.Where(entry => slots.Has(entry.Slot)));
    }

    public bool IsDone => runs.Count + finished.Count == 0;

    /// <summary>The present version of the next item; null if it is gone.</summary>
    public QueueItem? Peek() =>
        runs.TryPeek(out var run) ? store.Peek(run.First with { Seq = run.First.Seq + offset }) : finished.Peek().Item;

    public void Add(Dot key) => runs.Enqueue(new KeyRange(key, key.Seq));

    public void Advance()
    {
        if (!runs.TryPeek(out var run)) finished.Dequeue();
        else if (run.First.Seq + offset < run.Last) offset++;
        else (_, offset) = (runs.Dequeue(), 0);
    }
}
