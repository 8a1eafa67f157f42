using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Sends this host's calls to the owners of a queue, and repeats each until it has a response.</summary>
sealed class QueueClient(string queue, QueueHost host)
{
    /// <summary>Long enough for a dead owner to be detected and replaced several times. A watch has no timeout.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    static readonly TimeSpan RenewWatch = TimeSpan.FromSeconds(5), RetryWindow = TimeSpan.FromSeconds(5);

    /// <summary>Calls beyond this wait here, so that a burst does not overflow the stream to the owner.</summary>
    const int WindowBytes = 1 << 20;

    /// <summary>Watches are outside the window, so a burst of them is spread out instead: one batch in this time.</summary>
    static readonly TimeSpan WatchBatchInterval = TimeSpan.FromMilliseconds(50);

    sealed class Pending(RequestId id, Action<Reply, Turn>? then, CallQueue request, QueueCall call)
    {
        public RequestId Id => id;

        /// <summary>Set for a call that the node itself makes.</summary>
        public Action<Reply, Turn>? Then => then;
        public CallQueue Request => request;
        public QueueCall Call { get; set; } = call;
        public bool IsWatch { get; } = call.IsWatch;
        public int Slot { get; set; } = call.Slot;
        public bool IsInWindow { get; set; }

        /// <summary>Null until it was sent, and while it is about to be sent again.</summary>
        public Instant? ResendAt { get; set; }

        /// <summary>Of the earlier sends of a change, with their times.</summary>
        public List<(ulong Ticket, Instant At)>? EarlierSends { get; set; }

        public Instant? SentAt { get; set; }
    }

    readonly Dictionary<ulong, Pending> byTicket = [], byEarlierTicket = [];
    readonly Dictionary<CallQueue, Pending> byRequest = new(ReferenceEqualityComparer.Instance);
    readonly Queue<Pending> waiting = [], due = [], dueWatches = [];
    readonly Queue<(Pending Call, Instant At)> deadlines = [];
    readonly ulong idPrefix = host.NewToken();
    QueuePlacement? placement;
    ulong ids;
    int windowBytes, watches, watchesSent;
    Instant scanAt, respondedAt, waitedAt, watchBatchAt;

    public bool IsIdle => byTicket.Count == 0;

    /// <summary>Whether a call other than a watch is open.</summary>
    public bool HasWrites => windowBytes > 0 || waiting.Count > 0;

    public bool HasWatches => watches > 0;

    /// <summary>Since when calls get no response. It outlasts a call, because callers give up early and try again.</summary>
    public Instant? WaitsSince { get; private set; }

    public void Place(QueuePlacement next)
    {
        var before = placement;
        placement = next;
        if (before is null) return;
        // An owner starts afresh when its slots change.
        var kept = next.Owners.Where(owner => before.Owners.Contains(owner) && before.OwnedBy(owner.Id) == next.OwnedBy(owner.Id)).ToList();
        foreach (var pending in byTicket.Values)
            if (pending.ResendAt is not null && !kept.Contains(next.OwnerOf(pending.Slot))) Resend(pending);
    }

    public void Call(RequestId id, CallQueue request, Turn turn, Action<Reply, Turn>? then = null)
    {
        var call = request.Call with { Ticket = host.NewToken() };
        if (call is { Operation: QueueOperation.Enqueue, Id.Length: 0 })
            call = call with { Id = string.Create(CultureInfo.InvariantCulture, $"{idPrefix:x16}-{++ids}") };
        var pending = new Pending(id, then, request, call);
        byTicket.Add(call.Ticket, pending);
        byRequest.Add(request, pending);
        (pending.IsWatch ? dueWatches : waiting).Enqueue(pending);
        if (!pending.IsWatch) deadlines.Enqueue((pending, turn.Monotonic + Timeout));
        else if (then is null) watches++;
    }

    public void Abandon(CallQueue request, Turn turn)
    {
        if (byRequest.TryGetValue(request, out var pending)) End(pending, new Refused(RefusedBecause.Unavailable, "abandoned"), turn);
    }

    public void OnResults(QueueResult[] results, Turn turn)
    {
        foreach (var result in results)
        {
            if (!byTicket.TryGetValue(result.Ticket, out var pending)
                && !IsStoredByEarlierSend(result, turn.Monotonic, out pending)) continue;
            if (result.Status == QueueStatus.NotFound && pending.Call.Slots - result.Slots is { IsEmpty: false } rest)
            {
                // An item with a user's key is not where its id points, so the other owners are asked in turn.
                pending.Call = pending.Call with { Slots = rest };
                pending.Slot = rest.First;
                if (pending.ResendAt is not null) Resend(pending);
            }
            else if (result.Status != QueueStatus.NotOwner)
            {
                if (!pending.IsWatch) respondedAt = turn.Monotonic;
                WaitsSince = null;
                // The owner may not have heard of the minimum yet.
                var isShort = pending.Call.AddsItem && result.Status is QueueStatus.Done or QueueStatus.Duplicate && placement!.IsShort;
                End(pending, isShort ? TooFewCopies(pending) : new QueueReply(pending.Call.Id, result), turn);
            }
            else if (pending.ResendAt is not null)
            {
                pending.ResendAt = turn.Monotonic + host.Retry;
                if (pending.ResendAt < scanAt) scanAt = pending.ResendAt.Value;
            }
        }
    }

    public void Flush(Turn turn)
    {
        TimeOut(turn);
        TrackWait(turn);
        if (IsIdle)
        {
            waiting.Clear();
            due.Clear();
            dueWatches.Clear();
            return;
        }
        if (turn.Monotonic >= scanAt)
        {
            scanAt = turn.Monotonic + QueueHost.Heartbeat;
            foreach (var pending in byTicket.Values)
            {
                if (pending.ResendAt <= turn.Monotonic) Resend(pending);
                else if (pending.ResendAt < turn.Monotonic + host.Retry) scanAt = turn.Monotonic + host.Retry;
            }
        }
        host.FlushAt(scanAt, turn);
        if (!host.KnowsPeers(turn.Monotonic)) return;
        while (windowBytes < WindowBytes && waiting.TryDequeue(out var next))
        {
            if (!IsOpen(next)) continue;
            (next.IsInWindow, windowBytes) = (true, windowBytes + next.Call.Size);
            due.Enqueue(next);
        }
        AdmitWatches(turn);
        while (due.Count > 0)
        {
            var batch = Array.FindAll(QueueLimits.TakeBatch(due, pending => pending.Call.Size), IsOpen);
            foreach (var pending in batch) OnSending(pending, turn.Monotonic);
            foreach (var calls in batch.GroupBy(pending => placement!.OwnerOf(pending.Slot).Id))
                if (calls.Key != NodeId.None) host.Send(calls.Key, new QueueCalls(queue, [.. calls.Select(pending => pending.Call)]), turn);
                else
                    foreach (var pending in calls.Where(pending => pending.Call.AddsItem)) End(pending, TooFewCopies(pending), turn);
        }
    }

    /// <summary>
    /// Each send of a change has a ticket of its own. An earlier send may be rejected, as a duplicate, for a full queue or as not found,
    /// and a later one act. So only the response to the last can tell that none did.
    /// </summary>
    void OnSending(Pending pending, Instant now)
    {
        if (pending.SentAt is { } sentAt && WithLastingId(pending.Call) is { } call)
        {
            var earlier = pending.Call.Ticket;
            pending.Call = call with { Ticket = host.NewToken() };
            (pending.EarlierSends ??= []).Add((earlier, sentAt));
            byTicket.Remove(earlier);
            byEarlierTicket.Add(earlier, pending);
            byTicket.Add(pending.Call.Ticket, pending);
        }
        pending.SentAt = now;
        pending.ResendAt = now + (pending.IsWatch ? RenewWatch : host.Resend);
    }

    /// <returns>Null if the owner must know the call by its ticket.</returns>
    QueueCall? WithLastingId(in QueueCall call)
    {
        if (call.Operation == QueueOperation.Enqueue) return call with { IdempotencyKey = call.EnqueuedBy };
        if (call.IsRead) return null;
        return call.FirstTicket == 0 ? call with { FirstTicket = call.Ticket } : call;
    }

    bool IsStoredByEarlierSend(in QueueResult result, Instant now, [NotNullWhen(true)] out Pending? pending)
    {
        if (!byEarlierTicket.TryGetValue(result.Ticket, out pending)) return false;
        if (result.Status == QueueStatus.Done) return true;
        if (result.Status == QueueStatus.NotOwner || pending.ResendAt is null) return false;

        // A slow owner needs as long for the last send, which must not be replaced meanwhile.
        var ticket = result.Ticket;
        var took = now - pending.EarlierSends!.Find(send => send.Ticket == ticket).At;
        pending.ResendAt = now + took + host.Resend;
        return false;
    }

    void AdmitWatches(Turn turn)
    {
        if (turn.Monotonic >= watchBatchAt)
        {
            watchBatchAt = turn.Monotonic + WatchBatchInterval;
            watchesSent = 0;
        }
        for (; watchesSent < QueueLimits.BatchCount && dueWatches.TryDequeue(out var watch); watchesSent++) due.Enqueue(watch);
        if (dueWatches.Count > 0) host.FlushAt(watchBatchAt, turn);
    }

    QueueReply TooFewCopies(Pending pending) =>
        new(pending.Call.Id, QueueResult.Of(pending.Call.Ticket, QueueStatus.TooFewCopies) with { Limit = placement!.Spec.MinCopies });

    /// <summary>A call that only waits for its turn in a long burst does not time out while the owner responds.</summary>
    void TimeOut(Turn turn)
    {
        // The wait for missing hosts ends by itself. An error could stop an app that makes the call at its start.
        if (host.Rejoin.IsWaiting) respondedAt = turn.Monotonic;
        while (deadlines.TryPeek(out var oldest))
        {
            if (IsOpen(oldest.Call))
            {
                if (turn.Monotonic < oldest.At || turn.Monotonic < respondedAt + Timeout) return;
                var why = $"no two hosts confirmed the request within {Timeout.TotalSeconds:0} s. Check their network and disks";
                End(oldest.Call, new Refused(RefusedBecause.Unavailable, why), turn);
            }
            deadlines.Dequeue();
        }
    }

    void TrackWait(Turn turn)
    {
        if (HasWrites)
        {
            WaitsSince ??= turn.Monotonic;
            waitedAt = turn.Monotonic;
        }
        else if (turn.Monotonic >= waitedAt + RetryWindow) WaitsSince = null;
        else if (WaitsSince is not null) host.FlushAt(waitedAt + RetryWindow, turn);
    }

    bool IsOpen(Pending pending) => byTicket.ContainsKey(pending.Call.Ticket);

    void Resend(Pending pending)
    {
        pending.ResendAt = null;
        (pending.IsWatch ? dueWatches : due).Enqueue(pending);
    }

    void End(Pending pending, Reply reply, Turn turn)
    {
        byTicket.Remove(pending.Call.Ticket);
        byRequest.Remove(pending.Request);
        if (pending.EarlierSends is { } sends)
            foreach (var send in sends) byEarlierTicket.Remove(send.Ticket);
        if (pending is { IsWatch: true, Then: null }) watches--;
        if (pending.IsInWindow) windowBytes -= pending.Call.Size;
        if (pending.Then is { } then) then(reply, turn);
        else turn.Reply(pending.Id, reply);
    }
}
