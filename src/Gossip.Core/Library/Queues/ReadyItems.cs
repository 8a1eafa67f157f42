using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <param name="Boot">Of the worker's process.</param>
readonly record struct StoppingRun(Dot Key, ulong KeyHash, ulong Boot);

/// <summary>Decides which of an owner's items starts next: one that is due and first of its key, by priority and then by age.</summary>
sealed class ReadyItems(QueueHost host, QueueStore store)
{
    /// <summary>So that a million items that come due together do not hold up the event loop.</summary>
    const int MaxChangesPerFlush = 2048;

    /// <summary>While memory is short, only this many are made ready ahead of the handlers.</summary>
    const int MinReady = 64;

    /// <summary>Runs that their items do not show, such as cancelled ones. Each keeps its key until its handler has returned.</summary>
    readonly Dictionary<(Dot Key, NodeId Worker), StoppingRun> stopping = [];

    public int Stopping => stopping.Count;

    public NodeId[] StoppingWorkers => [.. stopping.Keys.Select(run => run.Worker).Distinct()];

    /// <param name="boot">Of the worker's process.</param>
    public void OnStopping(QueueItem item, NodeId worker, ulong boot) =>
        stopping[(item.Key, worker)] = new StoppingRun(item.Key, item.Details.KeyHash, boot);

    public bool IsStopping(Dot key) => stopping.Count > 0 && stopping.Values.Any(run => run.Key == key);

    public void OnStopped(Dot key, NodeId worker)
    {
        if (stopping.Remove((key, worker), out var run) && run.KeyHash != 0) store.Order.Changed.Enqueue(run.KeyHash);
    }

    public void OnStopped(NodeId worker, Func<StoppingRun, bool> hasStopped)
    {
        foreach (var (_, run) in stopping.Where(one => one.Key.Worker == worker && hasStopped(one.Value))) OnStopped(run.Key, worker);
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
            if (IsInOrder(item, retention, now)) return item;
        return null;
    }

    /// <summary>Whether a ready item is neither a duplicate nor behind another with its key. If false, it has a new version.</summary>
    public bool IsInOrder(QueueItem item, long retention, WallTime now)
    {
        if (item.Details.IsProvisional) store.Merge(ProvisionalItems.CheckId(item, store, retention, now), now);
        // A retried dead letter, or an item from the other side of a partition, has come before it.
        else if (!IsNextOfItsKey(item)) SetHeld(item, true, now);
        else if (IsStopping(item.Key)) store.Merge(item.To(ItemState.Waiting, now, (long)QueueHost.Heartbeat.TotalMilliseconds), now);
        else return true;
        return false;
    }

    public bool IsNextOfItsKey(QueueItem item) => item.Details.KeyHash == 0 || NextOf(item.Details.KeyHash) == item.Key;

    Dot? NextOf(ulong keyHash) =>
        stopping.Count > 0 && stopping.Values.Any(run => run.KeyHash == keyHash) ? null : store.Order.Next(keyHash);

    void SetHeld(QueueItem item, bool isHeld, WallTime now) =>
        store.Merge(item with { Version = item.Version + 1, Details = item.Details with { IsHeld = isHeld } }, now);
}
