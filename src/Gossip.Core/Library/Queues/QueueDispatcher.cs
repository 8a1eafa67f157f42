using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Gives due items to the hosts with free slots, and applies their reports.</summary>
sealed class QueueDispatcher(string queue, QueueHost host, QueueReplica replica, StartGate gate)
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
    int maxRunning = int.MaxValue;

    /// <summary>All that waits are retries that want another host.</summary>
    bool hasOnlyDeferred;

    Action<NodeId, QueueRun>? onRunning;

    public DispatchHealth Health { get; } = new(queue);

    public FailingHosts Failing => field ??= new FailingHosts(queue, host, store, sessions);

    WorkerChoice Choice => field ??= new WorkerChoice(host, store, sessions, Failing);

    ReadyBypass Bypass => field ??= new ReadyBypass(host, store, ready, gate);

    LostRuns Lost => field ??= new LostRuns(queue, host, store, ready, gate, Failing);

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
        gate.Confirmation.Restart();
        // A cancelled handler may still be stopping. Its host's first heartbeat tells.
        foreach (var item in store.KeysIn(ItemStage.Cancelled).Keys.Select(key => store.Index.Find(key)!.Item))
            if (item.Details.Runs is [.., { Result: RunResult.Interrupted } run] && run.EndedAt == item.Since.UnixMilliseconds
                && host.Members.FindListed(NodeId.Of(run.Node)) is { } runner && (runner.IsLive || item.Details.RunnerBoot != 0))
                ready.OnStopping(item, NodeId.Of(run.Node), item.Details.RunnerBoot);
    }

    public void OnChanged(QueueItem item) => Bypass.OnChanged(item);

    /// <summary>Reads what may start, before each <see cref="Assign"/> and <see cref="Send"/>.</summary>
    /// <param name="isDrained">See <see cref="StartGate.Update"/>.</param>
    public void Prepare(bool isDrained)
    {
        var before = gate.Now;
        ReadLimits();
        gate.Update(isDrained, onRunning ??= OnRunning);
        if (gate.Now != before) checkAt = default; // Lost runs may have waited for this.
        Bypass.ForgetIfStale();
    }

    public HealthProblem DescribeWait() =>
        PartitionHealth.Describe(queue, Health.Obstacle, Lost.AwaitedHosts, gate.Confirmation, host.Members);

    /// <summary>Why a job waits, if a partition is the reason. Otherwise the queue's reason.</summary>
    public QueueObstacle ObstacleOf(QueueItem item)
    {
        if (Lost.HoldsUp(item)) return QueueObstacle.SilentHost;
        if (item.Stage == ItemStage.Ready && !IsPaused && !gate.MayStart(item)) return gate.ObstacleOf(item);
        var isOfOtherJobs = Health.Obstacle.IsOfPartition() && (item.Stage != ItemStage.Ready || maxRunning == int.MaxValue);
        return isOfOtherJobs ? QueueObstacle.None : Health.Obstacle;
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
        host.Members.Exits?.Watch(worker, turn);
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
        sessions.Find(session => session.Worker == running.Runner)?.Cancel(new QueueRun(running.Key, running.Version));
        ready.OnStopping(running, running.Runner, running.Details.RunnerBoot);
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
        var awaitsHosts = Lost.AwaitedHosts.Count > 0;
        if (awaitsHosts && obstacle is (QueueObstacle.None or QueueObstacle.ConcurrencyLimit)) obstacle = QueueObstacle.SilentHost;
        Health.OnAssigned(obstacle, turn);
        if (Health.OnWaiting(obstacle.IsOfPartition() || awaitsHosts, turn.Monotonic))
            turn.Note(new NodeNote(NoteLevel.Warning, PartitionHealth.Type, queue, DescribeWait().Message));
        gate.Flush(awaitsHosts, turn);
    }

    /// <param name="mayStart">False during a takeover.</param>
    public void Send(long safe, bool mayStart, Turn turn)
    {
        foreach (var session in sessions)
        {
            if (mayStart && session.ReservedCount > 0) WithdrawForbidden(session, turn);
            var started = mayStart ? session.GrantStored(safe, store.Index) : 0;
            pacer.OnStarted(started, turn.Wall.UnixMilliseconds);
            if (started > 0 && RateLimitedUntil is not null) host.FlushSoon(turn);
            var hasWaiting = Health.Obstacle is QueueObstacle.Busy or QueueObstacle.TooLarge
                && (store.Index.Owned != QueueSlots.All || session.Policy.PullsOnDemand);
            session.Send(queue, host, safe, hasWaiting && WouldGetItem(session, turn.Monotonic), turn);
        }
    }

    /// <summary>A host that hears of waiting items keeps capacity for them, which its other queues then lack.</summary>
    bool WouldGetItem(WorkerSession session, Instant now) =>
        session.Results.MayGetJob(now) && !Choice.IsSpared(session) && (!hasOnlyDeferred || Choice.HasDeferredFor(session, now));

    /// <returns>What keeps the next item from starting.</returns>
    QueueObstacle GrantReady(Turn turn)
    {
        var now = turn.Wall;
        var heldBack = QueueObstacle.None;
        while (NextItem(ref heldBack, turn) is { } item)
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
            if (item.Interruptions > 0) GrantAfterLoss(item, session, turn);
            else Grant(item, RunRecord.Start(item, NameOf(session), session.Boot, now), session, MustStore(item, session, turn), now);
        }
        hasOnlyDeferred = Choice.HasDeferred;
        return hasOnlyDeferred ? QueueObstacle.Busy : heldBack;
    }

    /// <param name="heldBack">Set if the first in line may not start on this side.</param>
    QueueItem? NextItem(ref QueueObstacle heldBack, Turn turn)
    {
        if (Choice.NextDeferred(ready, gate, turn) is { } retry) return retry;
        var first = ready.First(Policy.Retention, turn.Wall);
        if (first is null || gate.MayStart(first)) return first;
        heldBack = gate.ObstacleOf(first);
        return Bypass.Next(Policy.Retention, turn);
    }

    QueueObstacle WhyNoRoom(Instant now)
    {
        if (sessions.Count == 0) return now - resumedAt < FirstPullTimeout ? QueueObstacle.None : QueueObstacle.NoHandler;
        return sessions.TrueForAll(session => session.Policy.IsHostTooSmall) ? QueueObstacle.TooLarge : QueueObstacle.Busy;
    }

    /// <summary>The strictest limits of all workers count, so that they do not flap during a deployment.</summary>
    void ReadLimits()
    {
        maxRunning = int.MaxValue;
        bool? requiresMajority = null;
        var extraBurst = int.MaxValue;
        var slowest = QueuePolicy.Default;
        foreach (var session in sessions)
        {
            var policy = session.Policy;
            if (session.HasPulled) requiresMajority = requiresMajority == true || policy.RequiresMajority;
            if (policy.MaxRunning > 0) maxRunning = Math.Min(maxRunning, policy.MaxRunning);
            if (policy.StartInterval > slowest.StartInterval) slowest = policy;
            if (policy.Rate > 0) extraBurst = Math.Min(extraBurst, policy.ExtraBurst);
        }
        pacer.Limit(slowest.Rate, slowest.RatePeriod, extraBurst);
        if (requiresMajority is { } isRequired) gate.Terms = new StartGate.QueueTerms(maxRunning < int.MaxValue, isRequired);
    }

    void GrantAfterLoss(QueueItem item, WorkerSession offered, Turn turn)
    {
        var now = turn.Wall;
        var session = ItemCrashRules.IsSuspect(item) ? TrialHost(item, offered, now) : offered;
        if (session is null || !MayRisk(item, session, now))
        {
            if (ItemCrashRules.IsSuspect(item)) Health.OnSuspectWaits(turn.Monotonic);
            store.Merge(item.To(ItemState.Waiting, now, 500 + host.Random.Below(1500)), now);
        }
        else if (ItemCrashRules.MustRunAlone(item))
            Grant(item, item.Details with { Isolation = IsolationStep.Requested }, session, mustStore: true, now);
        else Grant(item, RunRecord.Start(item, NameOf(session), session.Boot, now), session, mustStore: true, now);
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

    /// <summary>
    /// The next owner must know of a start to keep a key's order or a limit, and to count a crash that takes this owner along. A stored
    /// start also keeps a minority from working off the backlog in the seconds before it notices the cut.
    /// </summary>
    bool MustStore(QueueItem item, WorkerSession session, Turn turn)
    {
        if (maxRunning < int.MaxValue || item.Details.KeyHash != 0 || session.Worker == host.Members.Self) return true;
        return gate.MayBeOutnumberedWithWorker && replica.MayBeBeyondCut(item, turn.Monotonic);
    }

    void Grant(QueueItem item, JobDetails details, WorkerSession session, bool mustStore, WallTime now)
    {
        item = item.To(ItemState.Running, now) with { Runner = session.Worker, Details = details };
        // A host that is cut off may have made later versions, for a start that it could not store. They must not hide this run.
        if (gate.HasMissingHosts && gate.ClassOf(item) == WorkClass.NeverTwice)
            item = item.WithVersionFrom(now);
        store.Merge(item, now);
        if (mustStore)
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
                ready.OnStopping(item, session.Worker, session.Boot);
            }
            else if (isStopping && item.Runner == session.Worker && item.Details is { IsNone: false, IsRunnerStopping: false })
                store.Merge(item.Revise(item.Details with { IsRunnerStopping = true }), now);
            else if (item.Details.Isolation > IsolationStep.Requested
                && Math.Abs(now.UnixMilliseconds - item.Since.UnixMilliseconds) >= ItemCrashRules.WindowOf(item).TotalMilliseconds)
                store.Merge(item.Revise(item.Details with { Isolation = IsolationStep.None }), now);
        }
        Lost.OnHeartbeat(session, [.. runs.Select(run => run.Key), .. session.Unseen], turn);
    }

    /// <summary>After a partition, an item's version from the other side may not show its run.</summary>
    void OnRunning(NodeId worker, QueueRun run)
    {
        if (store.Peek(run.Key) is { State: not ItemState.Succeeded } item && item.Runner != worker)
            ready.OnStopping(item, worker, host.Members.Find(worker)?.Incarnation.Boot ?? 0);
    }

    void Apply(WorkerSession session, in RunReport report, Turn turn)
    {
        var now = turn.Wall;
        if (report.Outcome != RunOutcome.Progress) ready.OnStopped(report.Key, session.Worker);
        if (store.Find(report.Key, now) is not { } entry) return;
        replica.Expedite(entry);
        if (report.Outcome != RunOutcome.Progress) Lost.OnEnded(entry.Item, session, now);
        if (entry.Item is not { IsFinal: false } item) return;
        // A success counts even if the item was taken back meanwhile.
        if (report.Outcome == RunOutcome.Succeeded)
        {
            var isRetry = item.Details.Runs is [.., { IsFailure: true }, _];
            session.Results.OnSucceeded(isRetry, turn.Monotonic);
            if (item.State == ItemState.Running && item.Runner != session.Worker)
                ready.OnStopping(item, item.Runner, item.Details.RunnerBoot);
            store.Merge(outcomes.After(report, item, Policy, now), now);
        }
        else if (item.Runner != session.Worker || item.Version != report.Version) return;
        else if (report.Outcome == RunOutcome.Isolated && !IsPaused)
        {
            var step = report.Value == (long)IsolationStep.Alone ? IsolationStep.Alone : IsolationStep.Crowded;
            var details = RunRecord.Start(item, NameOf(session), session.Boot, now) with { Isolation = step };
            Grant(item, details, session, mustStore: true, now);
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
        foreach (var worker in ready.StoppingWorkers) SessionOf(worker, turn);
        Lost.BeginCheck();
        foreach (var lost in sessions.FindAll(session => !host.IsLive(session.Worker) || now - session.HeardAt > WorkerTimeout))
        {
            sessions.Remove(lost);
            Withdraw(lost, turn.Wall);
            Lost.OnSilent(lost, turn);
        }
        Failing.ForgetOld(now);
    }

    void Withdraw(WorkerSession session, WallTime now)
    {
        foreach (var unsent in session.Reserved) store.Merge(RunOutcomes.Unstarted(unsent, now), now);
    }

    /// <summary>This side may have lost the right to start an item while the start was being stored.</summary>
    void WithdrawForbidden(WorkerSession session, Turn turn)
    {
        foreach (var unsent in session.Unreserve(item => !gate.MayStart(item)))
        {
            store.Merge(RunOutcomes.Unstarted(unsent, turn.Wall), turn.Wall);
            host.FlushSoon(turn);
        }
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
