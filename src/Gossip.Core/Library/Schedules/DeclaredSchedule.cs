using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Schedules;

/// <summary>
/// Decides when this node tries to run a tick of one schedule. The host of the last tick tries on time, and the others a little later,
/// so a dead host delays a tick by that much and not by a lease term. The lock and the register decide who runs it.
/// </summary>
sealed class DeclaredSchedule(ScheduleSpec spec, long declaredAt, ScheduleContext context)
{
    /// <summary>Long enough for the first host's claim to arrive by gossip, most of the time.</summary>
    const long StandbyDelay = 700;

    /// <summary>Between the hosts of a side without a majority, in the order of the ring.</summary>
    const long UnlockedStagger = 200;

    /// <summary>The latest standby tries after 900 ms, and its claim needs <see cref="StandbyDelay"/> to arrive.</summary>
    const long YieldDelay = 1600;

    const int FailuresBeforeYield = 3;

    readonly List<TickRunner> runners = [];
    readonly long standbyDelay = StandbyDelay + (long)(StableHash.Mix(StableHash.Of(spec.Name), context.Members.Self.Value) % 200);
    TickRun? lastSeen;
    int ownFailures; // since the last success on any host
    long ownTrigger;
    long? futureSince;
    bool isRegistered, isRegistering, isStoringNext;

    public ScheduleSpec Spec => spec;
    public ScheduleRecord Record { get; } = new(spec, declaredAt, context);
    public ulong Hash { get; } = StableHash.Of(spec.Name);

    public TickRunner? Runner(long id) => runners.Find(runner => runner.Id == id);

    public void OnTriggeredHere(long at) => ownTrigger = at;

    /// <summary>Starts what is due, and returns when to look again; null if only a change of the state can make anything due.</summary>
    public long? Advance(long now, Turn turn)
    {
        Record.Refresh(now);
        CountFailures();
        runners.RemoveAll(runner => runner.Step == TickStep.Done);
        if (!isRegistered && !isRegistering && !context.IsStopping) Register(turn);
        if (isRegistered && !isStoringNext && context.HasMajority && LacksNext(Record.Known, now)) StoreNext(turn);
        var isUnlocked = !spec.NeedsMajority && !context.HasMajority;
        var wakeAt = RewindIfInFuture(now, isUnlocked, turn);
        if (isUnlocked && wakeAt is not null) return wakeAt;
        List<TickId?> due = [];
        if (isRegistered && !isUnlocked && !context.IsStopping)
            foreach (var tick in Record.Pending(Record.Known, now))
                if (TurnAt(tick) is var at && at <= now) due.Add(spec.AllowsOverlap ? tick : null);
                else if (!(wakeAt <= at)) wakeAt = at;
        foreach (var idle in runners.FindAll(runner => runner.Step == TickStep.Locking && !due.Contains(runner.Only))) idle.Finish(turn);
        foreach (var tick in due)
            if (!runners.Exists(runner => runner.Only == tick)) Add(tick).Lock(turn);
        return isUnlocked && !context.IsStopping ? AdvanceUnlocked(now, turn) : wakeAt;
    }

    /// <summary>Discards progress that a wrong clock stored. Returns when to look again, or null if there is no such progress.</summary>
    long? RewindIfInFuture(long now, bool isUnlocked, Turn turn)
    {
        if (!FutureTimes.IsFuture(Record.Known.Settled, now))
        {
            futureSince = null;
            return null;
        }
        var wait = (long)FutureTimes.ConfirmAfter.TotalMilliseconds;
        var since = Math.Min(futureSince ?? now, now);
        futureSince = since;
        if (now < since + wait) return since + wait;
        futureSince = now;
        turn.Note(new NodeNote(NoteLevel.Warning, "ScheduleRewound", spec.Name,
            "its last tick lies in the future, so a clock was wrong: it goes on from now"));
        if (isUnlocked)
        {
            Record.RewindLocally(since);
            return null;
        }
        Record.Update((stored, at) => FutureTimes.IsFuture(stored.Settled, at) ? stored.Rewind(since) : null, turn, (_, _) => { });
        return now + wait;
    }

    long TurnAt(TickId tick)
    {
        var isRunning = Record.Known.Running.Any(run => run.Tick == tick);
        var dueAt = isRunning || tick.IsTriggered ? Record.ChangedAt : tick.At;
        if (context.KeepsRestarting(context.Host)) return dueAt + standbyDelay + YieldDelay;
        if (isRunning) return dueAt + standbyDelay;
        var isFirst = Record.Known.Host is not { } host || host == context.Host || !context.Peers.CanRespond(NodeId.Of(host))
            || context.Members.Find(NodeId.Of(host))!.Capacity.IsStopping || tick == new TickId(ownTrigger, IsTriggered: true)
            || context.KeepsRestarting(host);
        return dueAt + (isFirst ? 0 : standbyDelay) + (Yields(isFirst) ? YieldDelay : 0);
    }

    void CountFailures()
    {
        if (Record.Known.LastRun is not { } last || last == lastSeen) return;
        lastSeen = last;
        if (last.Error is null) ownFailures = 0;
        else if (last.Host == context.Host) ownFailures++;
    }

    /// <summary>
    /// After every third failure, a host lets the standbys go first. Those that have failed too stay behind it, so a schedule that fails
    /// everywhere does not circle.
    /// </summary>
    bool Yields(bool isFirst) =>
        ownFailures >= FailuresBeforeYield && (!isFirst || ownFailures % FailuresBeforeYield == 0) && context.Members.Live.Length > 1;

    /// <summary>A changed expression applies from now on. Its past ticks were never due.</summary>
    void Register(Turn turn)
    {
        isRegistering = true;
        Record.Update(
            (stored, _) => stored.Spec == spec.Text
                ? null
                : stored with { Spec = spec.Text, Settled = Math.Max(stored.Settled, Record.DeclaredAt) },
            turn, (stored, _) => (isRegistering, isRegistered) = (false, stored is not null));
    }

    bool LacksNext(ScheduleState state, long now) => state.Next is null && Record.NextTick(state, now) is not null;

    /// <summary>The host that resumed the schedule may not declare it, and then cannot tell its next tick.</summary>
    void StoreNext(Turn turn)
    {
        isStoringNext = true;
        Record.Update((stored, now) => LacksNext(stored, now) ? stored : null, turn, (_, _) => isStoringNext = false);
    }

    long? AdvanceUnlocked(long now, Turn turn)
    {
        if (!spec.AllowsOverlap && runners.Exists(one => one.Step == TickStep.Running)) return null;
        if (Record.NextTick(Record.Known, now) is not { } next) return null;
        var rank = context.Members.Successor(context.Members.Self.Value);

        // The delay counts from the loss of the majority too, or all hosts would start an overdue tick at once.
        var at = Math.Max(next, context.MajorityChangedAt) + (UnlockedStagger * Math.Min(rank, 50));
        if (at > now) return at;
        Record.OnRanUnlocked(next);
        foreach (var member in context.Members.Live) context.Peers.Send(member.Id, new TickStarted(Hash, next), turn);
        var tick = new TickId(next, IsTriggered: false);
        Add(tick).RunUnlocked(new TickRun(tick, 1, context.Host, 0, now), turn);
        return now;
    }

    TickRunner Add(TickId? only)
    {
        runners.Add(new TickRunner(Record, only, context));
        return runners[^1];
    }
}
