using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Gives due items to the hosts with free slots, applies their reports, and takes items back from lost hosts.</summary>
sealed class QueueDispatcher(string queue, QueueHost host, QueueReplica replica)
{
    public const string SetAside = "QueueItemSetAside";

    /// <summary>For a live member that no longer pulls, such as one that restarted without the handler.</summary>
    static readonly TimeSpan WorkerTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Workers take a moment to find a new owner.</summary>
    static readonly TimeSpan FirstPullTimeout = TimeSpan.FromSeconds(3);

    readonly QueueStore store = replica.Store;
    readonly List<WorkerSession> sessions = [];
    readonly ReadyItems ready = new(host, replica.Store);
    readonly RunOutcomes outcomes = new(host);
    readonly StartPacer pacer = new();
    Instant checkAt, resumedAt;

    /// <summary>All that waits are retries that want another host.</summary>
    bool hasOnlyDeferred;

    public DispatchHealth Health { get; } = new(queue);

    public FailingHosts Failing => field ??= new FailingHosts(queue, host, store, sessions);

    WorkerChoice Choice => field ??= new WorkerChoice(host, store, sessions, Failing);

    /// <summary>From the last pull.</summary>
    public QueuePolicy Policy { get; private set; } = queue == ScheduleQueue.Name ? ScheduleQueue.Policy : QueuePolicy.Default;

    /// <summary>In Unix milliseconds, while the rate limit holds an item back.</summary>
    public long? RateLimitedUntil { get; private set; }

    public bool IsPaused { get; set; }

    public bool IsIdle => sessions.Count == 0;

    /// <summary>A deletion cannot be undone, so the worker that keeps dead letters longest counts. 0 is for ever.</summary>
    public long DeadLetterRetention => IsIdle || sessions.Exists(session => session.Policy.DeadLetterRetention == 0) ? 0
        : sessions.Max(session => session.Policy.DeadLetterRetention);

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
        resumedAt = turn.Monotonic;
        pacer.Resume(store.Activity.LastStart);
        // A cancelled handler may still be stopping. Its host's first heartbeat tells.
        foreach (var item in store.KeysIn(ItemStage.Cancelled).Keys.Select(key => store.Index.Find(key)!.Item))
            if (item.Details.Runs is [.., { Result: RunResult.Interrupted } run] && run.EndedAt == item.Since.UnixMilliseconds
                && host.IsLive(NodeId.Of(run.Node)))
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
            Health.OnReport(report, turn.Monotonic);
            // A backlog that keeps failing must not fill a disk with its stack traces.
            var lacksRoom = report.Exception.Length > 0 && (host.HeldBytes > host.MaxHeldBytes / 2 || replica.HasFullPeer);
            Apply(session, lacksRoom ? report with { Exception = "" } : report, turn);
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

    /// <param name="waitsForBackup">See <see cref="QueueSnapshots.IsFull"/>.</param>
    public void Assign(bool waitsForBackup, Turn turn)
    {
        if (turn.Monotonic >= checkAt) CheckWorkers(turn);
        if (sessions.Count > 0) host.FlushAt(checkAt, turn);
        if (host.Pager.IsBehind) return;
        Failing.Judge(turn);
        ready.Advance(turn);
        hasOnlyDeferred = false;
        RateLimitedUntil = null;
        var obstacle = IsPaused ? QueueObstacle.Paused : waitsForBackup ? QueueObstacle.Backup : GrantReady(turn);
        Health.OnAssigned(obstacle, turn);
    }

    public void Send(long safe, Turn turn)
    {
        foreach (var session in sessions)
        {
            var started = session.GrantStored(safe, store.Index);
            pacer.OnStarted(started, turn.Wall.UnixMilliseconds);
            if (started > 0 && RateLimitedUntil is not null) host.FlushSoon(turn);
            var hasWaiting = Health.Obstacle is QueueObstacle.Busy or QueueObstacle.TooLarge
                && (store.Index.Owned != QueueSlots.All || session.Policy.PullsOnDemand);
            session.Send(queue, host, safe, hasWaiting && WouldGetItem(session, turn.Monotonic), turn);
        }
    }

    /// <summary>A host that hears of waiting items keeps capacity for them, which its other queues then lack.</summary>
    bool WouldGetItem(WorkerSession session, Instant now) =>
        session.Results.MayGetJob(now) && (!hasOnlyDeferred || Choice.HasDeferredFor(session, now));

    /// <returns>What keeps the next item from starting.</returns>
    QueueObstacle GrantReady(Turn turn)
    {
        var maxRunning = ReadLimits();
        var isLimited = maxRunning < int.MaxValue;
        var now = turn.Wall;
        while ((Choice.NextDeferred(ready, turn) ?? ready.First(Policy.Retention, now)) is { } item)
        {
            if (store.Index.Running.Count + ready.Stopping >= maxRunning) return QueueObstacle.ConcurrencyLimit;
            RateLimitedUntil = pacer.WaitUntil(now.UnixMilliseconds, sessions.Sum(session => session.ReservedCount));
            if (RateLimitedUntil is { } until)
            {
                host.FlushAt(new WallTime(until), turn);
                return QueueObstacle.RateLimit;
            }
            var session = Choice.Choose(item, Policy, turn, out var isDeferred);
            if (isDeferred) continue;
            if (session is null) return WhyNoRoom(turn.Monotonic);

            session.Results.OnGranted(turn.Monotonic);
            if (item.Interruptions > 0) GrantAfterLoss(item, session, isLimited, turn);
            else Grant(item, RunRecord.Start(item, NameOf(session), session.Boot, now), session, isLimited, now);
        }
        hasOnlyDeferred = Choice.HasDeferred;
        return hasOnlyDeferred ? QueueObstacle.Busy : QueueObstacle.None;
    }

    QueueObstacle WhyNoRoom(Instant now)
    {
        if (sessions.Count == 0) return now - resumedAt < FirstPullTimeout ? QueueObstacle.None : QueueObstacle.NoHandler;
        return sessions.TrueForAll(session => session.Policy.IsHostTooSmall) ? QueueObstacle.TooLarge : QueueObstacle.Busy;
    }

    /// <summary>The strictest limits of all workers count, so that they do not flap during a deployment.</summary>
    /// <returns>How many items may run.</returns>
    int ReadLimits()
    {
        var maxRunning = int.MaxValue;
        var extraBurst = int.MaxValue;
        var slowest = QueuePolicy.Default;
        foreach (var session in sessions)
        {
            var policy = session.Policy;
            if (policy.MaxRunning > 0) maxRunning = Math.Min(maxRunning, policy.MaxRunning);
            if (policy.StartInterval > slowest.StartInterval) slowest = policy;
            if (policy.Rate > 0) extraBurst = Math.Min(extraBurst, policy.ExtraBurst);
        }
        pacer.Limit(slowest.Rate, slowest.RatePeriod, extraBurst);
        return maxRunning;
    }

    void GrantAfterLoss(QueueItem item, WorkerSession offered, bool isLimited, Turn turn)
    {
        var now = turn.Wall;
        var session = ItemCrashRules.IsSuspect(item) ? TrialHost(item, offered, now) : offered;
        if (session is null || !MayRisk(item, session, now))
        {
            if (ItemCrashRules.IsSuspect(item)) Health.OnSuspectWaits(turn.Monotonic);
            store.Merge(item.To(ItemState.Waiting, now, 500 + host.Random.Below(1500)), now);
        }
        else if (ItemCrashRules.MustRunAlone(item))
            Grant(item, item.Details with { Isolation = IsolationStep.Requested }, session, isLimited, now);
        else Grant(item, RunRecord.Start(item, NameOf(session), session.Boot, now), session, isLimited, now);
    }

    /// <summary>Suspects share one host, so that several bad items do not crash all hosts at once.</summary>
    /// <returns>Null if the suspect must wait for its turn.</returns>
    WorkerSession? TrialHost(QueueItem suspect, WorkerSession offered, WallTime now)
    {
        var trial = store.Index.Running.Select(entry => entry.Item).Where(item => ItemCrashRules.IsOnTrial(item, now)).ToList();
        if (!ItemCrashRules.MayJoin(suspect, trial)) return null;
        if (trial is not [var first, ..]) return offered;
        // To wait for that host in a busy queue would cost the item its place, which is too much after only two losses.
        return sessions.Find(session => session.Worker == first.Runner && session.HasRoom)
            ?? (ItemCrashRules.TakesTurns(suspect) ? null : offered);
    }

    bool MayRisk(QueueItem item, WorkerSession session, WallTime now) =>
        sessions.Exists(other => other != session && host.IsLive(other.Worker))
        || ItemCrashRules.MayRunOnLastHost(item, NameOf(session), now);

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

    void OnHeartbeat(WorkerSession session, QueueRun[] runs, Turn turn)
    {
        var now = turn.Wall;
        var isStopping = host.Members.Find(session.Worker) is { Capacity.IsStopping: true };
        foreach (var run in runs)
        {
            if (store.Index.Find(run.Key)?.Item is not { } item) continue;
            if (item.Details.Isolation != IsolationStep.None) Health.OnSuspectWaits(turn.Monotonic);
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
        TakeBack(item => item.Runner == session.Worker && !held.Contains(item.Key), session.Boot, session, turn);
    }

    void Apply(WorkerSession session, in RunReport report, Turn turn)
    {
        var now = turn.Wall;
        if (report.Outcome != RunOutcome.Progress) ready.OnStopped(report.Key, session.Worker);
        if (store.Find(report.Key, now) is not { } entry) return;
        replica.Expedite(entry);
        if (entry.Item is not { IsFinal: false } item) return;
        // A success counts even if the item was taken back meanwhile.
        if (report.Outcome == RunOutcome.Succeeded)
        {
            var isRetry = item.Details.Runs is [.., { IsFailure: true }, _];
            session.Results.OnSucceeded(isRetry, turn.Monotonic);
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
        else if (report.Outcome == RunOutcome.Failed) ApplyFailure(session, report, item, turn);
        else store.Merge(outcomes.After(report, item, Policy, now), now);
    }

    void ApplyFailure(WorkerSession session, in RunReport report, QueueItem item, Turn turn)
    {
        var cause = Failing.OnFailed(session, item, report.ExceptionType, turn);
        // The verdict may have refunded this item's earlier attempts.
        var current = store.Index.Find(item.Key)!.Item;
        var next = outcomes.After(report, current, Policy, turn.Wall, cause);
        store.Merge(next, turn.Wall);
        Failing.OnApplied(session.Results, cause, current, next);
    }

    void CheckWorkers(Turn turn)
    {
        var now = turn.Monotonic;
        checkAt = now + QueueHost.Heartbeat;
        // Items that an earlier owner granted keep running where they are.
        foreach (var entry in store.Index.Running) SessionOf(entry.Item.Runner, turn);
        foreach (var lost in sessions.FindAll(session => !host.IsLive(session.Worker) || now - session.HeardAt > WorkerTimeout))
        {
            sessions.Remove(lost);
            Withdraw(lost, turn.Wall);
            ready.OnStoppedAllBut([], lost.Worker);
            TakeBack(item => item.Runner == lost.Worker, liveBoot: 0, lost, turn);
        }
        Failing.ForgetOld(now);
    }

    void Withdraw(WorkerSession session, WallTime now)
    {
        foreach (var unsent in session.Reserved) store.Merge(RunOutcomes.Unstarted(unsent, now), now);
    }

    /// <param name="liveBoot">Of the worker's process, if it is there. What that process lacks, it never got.</param>
    void TakeBack(Func<QueueItem, bool> isLost, ulong liveBoot, WorkerSession session, Turn turn)
    {
        var lost = store.Index.Running.Select(entry => entry.Item).Where(isLost).ToArray();
        var suspects = lost.Count(ItemCrashRules.IsSuspect);
        var firstStarted = Array.Find(lost, item => HasStarted(item) && !item.Details.IsRunnerStopping);
        foreach (var item in lost)
        {
            var taken = HasStarted(item) ? ItemCrashRules.AfterLoss(item, suspects, turn.Wall) : RunOutcomes.Unstarted(item, turn.Wall);
            store.Merge(taken, turn.Wall);
            if (taken.State == ItemState.Dead)
                turn.Note(new NodeNote(NoteLevel.Warning, SetAside, queue, $"item {item.Id} is a dead letter: {taken.Error}"));
        }
        // One crash is one failure, however many runs it has ended.
        if (firstStarted is not null) Failing.OnFailed(session, firstStarted, "it is lost while they run", turn);

        bool HasStarted(QueueItem item) =>
            item.Details.Isolation != IsolationStep.Requested && (liveBoot == 0 || liveBoot != item.Details.RunnerBoot);
    }

    string NameOf(WorkerSession session) => host.NameOf(session.Worker);

    WorkerSession SessionOf(NodeId worker, Turn turn)
    {
        foreach (var session in sessions)
            if (session.Worker == worker) return session;
        sessions.Add(new WorkerSession(worker, host.NewToken(), Failing.ResultsOf(worker)) { HeardAt = turn.Monotonic });
        return sessions[^1];
    }
}
