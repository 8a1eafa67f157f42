using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>Follows an owner's starts and ends of runs, and reports when accepted work does not get done.</summary>
sealed class DispatchHealth(string queue)
{
    public const string NoHandler = "QueueWithoutHandler", Stalled = "QueueStalled", Failing = "QueueFailing";
    public const string Suspected = "QueueItemSuspected";

    /// <summary>More than the default attempts, so that one bad item is not enough.</summary>
    const int FailuresInARow = 10;

    /// <summary>Longer than a restart of the only host with the handler.</summary>
    static readonly TimeSpan NoHandlerAfter = TimeSpan.FromSeconds(15);

    static readonly TimeSpan StalledAfter = TimeSpan.FromMinutes(5), FailingFor = TimeSpan.FromMinutes(5);

    /// <summary>Longer than a round of probes, and than the search for proof that a process has exited.</summary>
    static readonly TimeSpan WaitsForHostsAfter = TimeSpan.FromSeconds(3);

    /// <summary>A suspect is looked at again within 2 s.</summary>
    static readonly TimeSpan SuspectedFor = TimeSpan.FromSeconds(3);

    Instant progressAt, failedAt;
    Instant? suspectWaitedAt, waitsForHostsSince;
    int failures;
    string lastError = "";
    bool hasLogged, isWaitLogged;

    public QueueObstacle Obstacle { get; private set; }

    public void OnAssigned(QueueObstacle obstacle, Turn turn)
    {
        if (obstacle != Obstacle)
        {
            Obstacle = obstacle;
            progressAt = turn.Monotonic;
            hasLogged = false;
        }
        if (hasLogged || FindStandstill(turn.Monotonic) is not { } problem) return;
        hasLogged = true;
        turn.Note(new NodeNote(NoteLevel.Warning, problem.Type, queue, problem.Message));
    }

    public void OnReport(in RunReport report, Instant now)
    {
        if (report.Outcome != RunOutcome.Declined) progressAt = now;
        if (report.Outcome == RunOutcome.Succeeded) failures = 0;
        if (report.Outcome is not (RunOutcome.Failed or RunOutcome.FailedForGood)) return;
        failures++;
        failedAt = now;
        lastError = report.ExceptionType;
    }

    /// <param name="waitsForHosts">Jobs wait for hosts that are out of reach.</param>
    /// <returns>True once for each wait that lasts, so that it is logged.</returns>
    public bool OnWaiting(bool waitsForHosts, Instant now)
    {
        waitsForHostsSince = waitsForHosts ? waitsForHostsSince ?? now : null;
        var wasLogged = isWaitLogged;
        isWaitLogged = HasWaitedForHosts(now);
        return isWaitLogged && !wasLogged;
    }

    public bool HasWaitedForHosts(Instant now) => now - waitsForHostsSince >= WaitsForHostsAfter;

    public void OnSuspectWaits(Instant now) => suspectWaitedAt = now;

    /// <param name="isLive">A run on a silent host has a problem of its own, with another remedy.</param>
    public void Check(List<HealthProblem> problems, QueueStore store, Func<NodeId, bool> isLive, Now time)
    {
        var now = time.Monotonic;
        if (FindStandstill(now) is { } standstill) problems.Add(standstill);
        else if (store.Index.Running.Any(entry => isLive(entry.Item.Runner) && HoldsUpItsKey(entry.Item, store, time.Wall)))
            problems.Add(new HealthProblem(Stalled, $"jobs of queue {queue} wait for a run with their key, which has neither ended nor "
                + $"reported progress in {StalledAfter.TotalMinutes:0} minutes. Cancel it, or give the queue a Timeout"));
        if (failures >= FailuresInARow && now - failedAt < FailingFor)
            problems.Add(new HealthProblem(Failing,
                $"the last {FailuresInARow} runs of queue {queue} have failed ({lastError}). See their history"));
        if (now - suspectWaitedAt < SuspectedFor)
            problems.Add(new HealthProblem(Suspected,
                $"jobs of queue {queue} take turns or run alone, because hosts crashed while they ran. Restart those hosts"));
    }

    static bool HoldsUpItsKey(QueueItem running, QueueStore store, WallTime now) => running.Details.Percent < 0
        && now.UnixMilliseconds - running.Since.UnixMilliseconds >= StalledAfter.TotalMilliseconds
        && store.Order.LastSequence(running.Details.KeyHash) > running.Details.Sequence;

    HealthProblem? FindStandstill(Instant now) => Obstacle switch
    {
        QueueObstacle.NoHandler or QueueObstacle.TooLarge when now - progressAt >= NoHandlerAfter =>
            new HealthProblem(NoHandler, $"jobs of queue {queue} cannot run: {Obstacle.Explain()}"),
        QueueObstacle.Busy or QueueObstacle.ConcurrencyLimit or QueueObstacle.Backup when now - progressAt >= StalledAfter =>
            new HealthProblem(Stalled, $"jobs of queue {queue} wait, because {Obstacle.Explain()}. No run has ended or reported progress "
                + $"for {StalledAfter.TotalMinutes:0} minutes. Give handlers that hang a Timeout, and let long ones call ReportProgress"),
        _ => null,
    };
}
