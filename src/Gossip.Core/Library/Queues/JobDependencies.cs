using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Unblocks the items that wait for other jobs. The owner watches each such parent as a user would, so it may be in any queue and knows
/// nothing of its children. A parent that is a dead letter keeps them waiting, because it can be retried.
/// </summary>
sealed class JobDependencies(QueueHost host, QueueStore store, OwnerCalls calls, Func<long> retention)
{
    /// <summary>Children may be on disk, so many of them are read over several flushes.</summary>
    const int MaxItemsPerFlush = 1024, MinItemsPerFlush = 16;

    readonly Dictionary<JobRef, (CallQueue Watch, HashSet<Dot> Children)> parents = [];

    /// <summary>For each child, the parents that have ended and how; null if that is not known.</summary>
    readonly Dictionary<Dot, Dictionary<JobRef, ItemState?>> ended = [];
    readonly Queue<Dot> toUpdate = [];

    /// <summary>The children that were here at the first flush.</summary>
    Queue<Dot>? unread;

    public void Flush(Turn turn)
    {
        unread ??= new Queue<Dot>(store.Awaiting.Keys);
        for (var done = 0; toUpdate.Count + unread.Count > 0; done++)
        {
            if (done == MaxItemsPerFlush || (done >= MinItemsPerFlush && host.IsShortOfMemory))
            {
                host.FlushAt(turn.Monotonic + TimeSpan.FromMilliseconds(10), turn);
                return;
            }
            if (toUpdate.TryDequeue(out var child)) Update(child, turn.Wall);
            else if (store.Peek(unread.Dequeue()) is { } item) OnChanged(item);
        }
    }

    public void OnChanged(QueueItem item)
    {
        if (unread is null || item.Details.After.Length == 0 || !store.Index.Owned.Has(item.Slot)) return;
        foreach (var job in item.Details.After)
        {
            var isWatched = parents.TryGetValue(job, out var parent);
            if (!item.IsFinal)
            {
                if (isWatched) parent.Children.Add(item.Key);
                else Watch(job, [item.Key]);
            }
            else if (isWatched && parent.Children.Remove(item.Key) && parent.Children.Count == 0)
            {
                calls.Abandon(parent.Watch);
                parents.Remove(job);
            }
        }
    }

    void Watch(JobRef job, HashSet<Dot> children)
    {
        var watch = job.Call(job.AcceptsAnyEnd ? QueueOperation.Watch : QueueOperation.WatchFinal);
        parents[job] = (calls.Start(watch, (reply, _) => OnEnded(job, ((QueueReply)reply).Result)), children);
    }

    void OnEnded(JobRef job, in QueueResult result)
    {
        parents.Remove(job, out var parent);
        if (result.Status == QueueStatus.Lost && host.Auction.MissesHosts)
        {
            Watch(job, parent.Children); // A missing host may return with it.
            return;
        }
        foreach (var child in parent.Children)
        {
            if (!ended.TryGetValue(child, out var outcomes))
            {
                ended[child] = outcomes = [];
                toUpdate.Enqueue(child);
            }
            outcomes[job] = job.AcceptsAnyEnd ? ItemState.Succeeded : result.Items is [var item] ? item.State : null;
        }
    }

    void Update(Dot key, WallTime now)
    {
        ended.Remove(key, out var outcomes);
        if (store.Find(key, now) is not { Item: { IsFinal: false } child } entry) return;
        var hasEnded = child.Details.After.ToLookup(outcomes!.ContainsKey);
        if (!hasEnded.Contains(true)) return;
        child = child with { Details = child.Details with { After = [.. hasEnded[false]] } };
        var worst = hasEnded[true].MaxBy(job => outcomes[job] switch { ItemState.Succeeded => 0, null => 1, _ => 2 });
        store.Merge(
            outcomes[worst] switch
            {
                ItemState.Succeeded => child.To(child.State, now, Math.Max(0, entry.Due - now.UnixMilliseconds)),
                null => child.To(ItemState.Dead, now) with
                {
                    Error = $"it waited for {ShownText.Of(worst.ToString())}, which is lost or finished too long ago to tell how. "
                    + "Retry this job to run it anyway",
                },
                ItemState.Deleted => child.Finish(ItemState.Cancelled, now, retention()) with
                {
                    Error = $"it waited for {worst}, which was a dead letter, and is deleted",
                },
                _ => child.Finish(ItemState.Cancelled, now, retention()) with { Error = $"it waited for {worst}, which was cancelled" },
            },
            now);
    }
}
