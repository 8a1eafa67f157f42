using Gossip.Core.Groups;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>The steps of an owner, in order. Code that never uses its state stays in the first, and costs nothing.</summary>
enum OwnerStage : byte { Unused, Claiming, Recovering, Serving, Closed }

/// <summary>
/// Serves the calls of one hold of a group's lock. Every call, also a read, is answered only after all copies have accepted this epoch
/// since it began, so no answer rests on the lock or on a clock.
/// </summary>
sealed class StateOwner
{
    /// <param name="Id">Null for a change that the owner makes by itself.</param>
    sealed record Call(RequestId? Id, Instant Deadline)
    {
        public long Number { get; init; }
        public LogPoint Point { get; init; }
        public Reply Result { get; init; } = StateResult.Empty;

        public void Reply(Reply reply, Turn turn)
        {
            if (Id is { } id) turn.Reply(id, reply);
        }
    }

    readonly StateHost host;
    readonly GroupRules rules;
    readonly StateClaim claim;
    readonly bool isRepair;
    readonly Action<Turn> wake;
    readonly Queue<(Call Call, StateCall Request)> waiting = [];
    readonly Queue<Call> unconfirmed = [];
    StateRecovery? recovery;
    StateCopies? copies;
    LogPoint durable, saved;
    long calls, recordedEpoch;

    /// <param name="token">Of the lock; null for an import or a repair.</param>
    public StateOwner(
        string group, long? token, GroupRules rules, StateHost host, Action<StateOwner, Turn> wake, RepairTerms? repair = null)
    {
        (Group, Token, this.rules, this.host, this.wake) = (group, token, rules, host, turn => wake(this, turn));
        claim = new StateClaim(group, token, repair, host, this.wake);
        isRepair = repair is not null;
    }

    public string Group { get; }

    public long? Token { get; }

    /// <summary>Of an import: what replaces the state.</summary>
    public StateEntry[]? Imported { get; init; }

    public OwnerStage Stage { get; private set; }

    public bool IsOpen => copies is { IsOpen: true };

    public bool IsSingleCopy => copies is { IsSingle: true };

    /// <inheritdoc cref="StateCopies.NeedsUpgrade"/>
    public bool NeedsUpgrade => copies is { NeedsUpgrade: true };

    public bool IsLost => recovery is { IsLost: true };

    /// <inheritdoc cref="StateRecovery.IsMissing"/>
    public bool IsMissing => recovery is { IsMissing: true, Entries: null };

    /// <summary>It cannot go on until an operator acts, or a host returns.</summary>
    public bool IsStuck => IsMissing || claim.Error == GroupRecords.Full;

    /// <summary>It is on its way to a record that names the copies that it wants.</summary>
    public bool IsCopying => Stage is not (OwnerStage.Unused or OwnerStage.Closed) && !IsStuck && copies is not { IsSettled: true };

    /// <summary>Since when it has been unable to answer.</summary>
    public Instant? WaitsSince { get; private set; }

    /// <summary>For people: what it waits for.</summary>
    public string Why => copies?.Why ?? recovery?.Why ?? claim.Error ?? "the voters have not stored its owner yet";

    public bool IsAtRest => Stage is OwnerStage.Unused or OwnerStage.Closed || (copies is { IsAtRest: true } && WaitsSince is null);

    StateCopy Copy => field ??= host.Server.CopyOf(Group);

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

    public void OnCall(RequestId id, StateCall request, Turn turn)
    {
        waiting.Enqueue((new Call(id, turn.Monotonic + StateHost.Timeout), request));
        Open(turn);
    }

    public void Flush(Turn turn)
    {
        if (Stage is OwnerStage.Unused or OwnerStage.Closed) return;
        var rejectedAt = recovery?.SupersededBy ?? copies?.SupersededBy ?? 0;
        var latest = Math.Max(rejectedAt, Math.Max(Copy.Sealed, recordedEpoch));
        if (claim.Epoch > 0 && (rejectedAt > 0 || latest > claim.Epoch)) OnSuperseded(latest, turn);
        var isHandedOver = Stage == OwnerStage.Serving && Copy.IsFrozen;
        if (claim.IsLost || Stage == OwnerStage.Closed || isHandedOver || Copy.IsRemoved)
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
        while (waiting.TryDequeue(out var next)) next.Call.Reply(NotOwner(Group), turn);
        while (unconfirmed.TryDequeue(out var call))
            call.Reply(new StateFailed(StateFailure.Unavailable, "this run has lost it during the call"), turn);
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
        recovery = new StateRecovery(Group, claim.Epoch, claim.Found, host, wake)
        {
            // Nobody waits for a state without an owner, so a standing AcceptLoss is no reason to give it up.
            AcceptsLoss = host.Config.AcceptsLoss && !isRepair,
            IsLossConfirmed = Imported is not null || host.Losses.IsAccepted(claim.Found),
            Since = isRepair ? host.Holders.ChangedAt : null,
        };
    }

    void Recover(Turn turn)
    {
        recovery!.Advance(turn);
        while (recovery.IsLost && recovery.Entries is null && waiting.TryDequeue(out var next))
            next.Call.Reply(new StateFailed(StateFailure.Lost, recovery.Why), turn);
        if (recovery.Entries is not { } entries) return;
        Check.That(Copy.Sealed == claim.Epoch && recovery.Point.Epoch < claim.Epoch);
        if (Imported is not null) Copy.Replace(Imported, LogPoint.Unknown);
        else if (Copy.Point != recovery.Point) Copy.Replace(entries, recovery.Point);
        recovery.Cancel();
        (recovery, Stage, copies) = (null, OwnerStage.Serving, new StateCopies(Group, rules, claim, host, wake));
        copies.Choose(Copy.Point, turn);
        Append([]);
        copies.Acknowledged = Copy.Point;
    }

    void Serve(Turn turn)
    {
        copies!.Choose(Copy.Point, turn);
        while (IsOpen && waiting.TryDequeue(out var next))
        {
            calls++;
            var result = Execute(next.Request);
            unconfirmed.Enqueue(next.Call with { Number = calls, Point = Copy.Point, Result = result });
        }
        if (copies.HasDropped)
        {
            copies.HasDropped = false;
            calls++;
            Append([]);
            unconfirmed.Enqueue(new Call(null, turn.Monotonic + StateHost.Timeout) { Number = calls, Point = Copy.Point });
        }
        Save(turn);
        Respond(turn);
        copies.Flush(calls, durable, turn);
    }

    Reply Execute(StateCall call)
    {
        if (call is GetState get) return Copy.Find(get.Key) is { } entry ? new StateResult([entry]) : StateResult.Empty;
        if (call is ListState list)
        {
            var matches = Copy.From(list.After is null ? list.Prefix : list.After + '\0')
                .TakeWhile(entry => entry.Key.StartsWith(list.Prefix, StringComparison.Ordinal));
            var page = StateEntry.Page(matches);
            return new StateResult(page, HasMore: matches.Skip(page.Length).Any());
        }
        var changes = ((WriteState)call).Changes;
        var growth = Copy.Growth(changes);
        if (growth > 0 && Copy.Bytes + growth > StateLimits.GroupBytes)
            return new StateFailed(
                StateFailure.TooLarge, $"it would exceed {StateLimits.GroupBytes >> 20} MiB. Delete keys, or use more shards");
        if (growth > 0 && host.Server.Bytes + growth > StateLimits.HostBytes)
            return new StateFailed(
                StateFailure.TooLarge, $"all state on this host would exceed {StateLimits.HostBytes >> 20} MiB. Delete keys, or add hosts");
        Append(changes);
        return StateResult.Empty;
    }

    void Append(StateEntry[] changes)
    {
        Copy.Append(changes, new LogPoint(claim.Epoch, Copy.Point.Seq + 1));
        copies!.Append(changes, Copy.Point, calls);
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
        while (unconfirmed.TryPeek(out var call) && call.Number <= confirmed && call.Point <= durable)
        {
            Check.That(Copy.Sealed == claim.Epoch && call.Point >= copies.Acknowledged);
            unconfirmed.Dequeue();
            (copies.Acknowledged, WaitsSince) = (call.Point, null);
            call.Reply(call.Result, turn);
        }
    }

    void TimeOut(Turn turn)
    {
        while (waiting.TryPeek(out var next) && turn.Monotonic >= next.Call.Deadline) Fail(waiting.Dequeue().Call);
        while (unconfirmed.TryPeek(out var next) && turn.Monotonic >= next.Deadline) Fail(unconfirmed.Dequeue());

        void Fail(Call call) => call.Reply(StateHost.TimedOut(Why), turn);
    }
}
