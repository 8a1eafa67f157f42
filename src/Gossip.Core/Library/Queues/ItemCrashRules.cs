using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>
/// Finds the item that kills its host among those that only ran beside it. Machines fail, so one lost run proves nothing. After the second
/// an item is a suspect and runs alone, and only hosts that are lost then count against it.
/// </summary>
static class ItemCrashRules
{
    /// <summary>Two hosts lost while it ran alone, or four while items that had outlived a whole window ran beside it.</summary>
    public const int MaxSuspicion = 4;

    const int SuspectAfter = 2;

    public static bool IsSuspect(QueueItem item) => item.Interruptions >= SuspectAfter;

    /// <summary>How long a suspect has its host to itself. It doubles, so an item that crashes late is found too.</summary>
    public static TimeSpan WindowOf(QueueItem item) => TimeSpan.FromSeconds(15 << Math.Clamp(item.Interruptions - SuspectAfter, 0, 7));

    /// <summary>The next version of a running item whose host is gone.</summary>
    public static QueueItem AfterLoss(QueueItem running, WallTime now)
    {
        if (running.Details.IsRunnerStopping) return RunRecord.End(running, RunResult.Interrupted, now).To(ItemState.Waiting, now);
        var item = RunRecord.End(running, RunResult.HostLost, now) with { Interruptions = running.Interruptions + 1 };
        var weight = running.Details.Isolation switch { IsolationStep.Alone => 2, IsolationStep.Crowded => 1, _ => 0 };
        if (weight > 0) item = item with { Details = item.Details with { Suspicion = item.Details.Suspicion + weight } };
        if (item.Details.Suspicion < MaxSuspicion && item.Interruptions < QueueLimits.MaxInterruptions)
            return item.To(ItemState.Waiting, now, IsSuspect(item) ? 10_000 * (item.Interruptions - 1) : 1000);
        var error = $"its host was lost during {item.Interruptions} runs, so it may crash the process. Fix its handler, then retry it";
        return item.To(ItemState.Dead, now) with { Error = error };
    }

    /// <summary>For an item whose run has ended in order, or that a user retries.</summary>
    public static QueueItem Acquit(QueueItem item) => item.Interruptions == 0 ? item
        : item with { Interruptions = 0, Details = item.Details.IsNone ? item.Details : item.Details with { Suspicion = 0 } };

    /// <summary>The last host is spared while the others restart, unless it has shown that something restarts it too.</summary>
    public static bool MayRunOnLastHost(QueueItem item, string host, WallTime now)
    {
        var lost = Array.FindAll(item.Details.Runs, run => run.Result == RunResult.HostLost);
        return lost is not [.., var last] || Array.Exists(lost, run => run.IsOn(host))
            || Math.Abs(now.UnixMilliseconds - last.EndedAt) >= (IsSuspect(item) ? 600_000 : 5000);
    }
}
