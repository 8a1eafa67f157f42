using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Crashes;

/// <summary>
/// Decides when a singleton, shard, tick or replica that is placed here may start, so that one which kills its process is found and set
/// aside. Times are Unix milliseconds. (protocols/crashing-work.md)
/// </summary>
sealed class CrashGuard(IMemberList members, WorkLedger ledger, Isolation isolation) : INodePart, IMemberObserver
{
    /// <summary>A slow disk or witness delays a start by this much at most. A crash may then go uncounted.</summary>
    const long RecordTimeout = 500;

    /// <summary>With so many shards or replicas set aside and none running, the fault is taken to be in the code that they share.</summary>
    const int BrokenSet = 3;

    /// <summary>Timers cannot be cancelled, so none is set for longer.</summary>
    const long MaxSleep = 60_000;

    const ulong SoonTimer = 1;

    /// <summary>A pass visits all work, so a host with much of it makes fewer: with 50,000, one a second, after a short burst.</summary>
    static readonly TimeSpan DelayPerWork = TimeSpan.FromMicroseconds(20), MaxBurst = TimeSpan.FromMilliseconds(200);

    readonly Dictionary<string, GuardedWork> works = new(StringComparer.Ordinal);
    long startedAt;
    Instant? armed;
    Instant nextPass;
    bool isStopping, isAdvanceDue;

    /// <summary>When some work next needs attention.</summary>
    public long? WakeAt { get; private set; }

    public ReadOnlySpan<MessageKind> Messages => [MessageKind.WorkRecords];

    public ReadOnlySpan<NodeTimerKind> Timers => [NodeTimerKind.WorkDue];

    public ReadOnlySpan<Type> Questions => new[] { typeof(BeginWork), typeof(EndWork), typeof(ReleaseWork) };

    CrashTrial Trial => field ??= new CrashTrial(isolation, AdvanceSoon);

    public void Start(Turn turn)
    {
        startedAt = turn.Wall.UnixMilliseconds;
        ledger.Load();
    }

    public void OnQuestion(RequestId id, Request question, Turn turn)
    {
        switch (question)
        {
            case BeginWork begin:
                Begin(id, begin, turn);
                break;
            case EndWork end:
                End(end, turn);
                turn.Reply(id, new WorkAccepted());
                break;
            case ReleaseWork release:
                turn.Reply(id, new WorkReleased(Release(release.Name, turn)));
                break;
        }
    }

    public void OnMessage(in Message message, Turn turn)
    {
        ledger.OnRecords(Codec.Read<WorkRecords>(message.Body), message.Sender, message.From, turn);
        AdvanceSoon(turn);
    }

    public void OnMember(in MemberChange change, Turn turn)
    {
        if (change is { Before: { } before, After: { } after } && before.State == after.State && before.Incarnation == after.Incarnation
            && WorkLedger.IsPeer(before) == WorkLedger.IsPeer(after)) return;
        ledger.OnMember(change);
        if (ledger.All.Count > 0) AdvanceSoon(turn);
    }

    public void OnTimer(NodeTimer timer, Turn turn)
    {
        if (timer.Subject == SoonTimer) isAdvanceDue = false;
        else if (armed?.Ticks == (long)timer.Epoch) armed = null;
        else return;
        Advance(turn);
    }

    public void OnClockStep(long step, Turn turn)
    {
        startedAt += step;
        Trial.OnClockStep(step);
        foreach (var work in works.Values) work.Since = Math.Max(0, work.Since + step);
        if (works.Count > 0) AdvanceSoon(turn);
    }

    /// <summary>The end of this process is expected from now on, also if it has to be killed.</summary>
    public void OnStop(Turn turn)
    {
        isStopping = true;
        if (works.Count > 0) Advance(turn);
    }

    public void OnSettled(Turn turn)
    {
        if (WakeAt is not { } at) return;
        var wait = TimeSpan.FromMilliseconds(Math.Clamp(at - turn.Wall.UnixMilliseconds, 1, MaxSleep));

        // The two clocks drift apart, which is no reason for another timer in each turn.
        if (armed <= turn.Monotonic + wait + TimeSpan.FromMilliseconds(100)) return;
        armed = turn.Monotonic + wait;
        turn.Wake(new NodeTimer(NodeTimerKind.WorkDue, 0, (ulong)armed.Value.Ticks), wait);
    }

    public void CheckHealth(List<HealthProblem> problems, Now now) => CrashReports.CheckHealth(ledger, problems);

    void Begin(RequestId id, BeginWork run, Turn turn)
    {
        var now = turn.Wall.UnixMilliseconds;

        // The voters have recorded this tick, and a crash shows as its second attempt. So most ticks cost nothing here.
        if (run.Attempt == 1 && !ledger.HistoryOf(run.Key, now).IsSuspect)
        {
            turn.Reply(id, new WorkAccepted());
            return;
        }
        if (!works.TryGetValue(run.Key, out var work)) works.Add(run.Key, work = new GuardedWork(run, now));
        work.Add(run, id);
        AdvanceSoon(turn);
    }

    void End(EndWork end, Turn turn)
    {
        if (!works.TryGetValue(end.Run.Key, out var work)) return;
        if (end.HasFinished && (end.Run.Tick == 0 || end.Run.Tick == work.History.Tick)) Clear(work, turn);
        work.Remove(end.Run, turn);
        if (work.Step == WorkStep.Waiting && ledger.Active(work.Key)?.Status.Host == ledger.Self) WriteIdle(work.Key, work.History, turn);
        if (work.IsEmpty) works.Remove(work.Key);
        AdvanceSoon(turn);
    }

    int Release(string name, Turn turn)
    {
        string[] keys = [.. from record in ledger.All
                            where WorkRecord.SetOf(record.Key).Split(' ')[^1] == name
                            where ledger.HistoryOf(record.Key, turn.Wall.UnixMilliseconds).IsSuspect
                            where ledger.Active(record.Key) is not { Status.State: WorkState.Running }
                            select record.Key];
        foreach (var key in keys) WriteIdle(key, default, turn);
        AdvanceSoon(turn);
        return keys.Length;
    }

    void Advance(Turn turn)
    {
        var now = turn.Wall.UnixMilliseconds;
        WakeAt = null;
        List<GuardedWork> ready = [];
        foreach (var work in works.Values)
        {
            UpdateHistory(work, now, turn);
            if (work.Step != WorkStep.Waiting || (work.History.IsSuspect && (isStopping || !HasCome(NotBefore(work), now)))) continue;
            if (work.History.NeedsTrial) ready.Add(work);
            else work.Record(now);
        }
        foreach (var set in ready.ToLookup(work => WorkRecord.SetOf(work.Key)))
            if (!HasCome(SetNotBefore(set.Key, set.First(), now), now)) ready = [.. ready.Except(set)];
        if (Trial.Advance(ready, works.Values, now, turn) is { } at) WakeBy(at);
        var suspects = works.Values.Count(work => work.Step != WorkStep.Waiting && work.History.IsSuspect);
        foreach (var work in works.Values)
        {
            Publish(work, suspects, now, turn);
            if (work.Step == WorkStep.Waiting) CrashReports.LogWaiting(work, turn);
            else if (work.Step == WorkStep.Running || isStopping || ledger.IsConfirmed(work.Written.Batch, work.History.IsSuspect)
                || HasCome(work.Since + RecordTimeout, now)) work.Run(turn);
        }
        ledger.Flush(turn, AdvanceSoon);
    }

    void UpdateHistory(GuardedWork work, long now, Turn turn)
    {
        if (work.Step == WorkStep.Running)
        {
            if (work.History.Score == 0) return;
            if (ledger.IsAlive(work.History.Victim) || (!work.Lead.IsTick && HasCome(work.Since + work.History.Probation, now)))
                Clear(work, turn);
            return;
        }
        var known = ledger.HistoryOf(work.Key, now);
        if (known != work.History && work.Step == WorkStep.Recording) work.Wait(now); // A witness knew better.
        work.History = known;
    }

    long NotBefore(GuardedWork suspect)
    {
        var history = suspect.History;
        var delay = history.Delay(suspect.Lead.Build);

        // A process that started after the crash shows that something restarts the hosts.
        if (members.Live.Length == 1 && history.Victim.Node != members.Self && startedAt <= history.At)
        {
            // A host that dies within 5 s of starting the work is hardly chance.
            var mayBeChance = history.IsWeak && ledger.HasLasted(suspect.Key);
            delay = Math.Max(delay, mayBeChance ? CrashHistory.MaxWeakWait : CrashHistory.LastHostWait);
        }
        var notBefore = suspect.After(history.At, delay);

        // One host at a time takes the risk. The other may be dead already, without anybody knowing yet.
        if (ledger.Active(suspect.Key) is not { Status.State: WorkState.Running } other || other.Status.Host == ledger.Self)
            return notBefore;
        var provenAt = Math.Min(other.At, suspect.Since + delay) + history.Probation + CrashHistory.BackOff;
        return Math.Max(notBefore, Math.Min(provenAt, suspect.WaitsUntil));
    }

    /// <summary>Without this, a fault in all of 1,000 shards would take 2,000 crashes.</summary>
    long SetNotBefore(string set, GuardedWork suspect, long now)
    {
        var build = suspect.Lead.Build;
        string[] keys = [.. ledger.All.Select(record => record.Key).Where(key => WorkRecord.SetOf(key) == set)];
        var aside = keys.Select(key => ledger.HistoryOf(key, now)).Where(history => history.IsSetAsideFor(build)).ToArray();
        return aside.Length < BrokenSet || keys.Any(key => ledger.Active(key)?.Status is { State: WorkState.Running, History.Score: 0 })
            ? 0
            : aside.Max(history => Math.Min(history.At, now) + history.Delay(build));
    }

    void Publish(GuardedWork work, int suspects, long now, Turn turn)
    {
        var holder = ledger.Active(work.Key)?.Status.Host;
        if (isStopping)
        {
            if (holder == ledger.Self) WriteIdle(work.Key, work.History, turn);
            return;
        }
        var status = work.Step == WorkStep.Waiting
            ? new WorkStatus(ledger.Self, WorkState.Waiting, work.History, work.History)
            : new WorkStatus(ledger.Self, WorkState.Running, work.History, IfLost(work, suspects, now));

        // Two hosts can have the same work, as after a partition, and must not overwrite each other for ever.
        if (holder is not null && (status == work.Written.Status || (holder != ledger.Self && work.Step == WorkStep.Waiting))) return;

        // The same holds if each takes the other for dead.
        if (status == work.Written.Status && work.Step != WorkStep.Recording && !HasCome(work.Written.At + RecordTimeout, now)) return;
        ledger.Write(work.Key, status, turn);
        work.Written = (status, ledger.Batch, now);
    }

    CrashHistory IfLost(GuardedWork work, int suspects, long now)
    {
        var lastStage = CrashHistory.StageEnds.Length - (work.Lead.IsTick ? 1 : 0);
        var stage = Math.Min(lastStage, CrashHistory.StageOf(now - work.Since));

        // In whole seconds, so that the runs which started together are written together.
        if (stage < lastStage) WakeBy((work.Since + CrashHistory.StageEnds[stage] + 999) / 1000 * 1000);
        return Trial.IfLost(work, work.History.AfterCrash(work.Lead, work.Since, stage, ledger.Self).Among(suspects));
    }

    void WriteIdle(string key, CrashHistory history, Turn turn) =>
        ledger.Write(key, new WorkStatus(ledger.Self, WorkState.Idle, history, history), turn);

    static void Clear(GuardedWork work, Turn turn)
    {
        work.History = default;
        CrashReports.LogCleared(work, turn);
    }

    /// <summary>If not, it looks again then.</summary>
    bool HasCome(long at, long now)
    {
        if (at > now) WakeBy(at);
        return at <= now;
    }

    void WakeBy(long at) => WakeAt = Math.Min(at, WakeAt ?? at);

    /// <summary>By a timer, so that many shards which start at once share one pass and one message.</summary>
    void AdvanceSoon(Turn turn)
    {
        if (isAdvanceDue) return;
        isAdvanceDue = true;
        var now = turn.Monotonic;
        if (nextPass < now - MaxBurst) nextPass = now - MaxBurst;
        nextPass += DelayPerWork * works.Count;
        turn.Wake(new NodeTimer(NodeTimerKind.WorkDue, SoonTimer), nextPass > now ? nextPass - now : TimeSpan.Zero);
    }
}
