using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Unblocks the items that wait for other jobs. The owner watches each such parent as a user would, so it may be in any queue and knows
/// nothing of its children. A parent that is a dead letter keeps them waiting, because it can be retried.
/// </summary>
sealed class JobDependencies(QueueHost host, QueueStore store, OwnerCalls calls, Func<long> retention)
{
    readonly Dictionary<JobRef, (CallQueue Watch, HashSet<Dot> Children)> parents = [];

    public void Resume()
    {
        foreach (var key in store.Awaiting.Keys.ToArray())
            if (store.Peek(key) is { } item) OnChanged(item);
    }

    public void OnChanged(QueueItem item)
    {
        if (item.Details.After.Length == 0 || !store.Index.Owned.Has(item.Slot)) return;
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

    void Watch(JobRef job, HashSet<Dot> children) => parents[job] =
        (calls.Start(job.Call(QueueOperation.WatchFinal), (reply, turn) => OnEnded(job, ((QueueReply)reply).Result, turn)), children);

    void OnEnded(JobRef job, in QueueResult result, Turn turn)
    {
        parents.Remove(job, out var parent);
        if (result.Status == QueueStatus.Lost && host.Auction.MissesHosts)
        {
            Watch(job, parent.Children); // A missing host may return with it.
            return;
        }
        var now = turn.Wall;
        foreach (var key in parent.Children)
        {
            if (store.Find(key, now) is not { Item: { IsFinal: false } child } entry || !child.Details.After.Contains(job)) continue;
            child = child with { Details = child.Details with { After = Array.FindAll(child.Details.After, other => other != job) } };
            store.Merge(
                result.Items switch
                {
                    [{ State: ItemState.Succeeded }] => child.To(child.State, now, Math.Max(0, entry.Due - now.UnixMilliseconds)),
                    [_] => child.Finish(ItemState.Cancelled, now, retention()) with { Error = $"it waited for {job}, which was cancelled" },
                    _ => child.To(ItemState.Dead, now) with
                    {
                        Error = $"it waited for {job}, which is lost or finished too long ago to tell how. Retry this job to run it anyway",
                    },
                },
                now);
        }
    }
}
