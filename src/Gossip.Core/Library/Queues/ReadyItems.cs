using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Decides which of an owner's items starts next: one that is due and first of its key, by priority and then by age.</summary>
sealed class ReadyItems(QueueHost host, QueueStore store)
{
    /// <summary>So that a million items that come due together do not hold up the event loop.</summary>
    const int MaxChangesPerFlush = 2048;

    /// <summary>While memory is short, only this many are made ready ahead of the handlers.</summary>
    const int MinReady = 64;

    /// <summary>Runs of items that have ended, such as cancelled ones. Each keeps its key until its handler has returned.</summary>
    readonly Dictionary<(Dot Key, NodeId Worker), ulong> stopping = [];

    public int Stopping => stopping.Count;

    public void OnStopping(QueueItem item, NodeId worker) => stopping[(item.Key, worker)] = item.Details.KeyHash;

    public void OnStopped(Dot key, NodeId worker)
    {
        if (stopping.Remove((key, worker), out var keyHash) && keyHash != 0) store.Order.Changed.Enqueue(keyHash);
    }

    public void OnStoppedAllBut(HashSet<Dot> held, NodeId worker)
    {
        foreach (var run in stopping.Keys.Where(run => run.Worker == worker && !held.Contains(run.Key))) OnStopped(run.Key, worker);
    }

    /// <summary>Makes the items ready whose key is free or whose delay is over.</summary>
    public void Advance(Turn turn)
    {
        var now = turn.Wall;
        while (store.Order.Changed.TryDequeue(out var keyHash))
            if (NextOf(keyHash) is { } next && store.KeysIn(ItemStage.Blocked).Contains(next) && !store.Awaiting.Contains(next)
                && store.Find(next, now) is { } held)
                SetHeld(held.Item, false, now);

        // Until a peer has confirmed the time, only items without a delay may start.
        if (turn.Now.IsWallUncertain) return;
        for (var left = MaxChangesPerFlush; store.NextDue(turn) is { } due; left--)
        {
            if (left == 0 || (host.IsShortOfMemory && store.Index.Ready.Count >= MinReady))
            {
                host.FlushAt(turn.Monotonic + TimeSpan.FromMilliseconds(10), turn);
                return;
            }
            store.Merge(due.Item.To(ItemState.Waiting, new WallTime(due.Due)), now);
        }
    }

    /// <param name="retention">Of an item that turns out to be a duplicate.</param>
    public QueueItem? First(long retention, WallTime now)
    {
        while (store.First(BacklogKind.Ready, now) is { Item: var item })
        {
            if (item.Details.IsProvisional)
            {
                store.Merge(ProvisionalItems.CheckId(item, store, retention, now), now);
                continue;
            }
            if (IsNextOfItsKey(item)) return item;
            // A retried dead letter, or an item from the other side of a partition, has come before it.
            SetHeld(item, true, now);
        }
        return null;
    }

    public bool IsNextOfItsKey(QueueItem item) => item.Details.KeyHash == 0 || NextOf(item.Details.KeyHash) == item.Key;

    Dot? NextOf(ulong keyHash) => stopping.Count > 0 && stopping.ContainsValue(keyHash) ? null : store.Order.Next(keyHash);

    void SetHeld(QueueItem item, bool isHeld, WallTime now) =>
        store.Merge(item with { Version = item.Version + 1, Details = item.Details with { IsHeld = isHeld } }, now);
}
