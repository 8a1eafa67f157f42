using Gossip.Core.Locks;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Schedules;

enum TickStep : byte { Locking, Claiming, Running, Recording, Done }

/// <summary>
/// Takes one tick through its steps: acquire the lock, claim the tick in the register, run it, record its end, release the lock.
/// A tick that is recorded as running while its lock is free was interrupted.
/// </summary>
/// <param name="only">The tick that the lock is for; null if the schedule has one lock, and the first due tick is taken.</param>
sealed class TickRunner(ScheduleRecord schedule, TickId? only, ScheduleContext context)
{
    const int MaxErrorBytes = 512;

    LockTicket? ticket;
    TickRun? run;
    RequestId? endRequest;

    public long Id { get; } = context.NextRunId();
    public TickId? Only => only;
    public TickStep Step { get; private set; }

    public void Lock(Turn turn)
    {
        var name = FormattableString.Invariant($"schedule/{schedule.Spec.Name}/{only?.At}/{only?.IsTriggered}");
        context.Locks.Acquire(ticket = new LockTicket(name, waits: true, OnLockChanged), turn);
    }

    /// <summary>Runs a tick without a lock or a record.</summary>
    public void RunUnlocked(TickRun unlocked, Turn turn) => Run(unlocked, turn);

    public void Finish(Turn turn)
    {
        (Step, context.IsDirty) = (TickStep.Done, true);
        if (ticket is not null) context.Locks.Release(ticket, turn);
        Respond(turn);
    }

    public void OnEnded(RequestId id, EndTick end, Turn turn)
    {
        endRequest = id;
        if (end.IsInterrupted || ticket is null)
        {
            Finish(turn);
            return;
        }
        Step = TickStep.Recording;
        run = run! with { EndedAt = context.Now(turn), Error = end.Error is null ? null : Codec.Cut(end.Error, MaxErrorBytes) };
        Record(turn);
    }

    void OnLockChanged(LockTicket changed, Turn turn)
    {
        if (changed.Status == LockStatus.Held) Claim(turn);
        else if (Step == TickStep.Running) turn.Signal(new CancelTick(Id));
    }

    void Claim(Turn turn)
    {
        Step = TickStep.Claiming;
        var token = ticket!.Token;
        TickRun? Own(ScheduleState? state) =>
            state?.Running.FirstOrDefault(one => one.Token == token && one.Host == context.Host && (only is null || one.Tick == only));
        schedule.Update((state, now) =>
        {
            // An earlier try may have been stored, although it reported an error.
            if (Own(state) is not null || ticket.Status != LockStatus.Held || context.IsStopping) return null;
            foreach (var tick in schedule.Pending(state, now))
                if ((only is null || tick == only) && (tick.At <= now || tick.IsTriggered || state.Running.Any(one => one.Tick == tick)))
                    return state.Start(tick, context.Host, token, now);
            return null;
        }, turn, (stored, later) =>
        {
            if (ticket.Status != LockStatus.Held || context.IsStopping) Finish(later);
            else if (stored is null) Claim(later);
            else if (Own(stored) is { } claimed) Run(claimed, later);
            else Finish(later);
        });
    }

    void Run(TickRun claimed, Turn turn)
    {
        (Step, run) = (TickStep.Running, claimed with { StartedAt = context.Now(turn) });
        turn.Signal(new RunTick(Id, schedule.Spec.Name, run));
    }

    /// <summary>Tries until it is stored, also without the lock: that may still spare the tick a second run.</summary>
    void Record(Turn turn) => schedule.Update((state, _) => state.End(run!, schedule.Spec), turn, (stored, later) =>
    {
        if (stored is not null) Finish(later);
        else
        {
            Respond(later);
            Record(later);
        }
    });

    void Respond(Turn turn)
    {
        if (endRequest is { } id) turn.Reply(id, new ScheduleAccepted());
        endRequest = null;
    }
}
