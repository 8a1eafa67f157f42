using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Gives due items to the hosts with free slots, applies their reports, and takes items back from lost hosts.</summary>
sealed class QueueDispatcher(string queue, QueueHost host, QueueReplica replica)
{
    public const string SetAside = "QueueItemSetAside";

    /// <summary>For a live member that no longer pulls, such as one that restarted without the handler.</summary>
    static readonly TimeSpan WorkerTimeout = TimeSpan.FromSeconds(10);

    readonly QueueStore store = replica.Store;
    readonly List<WorkerSession> sessions = [];
    readonly ReadyItems ready = new(host, replica.Store);
    readonly RunOutcomes outcomes = new(host);
    readonly StartPacer pacer = new();
    bool hasWaiting;
    int next;
    Instant checkAt;

    /// <summary>From the last pull.</summary>
    public QueuePolicy Policy { get; private set; } = queue == ScheduleQueue.Name ? ScheduleQueue.Policy : QueuePolicy.Default;

    /// <summary>In Unix milliseconds, while the rate limit holds an item back.</summary>
    public long? RateLimitedUntil { get; private set; }

    public bool IsPaused { get; set; }

    public bool IsIdle => sessions.Count == 0;

    public long Needed
    {
        get
        {
            var needed = -1L;
            foreach (var session in sessions) needed = Math.Max(needed, session.Needed);
            return needed;
        }
    }

    /// <summary>Silence during a takeover says nothing about the workers.</summary>
    public void Resume(Turn turn)
    {
        foreach (var session in sessions) session.HeardAt = turn.Monotonic;
        pacer.Resume(store.Activity.LastStart);
        // A cancelled handler may still be stopping. Its host's first heartbeat tells.
        foreach (var item in store.KeysIn(ItemStage.Cancelled).Keys.Select(key => store.Index.Find(key)!.Item))
            if (item.Details.Runs is [.., { Result: RunResult.Interrupted } run] && run.EndedAt == item.Since.UnixMilliseconds
                && IsLive(NodeId.Of(run.Node)))
                ready.OnStopping(item, SessionOf(NodeId.Of(run.Node), turn).Worker);
    }

    /// <summary>The next owner must not take a grant that was never sent for a crash.</summary>
    public void Resign(WallTime now)
    {
        foreach (var session in sessions) Withdraw(session, now);
    }

    public void OnPull(NodeId worker, in QueuePull pull, Turn turn)
    {
        var session = SessionOf(worker, turn);
        (Policy, session.HeardAt) = (pull.Policy, turn.Monotonic);
        var isKnown = session.OnPull(pull);
        foreach (var report in pull.Reports)
        {
            Apply(session, report, turn.Wall);
            if (report.Outcome != RunOutcome.Progress) session.Confirm(new QueueRun(report.Key, report.Version), store.Changes);
        }
        if (isKnown && pull.IsHeartbeat) OnHeartbeat(session, pull.Held, turn);
    }

    public void Cancel(QueueItem running)
    {
        if (sessions.Find(session => session.Worker == running.Runner) is not { } session) return;
        session.Cancel(new QueueRun(running.Key, running.Version));
        ready.OnStopping(running, running.Runner);
    }

    public void Assign(bool hasOldHosts, Turn turn)
    {
        if (turn.Monotonic >= checkAt) CheckWorkers(turn);
        if (sessions.Count > 0) host.FlushAt(checkAt, turn);
        ready.Advance(turn);
        hasWaiting = false;
        RateLimitedUntil = null;
        if (IsPaused) return;
        var maxRunning = ReadLimits();
        var now = turn.Wall;
        while (store.Index.Running.Count + ready.Stopping < maxRunning && ready.First(now) is { } item)
        {
            RateLimitedUntil = pacer.WaitUntil(now.UnixMilliseconds, sessions.Sum(session => session.ReservedCount));
            if (RateLimitedUntil is { } until)
            {
                host.FlushAt(new WallTime(until), turn);
                return;
            }
            if (NextWithRoom() is not { } session)
            {
                hasWaiting = store.Index.Owned != QueueSlots.All;
                return;
            }
            var isLimited = maxRunning < int.MaxValue;
            if (hasOldHosts) Grant(item, item.Details, session, isLimited, now);
            else if (item.Interruptions > 0 && !MayRisk(item, session, now))
                store.Merge(item.To(ItemState.Waiting, now, 500 + host.Random.Below(1500)), now);
            else if (ItemCrashRules.IsSuspect(item))
                Grant(item, item.Details with { Isolation = IsolationStep.Requested }, session, isLimited, now);
            else Grant(item, RunRecord.Start(item, NameOf(session), session.Boot, now), session, isLimited, now);
        }
    }

    public void Send(long safe, Turn turn)
    {
        foreach (var session in sessions)
        {
            var started = session.GrantStored(safe, store.Index);
            pacer.OnStarted(started, turn.Wall.UnixMilliseconds);
            if (started > 0 && RateLimitedUntil is not null) host.FlushSoon(turn);
            session.Send(queue, host, safe, hasWaiting, turn);
        }
    }

    /// <summary>The strictest limits of all workers count, so that they do not flap during a deployment.</summary>
    /// <returns>How many items may run.</returns>
    int ReadLimits()
    {
        var maxRunning = int.MaxValue;
        var slowest = QueuePolicy.Default;
        foreach (var session in sessions)
        {
            var policy = session.Policy;
            if (policy.MaxRunning > 0) maxRunning = Math.Min(maxRunning, policy.MaxRunning);
            if (policy.StartInterval > slowest.StartInterval) slowest = policy;
        }
        pacer.Limit(slowest.Rate, slowest.RatePeriod);
        return maxRunning;
    }

    /// <summary>Suspects take turns, so that several bad items do not crash all hosts at once.</summary>
    bool MayRisk(QueueItem item, WorkerSession session, WallTime now) =>
        !(ItemCrashRules.IsSuspect(item) && store.Index.Running.Any(entry => entry.Item.Details.Isolation != IsolationStep.None))
        && (sessions.Exists(other => other != session && IsLive(other.Worker))
            || ItemCrashRules.MayRunOnLastHost(item, NameOf(session), now));

    void Grant(QueueItem item, JobDetails details, WorkerSession session, bool isLimited, WallTime now)
    {
        item = item.To(ItemState.Running, now) with { Runner = session.Worker, Details = details };
        store.Merge(item, now);
        // The next owner must know of a start to keep a key's order or a limit, and to count a crash that takes this owner along.
        if (isLimited || details.KeyHash != 0 || session.Worker == host.Members.Self || item.Interruptions > 0)
        {
            session.Reserve(item, store.Changes);
            return;
        }
        session.Grant(item);
        pacer.OnStarted(1, now.UnixMilliseconds);
    }

    WorkerSession? NextWithRoom()
    {
        for (var left = sessions.Count; left > 0; left--)
        {
            var session = sessions[next = (next + 1) % sessions.Count];
            if (session.HasRoom && IsLive(session.Worker)) return session;
        }
        return null;
    }

    void OnHeartbeat(WorkerSession session, QueueRun[] runs, Turn turn)
    {
        var now = turn.Wall;
        var isStopping = host.Members.Find(session.Worker) is { Capacity.IsStopping: true };
        foreach (var run in runs)
        {
            if (store.Index.Find(run.Key)?.Item is not { } item) continue;
            if (item.State == ItemState.Cancelled)
            {
                session.Cancel(run);
                ready.OnStopping(item, session.Worker);
            }
            else if (isStopping && item.Runner == session.Worker && item.Details is { IsNone: false, IsRunnerStopping: false })
                store.Merge(item.Revise(item.Details with { IsRunnerStopping = true }), now);
            else if (item.Details.Isolation > IsolationStep.Requested
                && Math.Abs(now.UnixMilliseconds - item.Since.UnixMilliseconds) >= ItemCrashRules.WindowOf(item).TotalMilliseconds)
                store.Merge(item.Revise(item.Details with { Isolation = IsolationStep.None }), now);
        }
        if (store.Index.Running.Count + ready.Stopping == 0) return;
        HashSet<Dot> held = [.. runs.Select(run => run.Key), .. session.Unseen];
        ready.OnStoppedAllBut(held, session.Worker);
        TakeBack(item => item.Runner == session.Worker && !held.Contains(item.Key), session.Boot, turn);
    }

    void Apply(WorkerSession session, in RunReport report, WallTime now)
    {
        if (report.Outcome != RunOutcome.Progress) ready.OnStopped(report.Key, session.Worker);
        if (store.Find(report.Key, now) is not { } entry) return;
        replica.Expedite(entry);
        if (entry.Item is not { IsFinal: false } item) return;
        // A success counts even if the item was taken back meanwhile.
        if (report.Outcome == RunOutcome.Succeeded)
        {
            if (item.Runner != session.Worker && sessions.Exists(other => other.Worker == item.Runner)) ready.OnStopping(item, item.Runner);
            store.Merge(outcomes.After(report, item, Policy, now), now);
        }
        else if (item.Runner != session.Worker || item.Version != report.Version) return;
        else if (report.Outcome == RunOutcome.Isolated && !IsPaused)
        {
            var step = report.Value == (long)IsolationStep.Alone ? IsolationStep.Alone : IsolationStep.Crowded;
            var details = RunRecord.Start(item, NameOf(session), session.Boot, now) with { Isolation = step };
            Grant(item, details, session, isLimited: false, now);
        }
        else store.Merge(outcomes.After(report, item, Policy, now), now);
    }

    void CheckWorkers(Turn turn)
    {
        var now = turn.Monotonic;
        checkAt = now + QueueHost.Heartbeat;
        // Items that an earlier owner granted keep running where they are.
        foreach (var entry in store.Index.Running) SessionOf(entry.Item.Runner, turn);
        foreach (var lost in sessions.FindAll(session => !IsLive(session.Worker) || now - session.HeardAt > WorkerTimeout))
        {
            sessions.Remove(lost);
            Withdraw(lost, turn.Wall);
            ready.OnStoppedAllBut([], lost.Worker);
            TakeBack(item => item.Runner == lost.Worker, liveBoot: 0, turn);
        }
    }

    void Withdraw(WorkerSession session, WallTime now)
    {
        foreach (var unsent in session.Reserved) store.Merge(RunOutcomes.Unstarted(unsent, now), now);
    }

    /// <param name="liveBoot">Of the worker's process, if it is there. What that process lacks, it never got.</param>
    void TakeBack(Func<QueueItem, bool> isLost, ulong liveBoot, Turn turn)
    {
        foreach (var item in store.Index.Running.Select(entry => entry.Item).Where(isLost).ToArray())
        {
            var hasStarted = item.Details.Isolation != IsolationStep.Requested && (liveBoot == 0 || liveBoot != item.Details.RunnerBoot);
            var taken = hasStarted ? ItemCrashRules.AfterLoss(item, turn.Wall) : RunOutcomes.Unstarted(item, turn.Wall);
            store.Merge(taken, turn.Wall);
            if (taken.State == ItemState.Dead)
                turn.Note(new NodeNote(NoteLevel.Warning, SetAside, queue, $"item {item.Id} is a dead letter: {taken.Error}"));
        }
    }

    string NameOf(WorkerSession session) => host.Members.Find(session.Worker)?.Name ?? "";

    bool IsLive(NodeId node) => host.Members.Find(node) is { IsLive: true };

    WorkerSession SessionOf(NodeId worker, Turn turn)
    {
        foreach (var session in sessions)
            if (session.Worker == worker) return session;
        sessions.Add(new WorkerSession(worker, host.NewToken()) { HeardAt = turn.Monotonic });
        return sessions[^1];
    }
}
