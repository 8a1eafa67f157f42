using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Schedules;

/// <summary>Runs the schedules that the host app declares, and triggers or reads those of any host. (protocols/schedules.md)</summary>
/// <remarks>Inputs: the requests beside <see cref="DeclareSchedule"/>, the timer ScheduleDue. Outputs: events for the host.</remarks>
sealed class Scheduler(ScheduleContext context, SlotTable tables) : INodePart, IMemberObserver
{
    /// <summary>A timer counts monotonic time, and the wall clock may be set meanwhile.</summary>
    const long MaxSleep = 10_000;

    readonly List<DeclaredSchedule> schedules = [];
    ulong seenVersion;
    long lastLook;
    Instant? armed;
    bool hadMajority;

    /// <summary>When a schedule next needs attention, in Unix milliseconds.</summary>
    public long? WakeAt { get; private set; }

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.TickStarted];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.ScheduleDue];

    public ReadOnlySpan<Type> Questions => new[]
    {
        typeof(DeclareSchedule), typeof(StopSchedules), typeof(TriggerSchedule), typeof(ReadSchedule), typeof(EndTick),
        typeof(RestoreSchedule), typeof(SetSchedulePaused),
    };

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        context.IsDirty = true;
        switch (question)
        {
            case DeclareSchedule declare:
                if (schedules.Count == 0) context.MajorityChangedAt = context.Now(turn);
                schedules.Add(new DeclaredSchedule(declare.Spec, context.Now(turn), context));
                turn.Reply(id, new ScheduleAccepted());
                break;
            case StopSchedules:
                context.IsStopping = true;
                turn.Reply(id, new ScheduleAccepted());
                break;
            case EndTick end:
                schedules.Select(schedule => schedule.Runner(end.Id)).OfType<TickRunner>().Single().OnEnded(id, end, turn);
                break;
            case TriggerSchedule trigger:
                Trigger(id, trigger.Name, turn);
                break;
            case SetSchedulePaused pause:
                SetPaused(id, pause, turn);
                break;
            case RestoreSchedule restore:
                context.Registers.Update(
                    ScheduleContext.RegisterOf(restore.Name), (text, _) => restore.State.RestoreOver(ScheduleJson.Read(text))?.Write(),
                    turn, (result, later) => later.Reply(
                        id, result.Error is { } error ? new Refused(RefusedBecause.Unavailable, error) : new ScheduleAccepted()));
                break;
            case ReadSchedule read:
                turn.Reply(id, Read(read.Name, context.Now(turn)) is { } state ? new ScheduleIs(state) : Unknown(read.Name));
                break;
        }
    }

    public void OnMessage(in Message message, Turn turn)
    {
        var started = Codec.Read<TickStarted>(message.Body);
        schedules.Find(schedule => schedule.Hash == started.Schedule)?.Record.OnRanUnlocked(started.At);
        context.IsDirty = true;
    }

    public void OnMember(in MemberChange change, Turn turn) => context.IsDirty |= change.ChangesLiveness;

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (armed?.Ticks == (long)timer.Epoch) armed = null;
    }

    public void OnClockStep(long step, Turn turn)
    {
        context.IsDirty = true;
        context.MajorityChangedAt += step;
        foreach (var schedule in schedules) schedule.Record.OnClockStep(step);
    }

    public void OnSettled(Turn turn)
    {
        if (schedules.Count == 0 || turn.Now.IsWallUncertain) return;
        var now = context.Now(turn);
        if (context.IsDirty || seenVersion != tables.Version || now >= WakeAt || now < lastLook) Advance(now, turn);
        if (WakeAt is not { } wakeAt) return;
        var wait = TimeSpan.FromMilliseconds(Math.Clamp(wakeAt - now, 1, MaxSleep));
        if (armed <= turn.Monotonic + wait + TimeSpan.FromMilliseconds(1)) return;
        armed = turn.Monotonic + wait;
        turn.Wake(new NodeTimer(NodeTimerKind.ScheduleDue, 0, (ulong)armed.Value.Ticks), wait);
    }

    public void CheckHealth(List<HealthProblem> problems, Now now) =>
        ScheduleHealth.Check(schedules, context, now.Wall.UnixMilliseconds, problems);

    public IEnumerable<ScheduleInfo> ListDeclared(Turn turn)
    {
        var now = context.Now(turn);
        return schedules.Select(one => new ScheduleInfo(one.Spec.Name, one.Spec.Text, one.Record.NextTick(one.Record.Known, now)));
    }

    /// <summary>The schedules of all hosts, also of those that are gone, from this node's gossiped copies.</summary>
    public ImmutableDictionary<string, ScheduleState> ListStored()
    {
        var first = ScheduleContext.RegisterOf("");
        return (from register in tables.Objects.Between(first, ScheduleContext.RegisterOf("~")).Select(held => held.Name).Distinct()
                let state = ScheduleJson.Read(context.Registers.Copy(register).Text)
                where state is not null
                select KeyValuePair.Create(register.Name[first.Name.Length..], state)).ToImmutableDictionary();
    }

    void Advance(long now, Turn turn)
    {
        (context.IsDirty, seenVersion, lastLook, WakeAt) = (false, tables.Version, now, null);
        if (hadMajority != context.HasMajority) (hadMajority, context.MajorityChangedAt) = (!hadMajority, now);
        foreach (var schedule in schedules)
            if (schedule.Advance(now, turn) is { } at && !(WakeAt <= at)) WakeAt = at;
    }

    ScheduleState? Read(string name, long now)
    {
        if (schedules.Find(one => one.Spec.Name == name)?.Record is not { } declared)
            return ScheduleJson.Read(context.Registers.Copy(ScheduleContext.RegisterOf(name)).Text);
        return declared.Known with { Next = declared.NextTick(declared.Known, now) };
    }

    void Trigger(RequestId id, string name, Turn turn)
    {
        var (declared, at) = (schedules.Find(one => one.Spec.Name == name), 0L);
        Refused? rejection = null;
        context.Registers.Update(ScheduleContext.RegisterOf(name), (text, later) =>
        {
            var state = ScheduleJson.Read(text) ?? declared?.Record.Known;
            rejection = state is null ? Unknown(name)
                : state.Triggers.Length < ScheduleState.MaxTriggers ? null
                : new Refused(RefusedBecause.TooLarge, $"{ScheduleState.MaxTriggers} triggered runs of {name} wait: try again later");
            if (rejection is not null) return null;
            at = Math.Max(context.Now(later), state!.LastTrigger + 1);
            declared?.OnTriggeredHere(at);
            return (state with { Triggers = state.Triggers.Add(at), LastTrigger = at }).Write();
        }, turn, (result, later) => later.Reply(
            id,
            result.Error is { } error ? new Refused(RefusedBecause.Unavailable, error)
                : (Reply?)rejection ?? new ScheduleTriggered(new TickId(at, IsTriggered: true))));
    }

    void SetPaused(RequestId id, SetSchedulePaused request, Turn turn)
    {
        var declared = schedules.Find(one => one.Spec.Name == request.Name)?.Record;
        ScheduleState? state = null;
        context.Registers.Update(ScheduleContext.RegisterOf(request.Name), (text, later) =>
        {
            state = ScheduleJson.Read(text) ?? declared?.Known;
            return state?.SetPaused(request.IsPaused, context.Now(later))?.Write();
        }, turn, (result, later) => later.Reply(
            id,
            result.Error is { } error ? new Refused(RefusedBecause.Unavailable, error)
                : state is null ? Unknown(request.Name) : new ScheduleAccepted()));
    }

    static Refused Unknown(string name) => new(RefusedBecause.NotFound, $"no host has declared a schedule '{name}': see AddSchedule");
}
