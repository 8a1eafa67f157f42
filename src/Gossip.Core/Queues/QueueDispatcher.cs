using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Gives due items to the hosts with free slots, applies their reports, and takes items back from lost hosts.</summary>
sealed class QueueDispatcher(string queue, QueueHost host, QueueReplica replica)
{
    /// <summary>For a live member that no longer pulls, such as one that restarted without the handler.</summary>
    static readonly TimeSpan WorkerTimeout = TimeSpan.FromSeconds(10);

    readonly QueueStore store = replica.Store;
    readonly List<WorkerSession> sessions = [];
    bool hasWaiting;
    int next;
    Instant checkAt;

    /// <summary>From the last pull.</summary>
    public QueuePolicy Policy { get; private set; } = QueuePolicy.Default;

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
    }

    public void OnPull(NodeId worker, in QueuePull pull, Turn turn)
    {
        var session = SessionOf(worker, turn);
        (Policy, session.HeardAt) = (pull.Policy, turn.Monotonic);
        foreach (var report in pull.Reports)
        {
            Apply(worker, report, turn.Wall);
            session.Confirm(new QueueRun(report.Key, report.Version), store.Changes);
        }
        if (!session.OnPull(pull) || !pull.IsHeartbeat) return;
        foreach (var run in pull.Held)
            if (store.Index.Find(run.Key)?.Item.State == ItemState.Cancelled) session.Cancel(run);
        if (store.Index.Running.Count == 0) return;
        HashSet<Dot> held = [.. pull.Held.Select(run => run.Key), .. session.Unseen];
        TakeBack(item => item.Runner == worker && !held.Contains(item.Key), turn.Wall);
    }

    public void Cancel(QueueItem running) =>
        sessions.Find(session => session.Worker == running.Runner)?.Cancel(new QueueRun(running.Key, running.Version));

    public void Assign(Turn turn)
    {
        if (turn.Monotonic >= checkAt) CheckWorkers(turn);
        var now = turn.Wall;
        hasWaiting = false;
        while (NextWaiting(turn) is { } first)
        {
            if (first.Due > now.UnixMilliseconds && first.Item.Wait > 0)
            {
                host.FlushAt(turn.Monotonic + TimeSpan.FromMilliseconds(Math.Min(first.Due - now.UnixMilliseconds, 1000)), turn);
                break;
            }
            if (NextWithRoom() is not { } session)
            {
                hasWaiting = store.Index.Owned != QueueSlots.All;
                break;
            }
            store.Merge(first.Item.To(ItemState.Running, now) with { Runner = session.Worker }, now);
            session.Grant(first.Item);
        }
        if (sessions.Count > 0) host.FlushAt(checkAt, turn);
    }

    public void Send(long safe, Turn turn)
    {
        foreach (var session in sessions) session.Send(queue, host, safe, hasWaiting, turn);
    }

    /// <summary>Until a peer has confirmed the time, only items without a delay may start.</summary>
    QueueEntry? NextWaiting(Turn turn)
    {
        store.Rows.LoadEarliest(turn.Wall, onlyReady: turn.Now.IsWallUncertain);
        return turn.Now.IsWallUncertain ? store.Index.Waiting.FirstOrDefault(entry => entry.Item.Wait == 0) : store.Index.Waiting.Min;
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

    void Apply(NodeId worker, in RunReport report, WallTime now)
    {
        if (store.Find(report.Key, now) is not { } entry) return;
        replica.Expedite(entry);
        if (entry.Item is not { IsFinal: false } item) return;
        // A success counts even if the item was taken back meanwhile.
        if (report.Outcome == RunOutcome.Succeeded)
            store.Merge(item.Finish(ItemState.Succeeded, now, Policy.Retention, report.Result), now);
        else if (item.Runner != worker || item.Version != report.Version) return;
        else if (report.Outcome == RunOutcome.Released) store.Merge(item.To(ItemState.Waiting, now), now);
        else store.Merge(AfterFailure(item with { Error = report.Error }, now), now);
    }

    QueueItem AfterFailure(QueueItem item, WallTime now)
    {
        var failed = item with { Failures = item.Failures + 1 };
        if (failed.Failures < Policy.MaxAttempts)
            return failed.To(ItemState.Waiting, now, Policy.DelayAfter(failed.Failures, host.Random.Unit()));

        // The partition may be the cause. So the last attempt is repeated once it has healed, or this side may proceed.
        return host.Members.Authority is { IsOutnumbered: true, MayProceed: false }
            ? item.To(ItemState.Waiting, now, (long)host.PartitionGrace.TotalMilliseconds)
            : failed.To(ItemState.Dead, now);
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
            TakeBack(item => item.Runner == lost.Worker, turn.Wall);
        }
    }

    void TakeBack(Func<QueueItem, bool> isLost, WallTime now)
    {
        foreach (var item in store.Index.Running.Select(entry => entry.Item).Where(isLost).ToArray())
        {
            var lost = item with { Interruptions = item.Interruptions + 1 };
            store.Merge(
                lost.Interruptions < QueueLimits.MaxInterruptions
                    ? lost.To(ItemState.Waiting, now)
                    : lost.To(ItemState.Dead, now) with { Error = $"its host was lost during {lost.Interruptions} runs" },
                now);
        }
    }

    bool IsLive(NodeId node) => host.Members.Find(node) is { IsLive: true };

    WorkerSession SessionOf(NodeId worker, Turn turn)
    {
        foreach (var session in sessions)
            if (session.Worker == worker) return session;
        sessions.Add(new WorkerSession(worker, host.NewToken()) { HeardAt = turn.Monotonic });
        return sessions[^1];
    }
}
