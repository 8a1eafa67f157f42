using Gossip.Core.Groups;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>The steps of an owner, in order. Code that never uses its state stays in the first, and costs nothing.</summary>
enum OwnerStage : byte { Unused, Claiming, Recovering, Serving, Closed }

/// <summary>
/// Serves the calls to a singleton's state or a partition. Every call, also a read, is answered only after all copies have accepted this
/// epoch since it began, so no answer rests on the lock or on a clock.
/// </summary>
sealed class StateOwner
{
    /// <param name="Reply">Null for a change that the owner makes by itself.</param>
    sealed record Call(Action<Reply, Turn>? Reply, Instant Deadline)
    {
        public long Number { get; init; }
        public LogPoint Point { get; init; }
        public Reply Result { get; init; } = StateResult.Empty;
    }

    public static readonly StateFailed LostDuringCall = new(StateFailure.Unavailable, "this run has lost it during the call");

    readonly StateHost host;
    readonly GroupRules rules;
    readonly StateClaim claim;
    readonly bool isPartition;
    readonly Action<Turn> wake;
    readonly Queue<(Call Call, Func<Reply> Execute)> waiting = [];
    readonly Queue<Call> unconfirmed = [];
    StateRecovery? recovery;
    StateCopies? copies;
    Member[]? partners;
    LogPoint durable, saved, responded;
    long calls, recordedEpoch;

    /// <param name="token">Of the lock; null for an import or a partition.</param>
    /// <param name="seenEpoch">See <see cref="StateClaim"/>.</param>
    public StateOwner(string group, long? token, GroupRules rules, StateHost host, Action<StateOwner, Turn> wake, long? seenEpoch = null)
    {
        (Group, Token, this.rules, this.host, this.wake) = (group, token, rules, host, turn => wake(this, turn));
        claim = new StateClaim(group, token, seenEpoch, host, this.wake);
        isPartition = Partitions.IsPartition(group);
    }

    public string Group { get; }

    public long? Token { get; }

    /// <summary>Null unless it only replaces the state.</summary>
    public ImportState? Import { get; init; }

    /// <summary>Its import has left the state as it was.</summary>
    public bool HasKept { get; private set; }

    public OwnerStage Stage { get; private set; }

    /// <summary>Of a partition: a call waits for it to open.</summary>
    public bool IsAwaited { get; set; }

    /// <summary>Of a partition: a restore waits for it to open, and makes up for a loss.</summary>
    public bool IsRestored { get; set; }

    /// <summary>Of a partition: the silent host that it is taken over from.</summary>
    public NodeId Silent { get; set; }

    /// <inheritdoc cref="StateCopies.Partner"/>
    public NodeId Partner => copies?.Partner ?? NodeId.None;

    /// <inheritdoc cref="StateCopies.IsSending"/>
    public bool IsSending => Stage == OwnerStage.Serving && copies!.IsSending;

    public bool IsOpen => copies is { IsOpen: true };

    /// <summary>It has gone on without some acknowledged writes.</summary>
    public bool FollowsLoss { get; private set; }

    public bool HasRecovered => copies is not null;
    public bool IsSingleCopy => copies is { IsSingle: true };

    public bool IsLost => recovery is { IsLost: true };

    /// <inheritdoc cref="StateRecovery.IsMissing"/>
    public bool IsMissing => recovery is { IsMissing: true, Entries: null };

    /// <summary>It is on its way to a record that names the copies that it wants.</summary>
    public bool IsCopying =>
        Stage is not (OwnerStage.Unused or OwnerStage.Closed) && !IsMissing && copies is not { IsSettled: true, WaitsForHost: false };

    /// <summary>Since when it has been unable to answer.</summary>
    public Instant? WaitsSince { get; private set; }

    /// <summary>For people: what it waits for.</summary>
    public string Why => (IsMissing ? null : claim.Error ?? host.DiskTrouble)
        ?? copies?.Why ?? recovery?.Why ?? "the voters have not stored its owner yet";

    public bool IsAtRest => Stage is OwnerStage.Unused or OwnerStage.Closed || (copies is { IsAtRest: true } && WaitsSince is null);

    public StateCopy Copy => field ??= host.Server.CopyOf(Group);

    /// <summary>The state exists, so its copies must be looked after even if the code does not use it.</summary>
    public void Open(Turn turn)
    {
        if (Stage == OwnerStage.Unused) Stage = OwnerStage.Claiming;
        wake(turn);
    }

    /// <summary>From gossip, so it may be out of date.</summary>
    public void OnRecord(GroupRecord record, Turn turn)
    {
        recordedEpoch = record.Epoch;
        if (Stage == OwnerStage.Unused || record.Epoch > claim.Epoch) Open(turn);
    }

    public void OnRecordMissing() => copies?.OnRecordMissing();

    /// <inheritdoc cref="StateCopies.Partners"/>
    public void SetPartners(Member[] hosts, Turn turn)
    {
        partners = hosts;
        if (Stage != OwnerStage.Serving) return;

        var before = copies!.Wanted;
        copies.Partners = hosts;
        copies.Choose(Copy.Point, turn);
        if (!ReferenceEquals(copies.Wanted, before) || copies.IsSending) wake(turn);
    }

    public void OnCall(StateCall request, Turn turn, Action<Reply, Turn> reply) => Submit(() => Execute(request), turn, reply);

    /// <param name="execute">Reads the <see cref="Copy"/>, and may call <see cref="Append"/>.</param>
    /// <param name="reply">Given the result once all copies have confirmed it, or a failure.</param>
    public void Submit(Func<Reply> execute, Turn turn, Action<Reply, Turn> reply)
    {
        if (Stage == OwnerStage.Closed)
        {
            reply(NotOwner(Group), turn);
            return;
        }

        waiting.Enqueue((new Call(reply, turn.Monotonic + StateHost.Timeout), execute));
        Open(turn);
    }

    public void Append(StateEntry[] changes)
    {
        Copy.Append(changes, new LogPoint(claim.Epoch, Copy.Point.Seq + 1));
        copies!.Append(changes, Copy.Point, calls);
    }

    public void Flush(Turn turn)
    {
        if (Stage is OwnerStage.Unused or OwnerStage.Closed) return;
        var rejectedAt = recovery?.SupersededBy ?? copies?.SupersededBy ?? 0;
        var latest = Math.Max(rejectedAt, Math.Max(Copy.Sealed, recordedEpoch));
        if (claim.Epoch > 0 && (rejectedAt > 0 || latest > claim.Epoch)) OnSuperseded(latest, turn);
        var isHandedOver = Stage == OwnerStage.Serving && Copy.IsFrozen;
        if (claim.IsLost || Stage == OwnerStage.Closed || isHandedOver)
        {
            Close(turn);
            if (Token is { } token) turn.Signal(new StateTaken(Group, token));
            return;
        }
        if (Stage == OwnerStage.Claiming) Claim(turn);
        if (Stage == OwnerStage.Recovering) Recover(turn);
        if (Stage == OwnerStage.Serving) Serve(turn);
        TimeOut(turn);
        WaitsSince = IsOpen && waiting.Count + unconfirmed.Count == 0 ? null : WaitsSince ?? turn.Monotonic;
    }

    public void Close(Turn turn)
    {
        if (Stage == OwnerStage.Closed) return;
        Stage = OwnerStage.Closed;
        recovery?.Cancel();
        copies?.Close(turn);
        while (waiting.TryDequeue(out var next)) next.Call.Reply!(NotOwner(Group), turn);
        while (unconfirmed.TryDequeue(out var call)) call.Reply?.Invoke(LostDuringCall, turn);
    }

    public static StateFailed NotOwner(string group) => new(StateFailure.NotOwner, $"this run no longer owns {group}");

    void OnSuperseded(long epoch, Turn turn)
    {
        if (Stage == OwnerStage.Serving)
        {
            Close(turn);
            return;
        }
        recovery?.Cancel();
        (recovery, Stage) = (null, OwnerStage.Claiming);
        claim.Exceed(epoch);
    }

    void Claim(Turn turn)
    {
        claim.Advance(turn);
        if (claim.Epoch == 0) return;
        Stage = OwnerStage.Recovering;
        recovery = new StateRecovery(Group, claim.Epoch, claim.Found, host, wake) { Since = isPartition ? host.Holders.ChangedAt : null };
    }

    void Recover(Turn turn)
    {
        // While nobody waits for a state, a standing AcceptLoss is no reason to give it up.
        recovery!.AcceptsLoss = host.Config.AcceptsLoss && (!isPartition || IsAwaited);
        recovery.IsLossConfirmed = Import is not null || IsRestored || host.Losses.IsAccepted(claim.Found);
        recovery.Advance(turn);
        while (recovery.IsLost && recovery.Entries is null && waiting.TryDequeue(out var next))
            next.Call.Reply!(new StateFailed(StateFailure.Lost, recovery.Why), turn);
        if (recovery.Entries is not { } entries) return;
        Check.That(Copy.Sealed == claim.Epoch && recovery.Point.Epoch < claim.Epoch);
        FollowsLoss = recovery.Point < claim.Found.Floor;
        HasKept = Import is { KeepsExisting: true } && entries.Count > 0;
        if (Import is not null && !HasKept) Copy.Replace(Import.Entries, LogPoint.Unknown);
        else if (Copy.Point != recovery.Point) Copy.Replace(entries, recovery.Point);
        recovery.Cancel();
        (recovery, Stage, copies) = (null, OwnerStage.Serving, new StateCopies(Group, rules, claim, host, wake));
        copies.Partners = partners;
        if (Silent != NodeId.None) copies.Avoid(Silent, turn.Monotonic);
        copies.Choose(Copy.Point, turn);
        Append([]);
        copies.Acknowledged = Copy.Point;
    }

    void Serve(Turn turn)
    {
        copies!.Choose(Copy.Point, turn);

        // Calls that are about to fail must not pile up behind the hung write.
        while (IsOpen && !host.ShouldGiveWay && waiting.TryDequeue(out var next))
        {
            calls++;
            var result = next.Execute();
            unconfirmed.Enqueue(next.Call with { Number = calls, Point = Copy.Point, Result = result });
        }
        if (copies.HasDropped)
        {
            copies.HasDropped = false;
            calls++;
            Append([]);
            copies.AfterDrop = Copy.Point;
            unconfirmed.Enqueue(new Call(null, turn.Monotonic + StateHost.Timeout) { Number = calls, Point = Copy.Point });
        }
        Save(turn);
        Respond(turn);
        copies.Flush(calls, durable, turn);
    }

    Reply Execute(StateCall call)
    {
        if (call is GetState get) return Copy.Find(get.Key) is { } entry ? new StateResult([entry]) : StateResult.Empty;
        if (call is ListState list) return StateResult.PageOf(Copy.List(list.Prefix, list.After));

        var changes = ((WriteState)call).Changes;
        if (host.Quota.Check(Copy.Growth(changes), Copy.Bytes) is { } tooLarge) return tooLarge;

        Append(changes);
        return StateResult.Empty;
    }

    void Save(Turn turn)
    {
        if (saved == Copy.Point) return;
        var point = saved = Copy.Point;
        Copy.Save(turn);
        host.Log.WhenDurable(turn, later =>
        {
            durable = point;
            wake(later);
        });
    }

    void Respond(Turn turn)
    {
        var confirmed = copies!.Confirmed;
        while (unconfirmed.TryPeek(out var call) && IsStored(call))
        {
            if (call.Reply is not null && copies.MustRaiseFloor)
            {
                copies.RaiseFloor(unconfirmed.Last(IsStored).Point);
                return;
            }

            Check.That(Copy.Sealed == claim.Epoch && call.Point >= responded);
            unconfirmed.Dequeue();
            responded = call.Point;
            WaitsSince = null;
            if (call.Point > copies.Acknowledged) copies.Acknowledged = call.Point;
            call.Reply?.Invoke(call.Result, turn);
        }

        bool IsStored(Call call) => call.Number <= confirmed && call.Point <= durable;
    }

    void TimeOut(Turn turn)
    {
        // A singleton cannot move to a sound host while its run waits for a call.
        var isHung = host.ShouldGiveWay;
        while (waiting.TryPeek(out var next) && (isHung || turn.Monotonic >= next.Call.Deadline)) Fail(waiting.Dequeue().Call);
        while (unconfirmed.TryPeek(out var next) && (isHung || turn.Monotonic >= next.Deadline)) Fail(unconfirmed.Dequeue());

        void Fail(Call call) => call.Reply?.Invoke(isHung ? new StateFailed(StateFailure.Unavailable, Why) : StateHost.TimedOut(Why), turn);
    }
}
