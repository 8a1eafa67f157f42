using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Executes the calls on the slots that this host owns. Each response waits until all homes have stored what it reports. Nothing here is
/// durable: callers repeat their calls to the next owner.
/// </summary>
sealed class QueueOwner(string queue, QueueHost host, QueueReplica replica, StartGate gate)
{
    /// <summary>Messages kept during a takeover. Their senders repeat those beyond it.</summary>
    const int MaxDeferred = 256;

    readonly QueueStore store = replica.Store;
    readonly QueueDispatcher dispatcher = new(queue, host, replica, gate);
    readonly QueueWatches watches = new(host, replica);
    readonly DeadLetterExpiry expiry = new(host, replica.Store);
    readonly ProvisionalItems provisional = new(replica.Store);
    readonly OwnerCalls ownCalls = new(host);
    readonly Queue<Action<Turn>> deferred = [];
    readonly Queue<(long Change, NodeId Caller, QueueResult Result, bool NeedsCopies)> responses = [];

    /// <summary>For each shard, so that the keys that one home holds are consecutive.</summary>
    readonly Dictionary<int, Dot> lastKeys = [];
    QueuePlacement placement = null!; // Placed right after its creation.
    long lastResponse = -1;

    public QueueTakeover Takeover { get; } = new(queue, host, replica.Store.Index.Owned);

    public QueueSnapshots Snapshots { get; } = new(host, replica.Store);

    /// <summary>In place of the dispatcher, if the items are schedules.</summary>
    public ScheduleTicker? Ticker => queue == ScheduleQueue.Name ? field ??= new ScheduleTicker(host, store, ownCalls) : null;

    /// <inheritdoc cref="QueueDispatcher.RateLimitedUntil"/>
    public long? RateLimitedUntil => dispatcher.RateLimitedUntil;

    JobDependencies Dependencies => field ??= new JobDependencies(host, store, ownCalls, () => dispatcher.Policy.Retention);

    /// <summary>The last change that a response waits for.</summary>
    public long Needed => Math.Max(responses.Count > 0 ? lastResponse : -1, dispatcher.Needed);

    /// <summary>No response waits for this change of the store, or for an earlier one.</summary>
    public long Responded { get; private set; } = replica.Store.Changes;

    public bool IsIdle => deferred.Count + responses.Count == 0 && watches.IsEmpty && dispatcher.IsIdle && Snapshots.IsEmpty;

    QueueObstacle Obstacle => host.Rejoin.IsCurrent ? dispatcher.Health.Obstacle : QueueObstacle.Rejoining;

    public void Place(QueuePlacement next, Turn turn)
    {
        if (lastKeys.Count > 0 && next.Shards.Length != placement.Shards.Length) lastKeys.Clear();
        if (next.Hash != placement?.Hash) gate.Confirmation.Restart();
        dispatcher.IsPaused = next.IsPaused;
        Takeover.Place(placement = next, turn);
    }

    public void Resign(WallTime now)
    {
        dispatcher.Resign(now);
        ownCalls.AbandonAll();
    }

    public void OnCalls(NodeId caller, QueueCall[] calls, Turn turn)
    {
        if (Takeover.IsDone) Execute(caller, calls, turn);
        else Defer(later => Execute(caller, calls, later));
    }

    public void OnPull(NodeId worker, QueuePull pull, Turn turn)
    {
        if (pull.Slots != store.Index.Owned) return; // It repeats the pull, and soon one of the two knows better.
        if (Takeover.IsDone && !host.Rejoin.IsCurrent)
        {
            // Old data cannot tell which runs are lost, or take their reports. Only the policy counts.
            dispatcher.OnPull(worker, pull with { Reports = [], IsHeartbeat = false }, turn);
            return;
        }
        if (Takeover.IsDone) dispatcher.OnPull(worker, pull, turn);
        else Defer(later => OnPull(worker, pull, later));
    }

    public void OnDrained(NodeId sender, in QueueDrained response)
    {
        Takeover.OnDrained(sender, response);
        gate.Confirmation.OnResponse(sender, response);
    }

    /// <inheritdoc cref="OwnerConfirmation.OnDisagreement"/>
    public void OnDisagreement(NodeId home) => gate.Confirmation.OnDisagreement(home);

    /// <summary>The other side of a partition has cancelled an item that runs on this one.</summary>
    public void OnCancelledElsewhere(QueueItem running) => dispatcher.Cancel(running);

    public void OnChanged(QueueItem item)
    {
        dispatcher.OnChanged(item);
        foreach (var (caller, result) in watches.End(item)) Respond(caller, result);
        Ticker?.OnChanged(item);
        Dependencies.OnChanged(item);
        expiry.OnChanged(item);
        provisional.OnChanged(item);
    }

    public void Decide(Turn turn)
    {
        if (!Takeover.IsDone)
        {
            Takeover.Flush(replica.Tenure, turn);
            if (!Takeover.IsDone) return;
            Snapshots.Clear(); // They lack what another owner has done meanwhile.
            dispatcher.Resume(turn);
            lastKeys.Clear(); // New keys must sort after those that another owner has given meanwhile.
            while (deferred.TryDequeue(out var message)) message(turn);
        }
        dispatcher.Prepare(Takeover.IsDrained);
        if (!host.Rejoin.IsCurrent) return;
        Snapshots.Sweep(turn);
        Dependencies.Flush(turn);
        provisional.Flush(dispatcher.Policy.Retention, turn.Wall);
        if (Ticker is { } ticker) ticker.Tick(turn);
        else if (!host.HasSynced || host.IsCatchingUp()) host.FlushAt(turn.Monotonic + host.Retry, turn);
        else dispatcher.Assign(Snapshots.IsFull, turn);
        expiry.Flush(dispatcher.DeadLetterRetention, dispatcher.Policy.Retention, turn);
        watches.Sweep(turn);
    }

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        dispatcher.Health.Check(problems, store, host.IsLive, now);
        dispatcher.Failing.CheckHealth(problems, now.Monotonic);
        if (dispatcher.Health.HasWaitedForHosts(now.Monotonic)) problems.Add(dispatcher.DescribeWait());
        if (CheckLimits(QueueCall.Of(QueueOperation.Enqueue, "")) is { } full)
            problems.Add(new HealthProblem(QueueHealth.Full, full.Explain(queue)));
        if (watches.WaitsForDeadLetter)
            problems.Add(new HealthProblem(QueueHealth.Blocked, $"jobs wait for a dead letter of queue {queue}. Retry it, or delete it"));
    }

    public void Respond(Turn turn)
    {
        var safe = replica.Safe;
        // Until the takeover is done nothing waits, and what arrives meanwhile is no reason to hold up later responses.
        Responded = Takeover.IsDone || Needed >= 0 ? Math.Max(Responded, safe) : store.Changes;
        dispatcher.Send(safe, Takeover.IsDone, turn);
        Dictionary<NodeId, Queue<QueueResult>>? ready = null;
        while (responses.TryPeek(out var response) && response.Change <= safe)
        {
            responses.Dequeue();
            ready ??= [];
            if (!ready.TryGetValue(response.Caller, out var results)) ready[response.Caller] = results = [];
            // A home may have been lost since the item was accepted.
            var result = response.NeedsCopies && placement.IsShort ? TooFewCopies(response.Result) : response.Result;
            results.Enqueue(result);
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
        foreach (var sent in calls)
        {
            var call = sent.FirstTicket == 0 ? sent : sent with { Ticket = sent.FirstTicket };
            var mayAct = store.Index.Owned.Has(call.Slot) && MayExecute(call, turn);
            var result = !mayAct ? QueueResult.Of(call.Ticket, QueueStatus.NotOwner) : call.Operation switch
            {
                _ when call.IsSnapshot => Snapshots.Execute(caller, call, turn.Monotonic),
                QueueOperation.List => QueueListing.Search(call, store),
                QueueOperation.Describe => Describe(call, turn.Wall),
                not QueueOperation.Cancel when Ticker is not null && !call.IsListing => OnSchedule(call, turn.Wall),
                QueueOperation.Enqueue or QueueOperation.Restore => Enqueue(call, turn.Wall),
                QueueOperation.Watch or QueueOperation.WatchFinal => watches.Start(caller, call, turn),
                QueueOperation.Find => Found(call, store.FindLatest(call.Id, turn.Wall)),
                QueueOperation.ListDead => QueueListing.Page(call, store, store.Dead, store.Peek),
                _ => Change(call, turn.Wall),
            };
            if (result is not { } known) continue;
            var needsCopies = call.AddsItem && known.Status is QueueStatus.Done or QueueStatus.Duplicate;
            Respond(caller, known with { Ticket = sent.Ticket }, needsCopies);
        }
    }

    bool MayExecute(in QueueCall call, Turn turn) => host.Rejoin.IsCurrent
        ? call.IsListing || call.Operation == QueueOperation.SetSchedule || Ticker is null || host.MayRunShared
        : RejoinCalls.MayExecute(queue, call, store, host.Rejoin, turn);

    void Respond(NodeId caller, QueueResult result, bool needsCopies = false) =>
        responses.Enqueue((lastResponse = store.Changes, caller, result, needsCopies));

    QueueResult Enqueue(in QueueCall call, WallTime now)
    {
        var result = QueueResult.Of(call.Ticket, QueueStatus.Done);
        if (placement.IsShort) return TooFewCopies(result);
        var twins = store.FindOwned(call, now);
        if (store.Index.FindEarlierJob(call.EnqueuedBy) is { } earlier) twins = twins.Prepend(earlier);
        foreach (var twin in twins)
        {
            replica.Expedite(twin);
            if (UniqueIds.IsRepeat(twin.Item, call)) return Locate(result with { Status = QueueStatus.Done }, twin.Item);
            if (!UniqueIds.Suppresses(twin.Item, call)) continue;
            if (twin.Item.IsFinal && twin.Due <= now.UnixMilliseconds) continue;
            if (!twin.Item.IsActive && result.Key != Dot.None) continue; // The caller gets the active job, if there is one.
            result = Locate(result with { Status = QueueStatus.Duplicate }, twin.Item);
        }
        if (result.Status == QueueStatus.Duplicate) return result;
        if (CheckLimits(call) is { } full) return full;
        var item = new QueueItem(NewKey(call.Slot, now), call.Id)
        {
            State = call.IsDead ? ItemState.Dead : ItemState.Waiting,
            EnqueuedBy = call.EnqueuedBy,
            ChangedBy = call.RestoresUniqueJob ? call.Ticket : 0,
            Failures = call.Failures,
            Since = now,
            Wait = QueueCodec.WaitFor(call.Delay),
            Trace = call.Trace,
            Error = call.Error,
            Body = call.Body,
            Details = Admit(call.Details, now.UnixMilliseconds),
        };
        store.Merge(item, now);
        return Locate(result, item);

        static QueueResult Locate(in QueueResult result, QueueItem item) =>
            result with { Key = item.Key, Slots = item.Details.KeyHash == 0 ? QueueSlots.All : QueueSlots.Of(item.Slot) };
    }

    /// <summary>Puts an item behind the others of its key. The time in its sequence orders the two sides of a partition.</summary>
    JobDetails Admit(JobDetails given, long now)
    {
        var last = store.Order.LastSequence(given.KeyHash);
        return given with
        {
            EnqueuedAt = given.EnqueuedAt == 0 ? now : given.EnqueuedAt,
            IsHeld = last is not null,
            IsProvisional = !host.Rejoin.IsCurrent,
            Sequence = given.KeyHash == 0 || given.Sequence != 0 ? given.Sequence : Math.Max(now << 10, (last ?? 0) + 1),
        };
    }

    Dot NewKey(int slot, WallTime now)
    {
        var shard = slot % placement.Shards.Length;
        return lastKeys[shard] = lastKeys.TryGetValue(shard, out var last) ? last with { Seq = last.Seq + 1 } : host.NewFirstKey(now);
    }

    QueueResult OnSchedule(in QueueCall call, WallTime now)
    {
        var entry = ScheduleQueue.Latest(call.Id, store, now);
        if (entry is { Item: { IsFinal: false, Details.Recurrence: not null } item })
        {
            if (call is { Operation: QueueOperation.RecordTrigger, Details.After: [var job] }) Ticker!.OnTriggered(item, job, now);
            else if (ScheduleEdits.Apply(call, item, now) is { } edited) store.Merge(edited, now);
            return Found(call, entry);
        }
        if (call is not { Operation: QueueOperation.SetSchedule or QueueOperation.Restore, Details.Recurrence: not null })
            return Found(call, null);
        if (CheckLimits(call) is { } full) return full;
        var key = NewKey(call.Slot, now);
        store.Merge(ScheduleEdits.Create(call, key, entry?.Item, now), now);
        return Found(call, store.Index.Find(key));
    }

    QueueResult Found(in QueueCall call, QueueEntry? entry)
    {
        if (entry is null) return QueueResult.Of(call.Ticket, QueueStatus.NotFound) with { Slots = store.Index.Owned };
        replica.Expedite(entry);
        var obstacle = host.Rejoin.IsCurrent ? dispatcher.ObstacleOf(entry.Item) : QueueObstacle.Rejoining;
        return new QueueResult(call.Ticket, QueueStatus.Done, entry.Item.Key, (int)obstacle, [entry.Item]);
    }

    QueueResult Describe(in QueueCall call, WallTime now)
    {
        var slots = call.Slots & store.Index.Owned;
        var report = new QueueReport(placement.IsPaused, store.Counts.In(slots).ByStage(), store.Activity.In(slots, now));
        return QueueResult.Of(call.Ticket, QueueStatus.Done) with { Slots = slots, Report = report, Limit = (int)Obstacle };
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
        if (host.Items is null && count.Bytes + call.Body.Length > QueueLimits.QueueBytes)
            return result with { Status = QueueStatus.QueueTooLarge };
        var isFull = host.IsFull || replica.HasFullPeer;
        return isFull ? result with { Status = QueueStatus.HostTooLarge } : null;
    }

    QueueResult TooFewCopies(in QueueResult result) => result with { Status = QueueStatus.TooFewCopies, Limit = placement.Spec.MinCopies };

    /// <summary>Cancels, retries or deletes the items with an id, or only the one with the call's key if it has one.</summary>
    QueueResult Change(in QueueCall call, WallTime now)
    {
        var twins = store.FindOwned(call, now).ToArray();
        // A repeated call must not hit an item that was enqueued with the same id since.
        foreach (var twin in twins)
        {
            replica.Expedite(twin);
            if (twin.Item.ChangedBy == call.Ticket) return QueueResult.Of(call.Ticket, QueueStatus.Done);
        }
        var (isDone, retention) = (false, dispatcher.Policy.Retention);
        foreach (var twin in twins)
        {
            var item = twin.Item;
            var next = (call.Operation, item.State) switch
            {
                (QueueOperation.Cancel, < ItemState.Dead) when item.Details.Recurrence is not null => ScheduleEdits.Remove(item, now),
                (QueueOperation.Cancel, ItemState.Waiting or ItemState.Running) => RunOutcomes.Cancelled(item, retention, now),
                (QueueOperation.RetryDead, ItemState.Dead) =>
                    ItemCrashRules.Acquit(item).To(ItemState.Waiting, now) with { Failures = 0 },
                (QueueOperation.EndDelay, _) when item.Stage == ItemStage.Delayed => ItemCrashRules.Acquit(item).To(ItemState.Waiting, now),
                (QueueOperation.DeleteDead, ItemState.Dead) => item.Finish(ItemState.Deleted, now, retention),
                _ => null,
            };
            if (next is null) continue;
            isDone = true;
            store.Merge(next with { ChangedBy = call.Ticket }, now);
            if (next.IsFinal && item.State == ItemState.Running) dispatcher.Cancel(item);
        }
        return isDone ? QueueResult.Of(call.Ticket, QueueStatus.Done) : Found(call, null);
    }
}
