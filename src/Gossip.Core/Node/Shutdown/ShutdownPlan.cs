using Gossip.Core.Floating;
using Gossip.Core.Leases;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using static Gossip.Core.Shutdown.ShutdownTimeouts;

namespace Gossip.Core.Shutdown;

/// <summary>The stages of a shutdown, in their order.</summary>
enum ShutdownStage
{
    NotStarted,

    /// <summary>Other hosts learn that this one stops. The app's calls keep working.</summary>
    Announce,

    /// <summary>Jobs end first, because they may use locks and other features.</summary>
    FinishJobs,

    StopBackground,

    /// <summary>The node is still a member, so nobody starts a replica before the one here has ended.</summary>
    HandOverWork,

    /// <summary>The app's code has made its last writes. Losing data is worse than a late exit, so only a stall ends this early.</summary>
    HandOverData,

    Leave,

    Done,
}

/// <summary>
/// The order and the deadlines of one graceful shutdown, for real hosts and simulated ones. The caller performs all steps of a stage at
/// the same time, and calls <see cref="Next"/> when they have ended. A host that is out of time cuts the waits short, but skips no stage.
/// </summary>
/// <param name="announcedAt">It may be long ago, because a web server finishes its requests before the node is stopped.</param>
/// <param name="leaves">The node leaves the cluster. Otherwise it is expected back.</param>
/// <param name="canBeCancelled">The host can cut the shutdown short, so the plan need not bound it by <c>LeaveWithin</c>.</param>
sealed class ShutdownPlan(ShutdownTimeouts timeouts, Instant announcedAt, bool leaves, bool canBeCancelled)
{
    /// <summary>For a handover of data without progress, since a host's shutdown timeout can be infinite.</summary>
    static readonly TimeSpan MaxStall = TimeSpan.FromMinutes(1);

    /// <summary>The end of <c>LeaveWithin</c>, which begins with <see cref="ShutdownStage.HandOverWork"/>.</summary>
    Instant? leaveBy;

    public ShutdownStage Stage { get; private set; }

    /// <summary>The first stage's step, for a host that announces its stop before it runs the plan.</summary>
    public static ShutdownStep.Announce Announcement(bool leaves) => new(new HandOverVote(leaves));

    /// <summary>Begins the next stage.</summary>
    /// <param name="isAlone">The node knows no other live member.</param>
    /// <returns>The stage's steps. Null when the process may exit.</returns>
    public ShutdownStep[]? Next(Instant now, bool isAlone)
    {
        Check.That(Stage != ShutdownStage.Done);
        Stage++;
        return Stage switch
        {
            ShutdownStage.Announce => [Announcement(leaves)],
            ShutdownStage.FinishJobs => [new ShutdownStep.FinishJobs(JobTimeLeft(now), Grace: timeouts.Reserve)],
            ShutdownStage.StopBackground => [new ShutdownStep.StopBackground()],
            ShutdownStage.HandOverWork => HandOverWork(now),
            ShutdownStage.HandOverData => [new ShutdownStep.HandOverData(canBeCancelled ? MaxStall : timeouts.LeaveWithin)],
            ShutdownStage.Leave => Leave(now, isAlone),
            _ => null,
        };
    }

    TimeSpan JobTimeLeft(Instant now) => Max(announcedAt + timeouts.Jobs - now, TimeSpan.Zero);

    ShutdownStep[] HandOverWork(Instant now)
    {
        Check.That(leaveBy is null);
        leaveBy = now + timeouts.LeaveWithin;

        // A vote that is not handed over can stop all locks, so it alone may take longer than LeaveWithin.
        var voteTimeout = Max(timeouts.Work, JobTimeLeft(now));

        // Code that ignores its token must leave time to report its end.
        var workloadTimeout = timeouts.LeaveWithin - Min(ShutdownStep.StopWorkloads.ReportTimeout, timeouts.Reserve);
        Check.That(timeouts.Work <= workloadTimeout);
        Check.That(now + workloadTimeout <= leaveBy);
        return
        [
            new ShutdownStep.Send(new HandOverVote(leaves), voteTimeout),
            new ShutdownStep.Send(new HandOverAddresses(), timeouts.Work),
            new ShutdownStep.StopWorkloads(workloadTimeout, leaveBy.Value),
            new ShutdownStep.StopFeatures(timeouts.Work),
            new ShutdownStep.Send(new HandOverQueues(), timeouts.Work),
        ];
    }

    ShutdownStep[] Leave(Instant now, bool isAlone)
    {
        Check.That(leaveBy is not null); // A node that has left cannot hand anything over.
        if (!leaves) return isAlone ? [] : [new ShutdownStep.GoAway(timeouts.Linger)];

        // Pods get the reserve even after a long handover of data.
        var timeout = Max(leaveBy.Value - now, timeouts.Reserve);
        return [new ShutdownStep.Leave(timeout, timeouts.Linger)];
    }
}
