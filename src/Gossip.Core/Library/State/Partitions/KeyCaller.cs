using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>
/// One run's operations on its state. It has one request open at a time, which keeps them in order, and sends that again until some owner
/// of the partition has responded.
/// </summary>
sealed class KeyCaller(string group, long token, StateHost host, PartitionPlacement placement, Action<KeyCaller, Turn> wake)
{
    /// <summary>After this, another host is asked to take over. An owner that is working on a request says so every second.</summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(3);

    sealed record OpenCall(KeyOperation Operation, Instant Deadline, Action<Reply, Turn> Done);

    readonly string partition = Partitions.Of(group);
    readonly Queue<OpenCall> calls = [];
    ulong? request;
    long writes;
    long? acknowledged;

    /// <summary>How many of the first calls may have reached an owner.</summary>
    int sent;

    /// <summary>The owner by this host's view, the host that is asked, and one that it has named instead.</summary>
    NodeId expected, target, hint;

    /// <summary>Since when hosts have only referred it to others.</summary>
    Instant? referredSince;
    Instant retryAt;
    string why = "no host has responded";
    bool isClosed;

    public string Partition => partition;

    public bool IsIdle => calls.Count == 0;

    public void Call(StateCall call, Turn turn, Action<Reply, Turn> done) => Call(call switch
    {
        GetState get => new KeyOperation(KeyAction.Get, get.Key),
        ListState list => new KeyOperation(KeyAction.List, list.Prefix, list.After),
        _ => new KeyOperation(KeyAction.Write, Number: ++writes) { Changes = ((WriteState)call).Changes },
    }, turn, done);

    public void Call(KeyOperation operation, Turn turn, Action<Reply, Turn> done)
    {
        if (isClosed)
        {
            done(StateOwner.NotOwner(group), turn);
            return;
        }

        calls.Enqueue(new OpenCall(operation, turn.Monotonic + StateHost.Timeout, done));
        wake(this, turn);
    }

    /// <summary>Finds out, by a read, whether the state is still as the run has left it.</summary>
    public void Verify(Turn turn) => Call(new KeyOperation(KeyAction.Get, "-"), turn, (_, _) => { });

    /// <summary>It is the caller's last operation. That goes on when the run ends, which the deletion causes.</summary>
    public void Delete(Turn turn, Action<Reply, Turn> done)
    {
        isClosed = true;
        calls.Enqueue(new OpenCall(new KeyOperation(KeyAction.Delete), turn.Monotonic + StateHost.Timeout, done));
        wake(this, turn);
    }

    /// <summary>The run has lost its lock, or its state.</summary>
    public void Close(Turn turn)
    {
        isClosed = true;
        Cancel();
        while (calls.TryPeek(out var call) && call.Operation.Action != KeyAction.Delete)
        {
            var mayHaveWritten = sent > 0 && call.Operation.Action == KeyAction.Write;
            Finish(mayHaveWritten ? StateOwner.LostDuringCall : StateOwner.NotOwner(group), turn);
        }

        if (calls.Count > 0) wake(this, turn);
    }

    /// <summary>Somebody else has the state, so the run must end.</summary>
    public void OnTaken(Turn turn)
    {
        if (!isClosed) turn.Signal(new StateTaken(group, token));
        Close(turn);
    }

    public void Flush(Turn turn)
    {
        var now = turn.Monotonic;
        while (calls.TryPeek(out var call) && now >= call.Deadline)
        {
            Cancel();
            Finish(StateHost.TimedOut(host.Layout.IsPartitioned ? why : host.Layout.Error ?? why), turn);
        }

        if (calls.Count == 0 || !host.Layout.IsPartitioned) return;

        var owner = placement.ServerOf(partition);
        var hasMoved = owner != expected;
        expected = owner;
        if (hasMoved && (request is null || target != owner)) Send(owner, isOwnerSilent: false, turn);
        else if (IsStalled(now)) Send(Deputy(), isOwnerSilent: true, turn);
        else if (request is not null) return;
        else if (placement.IsLive(hint)) Send(hint, isOwnerSilent: false, turn);
        else if (now >= retryAt) Send(owner, isOwnerSilent: false, turn);
    }

    bool IsStalled(Instant now)
    {
        var since = request is { } number ? host.WaitsSince(number) : referredSince;
        return now - since >= host.Members.Timeout(target, MaxSilence) + host.Members.LagWith(target);
    }

    NodeId Deputy()
    {
        if (request is not null) why = $"{host.Members.NameOf(target)} does not respond";
        referredSince = null;
        return placement.StandInFor(partition, [.. new[] { target, expected }.Where(node => node != host.Members.Self)]);
    }

    void Send(NodeId to, bool isOwnerSilent, Turn turn)
    {
        Cancel();
        var bytes = 0;
        KeyOperation[] operations =
        [
            .. calls.Take(KeyRequest.MaxOperations).Select(call => call.Operation)
                .TakeWhile((operation, index) => (bytes += operation.Size) <= StateLimits.MessageBytes || index == 0),
        ];
        sent = Math.Max(sent, operations.Length);
        target = to;
        hint = NodeId.None;

        var call = new KeyRequest(group, token, acknowledged, operations) { IsOwnerSilent = isOwnerSilent };
        request = host.Request(to, new StateRequest(StateStep.Call, partition, Epoch: 0) { Call = call }, turn, OnResponse);
    }

    void OnResponse(StateResponse response, Turn turn)
    {
        var outcome = response.Outcome ?? new KeyResponse([]);
        if (outcome.Why != "") why = outcome.Why;
        if (response.Verdict == StateVerdict.Pending) return;

        request = null;
        if (outcome.Results is [])
        {
            // Only the first referral is followed, so that two hosts that disagree do not pass the request back and forth.
            if (referredSince is null && placement.IsLive(outcome.Owner)) hint = outcome.Owner;
            referredSince ??= turn.Monotonic;
            retryAt = turn.Monotonic + StateHost.TickInterval / 2;
        }
        else OnResults(outcome.Results, turn);
        wake(this, turn);
    }

    void OnResults(Reply[] results, Turn turn)
    {
        referredSince = null;
        retryAt = default;

        // The record of a new owner may not have arrived here yet.
        if (target != expected) hint = target;
        foreach (var result in results.Take(sent))
        {
            if (!calls.TryPeek(out var call)) return;
            var isOfRun = call.Operation.Action is KeyAction.Get or KeyAction.List or KeyAction.Write;
            if (isOfRun && result is StateFailed { Failure: StateFailure.NotOwner })
            {
                OnTaken(turn);
                return;
            }

            if (isOfRun && result is StateResult) acknowledged = Math.Max(acknowledged ?? 0, call.Operation.Number);
            Finish(result, turn);
        }
    }

    void Finish(Reply reply, Turn turn)
    {
        sent = Math.Max(0, sent - 1);
        if (calls.Count == 1) referredSince = null;
        calls.Dequeue().Done(reply, turn);
    }

    void Cancel()
    {
        if (request is { } number) host.Cancel(number);
        request = null;
    }
}
