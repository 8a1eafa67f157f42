using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Finds the items that may start while the <see cref="StartGate"/> holds back the first in line. It changes none of those that it passes,
/// because a new version would compete with the other side's when the partition heals.
/// </summary>
sealed class ReadyBypass(QueueHost host, QueueStore store, ReadyItems ready, StartGate gate)
{
    /// <summary>So that a backlog on disk holds up the event loop for some milliseconds only.</summary>
    const int MaxReadsPerFlush = 256;

    readonly PriorityQueue<Dot, (int, long, Dot)> found = new();

    /// <summary>What the search is for; null while there is none.</summary>
    StartGate.Permits? permits;

    /// <summary>How far the search has come through the ready items; null at their end.</summary>
    Dot? cursor;

    Instant searchAt;

    public void OnChanged(QueueItem item)
    {
        if (permits == gate.Now) Consider(item);
    }

    /// <summary>Called for each flush, before <see cref="Next"/>.</summary>
    public void ForgetIfStale()
    {
        if (permits is null || (permits == gate.Now && store.KeysIn(ItemStage.Ready).Count > 0)) return;
        permits = null;
        found.Clear();
    }

    public QueueItem? Next(long retention, Turn turn)
    {
        if (gate.AllowsNothing) return null;
        if (permits is null)
        {
            permits = gate.Now;
            cursor = Dot.None;
        }
        Search(turn);
        while (found.TryPeek(out var key, out _))
        {
            var item = store.Find(key, turn.Wall)?.Item;
            if (item is not null && IsCandidate(item) && ready.IsInOrder(item, retention, turn.Wall)) return item;
            // The check may have made a new version, which is then in the line twice.
            if (found.Peek() == key) found.Dequeue();
        }
        return null;
    }

    void Search(Turn turn)
    {
        if (cursor is not { } after || found.Count >= MaxReadsPerFlush) return;
        if (turn.Monotonic >= searchAt)
        {
            searchAt = turn.Monotonic + TimeSpan.FromMilliseconds(1);
            Dot[] keys = [.. store.KeysIn(ItemStage.Ready).After(after).Take(MaxReadsPerFlush)];
            cursor = keys.Length == MaxReadsPerFlush ? keys[^1] : null;
            foreach (var key in keys)
                if (store.Peek(key) is { } item) Consider(item);
        }
        if (cursor is not null) host.FlushAt(searchAt, turn);
    }

    void Consider(QueueItem item)
    {
        if (IsCandidate(item)) found.Enqueue(item.Key, (-item.Details.Priority, item.Since.UnixMilliseconds, item.Key));
    }

    bool IsCandidate(QueueItem item) => item.Stage == ItemStage.Ready && store.Index.Owned.Has(item.Slot) && gate.MayStart(item);
}
