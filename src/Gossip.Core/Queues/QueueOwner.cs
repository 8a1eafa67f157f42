using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Executes the calls on the slots that this host owns. Each response waits until all homes have stored what it reports. Nothing here is
/// durable: callers repeat their calls to the next owner.
/// </summary>
sealed class QueueOwner(string queue, QueueHost host, QueueReplica replica)
{
    /// <summary>Messages kept during a takeover. Their senders repeat those beyond it.</summary>
    const int MaxDeferred = 256;

    readonly QueueStore store = replica.Store;
    readonly QueueDispatcher dispatcher = new(queue, host, replica);
    readonly QueueWatches watches = new(host, replica);
    readonly Queue<Action<Turn>> deferred = [];
    readonly Queue<(long Change, NodeId Caller, QueueResult Result, bool NeedsCopies)> responses = [];

    /// <summary>For each shard, so that the keys that one home holds are consecutive.</summary>
    readonly Dictionary<int, Dot> lastKeys = [];
    QueuePlacement placement = null!; // Placed right after its creation.
    long lastResponse = -1;

    public QueueTakeover Takeover { get; } = new(queue, host, replica.Store.Index.Owned);

    /// <summary>The last change that a response waits for.</summary>
    public long Needed => Math.Max(responses.Count > 0 ? lastResponse : -1, dispatcher.Needed);

    /// <summary>No response waits for this change of the store, or for an earlier one.</summary>
    public long Responded { get; private set; } = replica.Store.Changes;

    public bool IsIdle => deferred.Count + responses.Count == 0 && watches.IsEmpty && dispatcher.IsIdle;

    public void Place(QueuePlacement next, Turn turn) => Takeover.Place(placement = next, turn);

    public void OnCalls(NodeId caller, QueueCall[] calls, Turn turn)
    {
        if (Takeover.IsDone) Execute(caller, calls, turn);
        else Defer(later => Execute(caller, calls, later));
    }

    public void OnPull(NodeId worker, QueuePull pull, Turn turn)
    {
        if (pull.Slots != store.Index.Owned) return; // It repeats the pull, and soon one of the two knows better.
        if (Takeover.IsDone) dispatcher.OnPull(worker, pull, turn);
        else Defer(later => dispatcher.OnPull(worker, pull, later));
    }

    public void OnChanged(QueueItem item)
    {
        foreach (var (caller, result) in watches.End(item)) Respond(caller, result);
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
        watches.Sweep(turn);
    }

    public void Respond(Turn turn)
    {
        var safe = replica.Safe;
        // Until the takeover is done nothing waits, and what arrives meanwhile is no reason to hold up later responses.
        Responded = Takeover.IsDone || Needed >= 0 ? Math.Max(Responded, safe) : store.Changes;
        dispatcher.Send(safe, turn);
        Dictionary<NodeId, Queue<QueueResult>>? ready = null;
        while (responses.TryPeek(out var response) && response.Change <= safe)
        {
            responses.Dequeue();
            ready ??= [];
            if (!ready.TryGetValue(response.Caller, out var results)) ready[response.Caller] = results = [];
            // A home may have been lost since the item was accepted.
            var result = response.NeedsCopies && placement.IsShort ? TooFewCopies(response.Result) : response.Result;
            results.Enqueue(host.Members.Find(response.Caller)?.Supports(Protocol.Groups) == false ? result.ForOldCaller() : result);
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
            var result = !store.Index.Owned.Has(call.Slot) ? QueueResult.Of(call.Ticket, QueueStatus.NotOwner) : call.Operation switch
            {
                QueueOperation.Enqueue or QueueOperation.Restore => Enqueue(call, turn.Wall),
                QueueOperation.Watch => watches.Start(caller, call, turn),
                QueueOperation.ListDead or QueueOperation.ListBacklog => QueueListing.Page(call, store),
                _ => Change(call, turn.Wall),
            };
            if (result is { } known) Respond(caller, known, call.AddsItem && known.Status is QueueStatus.Done or QueueStatus.Duplicate);
        }
    }

    void Respond(NodeId caller, QueueResult result, bool needsCopies = false) =>
        responses.Enqueue((lastResponse = store.Changes, caller, result, needsCopies));

    QueueResult Enqueue(in QueueCall call, WallTime now)
    {
        var result = QueueResult.Of(call.Ticket, QueueStatus.Done);
        if (placement.IsShort) return TooFewCopies(result);
        for (var twin = store.Find(call.Id, now); twin is not null; twin = twin.Twin)
        {
            replica.Expedite(twin);
            if (twin.Item.EnqueuedBy == call.Ticket) return result with { Key = twin.Item.Key };
            if (twin.Item.State is ItemState.Cancelled or ItemState.Deleted) continue;
            if (twin.Item.IsFinal && twin.Due <= now.UnixMilliseconds) continue;
            result = result with { Status = QueueStatus.Duplicate, Key = twin.Item.Key };
        }
        if (result.Status == QueueStatus.Duplicate) return result;
        if (CheckLimits(call) is { } full) return full;
        var shard = call.Slot % placement.Shards.Length;
        var key = lastKeys.TryGetValue(shard, out var last) ? last with { Seq = last.Seq + 1 } : new Dot(new WriterId(host.NewToken()), 1);
        lastKeys[shard] = key;
        // The clock is read in whole milliseconds, and an item must not start early.
        var wait = call.Delay == 0 ? 0 : Math.Min(call.Delay + 1, QueueCodec.MaxDuration);
        store.Merge(
            new QueueItem(key, call.Id)
            {
                State = call.IsDead ? ItemState.Dead : ItemState.Waiting,
                EnqueuedBy = call.Ticket,
                Failures = call.Failures,
                Since = now,
                Wait = wait,
                Trace = call.Trace,
                Error = call.Error,
                Body = call.Body,
            },
            now);
        return result with { Key = key };
    }

    QueueResult? CheckLimits(in QueueCall call)
    {
        var (owned, result) = (store.Index.Owned, QueueResult.Of(call.Ticket, QueueStatus.Done));
        var count = store.Counts.In(owned);
        var limit = call.Operation == QueueOperation.Restore ? QueueLimits.MaxBacklog : dispatcher.Policy.MaxBacklog;

        // Ids fall on the owners by chance. Five standard deviations of slack keep one from being full before the queue is.
        var share = (double)limit * owned.Count / QueueSlots.Total;
        if (count.Backlog >= (owned == QueueSlots.All ? limit : share + (5 * Math.Sqrt(share))))
            return result with { Status = QueueStatus.TooManyItems, Limit = limit };
        if ((host.Items is null || placement.HasOldHosts) && count.Bytes + call.Body.Length > QueueLimits.QueueBytes)
            return result with { Status = QueueStatus.QueueTooLarge };
        return host.HeldBytes + call.Body.Length > QueueLimits.HostBytes ? result with { Status = QueueStatus.HostTooLarge } : null;
    }

    QueueResult TooFewCopies(in QueueResult result) => result with { Status = QueueStatus.TooFewCopies, Limit = placement.Spec.MinCopies };

    /// <summary>Cancels, retries or deletes the items with an id, or only the one with the call's key if it has one.</summary>
    QueueResult Change(in QueueCall call, WallTime now)
    {
        var first = store.Find(call.Id, now);
        // A repeated call must not hit an item that was enqueued with the same id since.
        for (var twin = first; twin is not null; twin = twin.Twin)
        {
            replica.Expedite(twin);
            if (twin.Item.ChangedBy == call.Ticket) return QueueResult.Of(call.Ticket, QueueStatus.Done);
        }
        var (isDone, retention) = (false, dispatcher.Policy.Retention);
        for (var twin = first; twin is not null; twin = twin.Twin)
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
