using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Executes the calls on a queue. Each response waits until both homes have stored what it reports. Nothing here is durable: callers
/// repeat their calls to the next owner.
/// </summary>
sealed class QueueOwner(string queue, QueueHost host, QueueReplica replica)
{
    /// <summary>Messages kept during a takeover. Their senders repeat those beyond it.</summary>
    const int MaxDeferred = 256;

    const int PageItems = 100;

    /// <summary>Callers renew a watch several times within this.</summary>
    static readonly TimeSpan WatchTimeout = TimeSpan.FromSeconds(20);

    readonly record struct Watch(NodeId Caller, ulong Ticket, Instant Until);

    readonly QueueStore store = replica.Store;
    readonly QueueDispatcher dispatcher = new(queue, host, replica.Store);
    readonly Queue<Action<Turn>> deferred = [];
    readonly Queue<(long Change, NodeId Caller, QueueResult Result)> responses = [];
    readonly Dictionary<Dot, List<Watch>> watches = [];
    Dot lastKey = new(new WriterId(host.NewToken()), 0);
    long lastResponse = -1;
    Instant sweepAt;

    public QueueTakeover Takeover { get; } = new(queue, host);

    /// <summary>The last change that a response waits for.</summary>
    public long Needed => Math.Max(responses.Count > 0 ? lastResponse : -1, dispatcher.Needed);

    public bool IsIdle => deferred.Count + responses.Count + watches.Count == 0 && dispatcher.IsIdle;

    /// <summary>Whether more dead letters may follow a page of them.</summary>
    public static bool IsFullPage(QueueItem[] page) => page.Length == PageItems || page.Sum(item => item.Size) >= QueueLimits.BodyBytes;

    public void OnCalls(NodeId caller, QueueCall[] calls, Turn turn)
    {
        if (Takeover.IsDone) Execute(caller, calls, turn);
        else Defer(later => Execute(caller, calls, later));
    }

    public void OnPull(NodeId worker, QueuePull pull, Turn turn)
    {
        if (Takeover.IsDone) dispatcher.OnPull(worker, pull, turn);
        else Defer(later => dispatcher.OnPull(worker, pull, later));
    }

    public void OnChanged(QueueItem item)
    {
        if (item.State < ItemState.Dead || !watches.Remove(item.Key, out var watchers)) return;
        foreach (var watch in watchers) Respond(watch.Caller, Ended(watch.Ticket, item));
    }

    public void Decide(Turn turn)
    {
        if (!Takeover.IsDone)
        {
            Takeover.Flush(replica.Tenure, turn);
            if (!Takeover.IsDone) return;
            dispatcher.Resume(turn);
            while (deferred.TryDequeue(out var message)) message(turn);
        }
        dispatcher.Assign(turn);
        if (watches.Count == 0) return;
        if (turn.Monotonic >= sweepAt)
        {
            var now = turn.Monotonic;
            sweepAt = now + WatchTimeout;
            foreach (var (key, watchers) in watches)
                if (watchers.RemoveAll(watch => watch.Until <= now) > 0 && watchers.Count == 0) watches.Remove(key);
        }
        host.FlushAt(sweepAt, turn);
    }

    public void Respond(Turn turn)
    {
        var safe = replica.Safe;
        dispatcher.Send(safe, turn);
        Dictionary<NodeId, Queue<QueueResult>>? ready = null;
        while (responses.TryPeek(out var response) && response.Change <= safe)
        {
            ready ??= [];
            if (!ready.TryGetValue(response.Caller, out var results)) ready[response.Caller] = results = [];
            results.Enqueue(responses.Dequeue().Result);
        }
        if (ready is null) return;
        foreach (var (caller, results) in ready)
            while (results.Count > 0) host.Send(caller, new QueueResults(queue, QueueLimits.TakeBatch(results, one => one.Size)), turn);
    }

    void Defer(Action<Turn> message)
    {
        if (deferred.Count == MaxDeferred) deferred.Dequeue();
        deferred.Enqueue(message);
    }

    void Execute(NodeId caller, QueueCall[] calls, Turn turn)
    {
        foreach (var call in calls)
        {
            var result = call.Operation switch
            {
                QueueOperation.Enqueue => Enqueue(call, turn.Wall),
                QueueOperation.Watch => StartWatch(caller, call, turn),
                QueueOperation.ListDead => ListDead(call),
                _ => Change(call, turn.Wall),
            };
            if (result is not null) Respond(caller, result.Value);
        }
    }

    void Respond(NodeId caller, QueueResult result) => responses.Enqueue((lastResponse = store.Changes, caller, result));

    QueueResult Enqueue(in QueueCall call, WallTime now)
    {
        var (index, policy) = (store.Index, dispatcher.Policy);
        var result = QueueResult.Of(call.Ticket, QueueStatus.Done);
        for (var twin = index.Find(call.Id); twin is not null; twin = twin.Twin)
        {
            if (twin.Item.EnqueuedBy == call.Ticket) return result with { Key = twin.Item.Key };
            if (twin.Item.State is ItemState.Cancelled or ItemState.Deleted) continue;
            if (twin.Item.IsFinal && twin.Due <= now.UnixMilliseconds) continue;
            result = result with { Status = QueueStatus.Duplicate, Key = twin.Item.Key };
        }
        if (result.Status == QueueStatus.Duplicate) return result;
        if (index.Backlog >= policy.MaxBacklog) return result with { Status = QueueStatus.TooManyItems, Limit = policy.MaxBacklog };
        if (index.BacklogBytes + call.Body.Length > QueueLimits.QueueBytes) return result with { Status = QueueStatus.QueueTooLarge };
        if (host.HeldBytes + call.Body.Length > QueueLimits.HostBytes) return result with { Status = QueueStatus.HostTooLarge };
        lastKey = lastKey with { Seq = lastKey.Seq + 1 };
        // The clock is read in whole milliseconds, and an item must not start early.
        var wait = call.Delay == 0 ? 0 : Math.Min(call.Delay + 1, QueueCodec.MaxDuration);
        var item = new QueueItem(lastKey, call.Id) { EnqueuedBy = call.Ticket, Since = now, Wait = wait };
        store.Merge(item with { Trace = call.Trace, Body = call.Body }, now);
        return result with { Key = lastKey };
    }

    QueueResult? StartWatch(NodeId caller, QueueCall call, Turn turn)
    {
        var item = store.Index.Find(call.Key)?.Item;
        if (item?.State >= ItemState.Dead) return Ended(call.Ticket, item);
        if (item is null && store.Expired.Contains(call.Key)) return QueueResult.Of(call.Ticket, QueueStatus.NotFound);
        // An unknown item may be on the other side of a partition.
        if (!watches.TryGetValue(call.Key, out var watchers)) watches[call.Key] = watchers = [];
        watchers.RemoveAll(watch => watch.Ticket == call.Ticket);
        watchers.Add(new Watch(caller, call.Ticket, turn.Monotonic + WatchTimeout));
        return null;
    }

    static QueueResult Ended(ulong ticket, QueueItem item) =>
        new(ticket, QueueStatus.Done, item.Key, 0, [item.IsFinal ? item : item with { Body = default }]);

    QueueResult ListDead(in QueueCall call)
    {
        var (dead, after) = (store.Index.Dead, new QueueEntry(new QueueItem(call.Key with { Seq = call.Key.Seq + 1 }, ""), ""));
        List<QueueItem> page = [];
        if (dead.Max is { } last && QueueEntry.ByKey.Compare(after, last) <= 0)
        {
            var bytes = 0;
            foreach (var entry in dead.GetViewBetween(after, last))
            {
                page.Add(entry.Item);
                if (page.Count == PageItems || (bytes += entry.Item.Size) >= QueueLimits.BodyBytes) break;
            }
        }
        return QueueResult.Of(call.Ticket, QueueStatus.Done) with { Items = [.. page] };
    }

    /// <summary>Cancels, retries or deletes the items with an id, or only the one with the call's key if it has one.</summary>
    QueueResult Change(in QueueCall call, WallTime now)
    {
        // A repeated call must not hit an item that was enqueued with the same id since.
        for (var twin = store.Index.Find(call.Id); twin is not null; twin = twin.Twin)
            if (twin.Item.ChangedBy == call.Ticket) return QueueResult.Of(call.Ticket, QueueStatus.Done);
        var (isDone, retention) = (false, dispatcher.Policy.Retention);
        for (var twin = store.Index.Find(call.Id); twin is not null; twin = twin.Twin)
        {
            var item = twin.Item;
            if (call.Key != Dot.None && call.Key != item.Key) continue;
            var next = (call.Operation, item.State) switch
            {
                (QueueOperation.Cancel, ItemState.Waiting or ItemState.Running) => item.Finish(ItemState.Cancelled, now, retention),
                (QueueOperation.RetryDead, ItemState.Dead) => item.To(ItemState.Waiting, now) with { Failures = 0, Interruptions = 0 },
                (QueueOperation.DeleteDead, ItemState.Dead) => item.Finish(ItemState.Deleted, now, retention),
                _ => null,
            };
            if (next is null) continue;
            isDone = true;
            store.Merge(next with { ChangedBy = call.Ticket }, now);
            if (next.IsFinal && item.State == ItemState.Running) dispatcher.Cancel(item);
        }
        return QueueResult.Of(call.Ticket, isDone ? QueueStatus.Done : QueueStatus.NotFound);
    }
}
