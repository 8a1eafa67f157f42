using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>
/// Checks the ids of the items that a host accepted before it had rejoined. That happens as soon as the owner is current, because an id is
/// forgotten after a while. Those that are on disk then are checked before their start.
/// </summary>
sealed class ProvisionalItems(QueueStore store)
{
    readonly Queue<Dot> keys = new(store.Index.Unfinished.Select(entry => entry.Item).Where(NeedsCheck).Select(item => item.Key));

    public void OnChanged(QueueItem item)
    {
        if (NeedsCheck(item)) keys.Enqueue(item.Key);
    }

    public void Flush(long retention, WallTime now)
    {
        while (keys.TryDequeue(out var key))
            if (store.Index.Find(key)?.Item is { } item && NeedsCheck(item) && store.Index.Owned.Has(item.Slot))
                store.Merge(CheckId(item, store, retention, now), now);
    }

    /// <summary>
    /// The next version of a provisional item. A duplicate does not run, but ends as the item that had its id first. One that is unique
    /// only while active runs after that item.
    /// </summary>
    public static QueueItem CheckId(QueueItem item, QueueStore store, long retention, WallTime now)
    {
        var original = store.FindOwned(item.Id, now).Select(twin => twin.Item)
            .FirstOrDefault(twin => !twin.Details.IsProvisional && UniqueIds.Suppresses(twin, item.Details));
        return original switch
        {
            null => item with { Version = item.Version + 1, Details = item.Details with { IsProvisional = false } },
            { State: ItemState.Succeeded } => item.Finish(ItemState.Succeeded, now, retention, original.Body),
            { State: ItemState.Dead } => item.To(ItemState.Dead, now) with { Failures = original.Failures, Error = original.Error },
            _ => item with
            {
                Version = item.Version + 1,
                Details = item.Details with
                {
                    After = [new JobRef(store.Rows.Queue, original.Id, original.Key, original.Slot) { AcceptsAnyEnd = true }],
                    Sequence = Math.Max(item.Details.Sequence, original.Details.Sequence + 1), // Or they would wait for each other.
                },
            },
        };
    }

    static bool NeedsCheck(QueueItem item) => item is { Details.IsProvisional: true, State: ItemState.Waiting, IsAwaiting: false };
}
