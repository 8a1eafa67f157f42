using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>
/// Finds the item that kills its host among those that only ran beside it, by testing ever smaller groups. Hosts are killed for many
/// reasons, so after two lost runs the suspects still run together, on one host. After the third they run a few at a time, and only
/// those that are lost again run alone.
/// </summary>
static class ItemCrashRules
{
    /// <summary>One for being singled out. Then three for a host that is lost while it runs alone, or one beside long runs.</summary>
    public const int MaxSuspicion = 4;

    const int SuspectAfter = 2, SmallGroupAfter = 3, SmallGroup = 4;

    public static bool IsSuspect(QueueItem item) => item.Interruptions >= SuspectAfter;

    public static bool TakesTurns(QueueItem item) => item.Interruptions >= SmallGroupAfter;

    public static bool MustRunAlone(QueueItem item) => item.Details.Suspicion > 0;

    /// <summary>How long a suspect's run is on trial. It doubles, so an item that crashes late is found too.</summary>
    public static TimeSpan WindowOf(QueueItem item) => TimeSpan.FromSeconds(15 << Math.Clamp(item.Interruptions - SmallGroupAfter, 0, 7));

    public static bool IsOnTrial(QueueItem running, WallTime now) => running.Details.Isolation != IsolationStep.None
        || (IsSuspect(running) && Math.Abs(now.UnixMilliseconds - running.Since.UnixMilliseconds) < WindowOf(running).TotalMilliseconds);

    /// <summary>Whether a suspect may start beside those of its queue that are on trial.</summary>
    public static bool MayJoin(QueueItem suspect, List<QueueItem> trial) =>
        (!TakesTurns(suspect) || trial.Count < SmallGroup)
        && (trial.Count == 0 || !(MustRunAlone(suspect) || trial.Exists(MustRunAlone)));

    /// <summary>The next version of a running item whose host is gone.</summary>
    /// <param name="lostSuspects">Of its queue, on that host.</param>
    public static QueueItem AfterLoss(QueueItem running, int lostSuspects, WallTime now)
    {
        if (running.Details.IsRunnerStopping) return RunRecord.End(running, RunResult.Interrupted, now).To(ItemState.Waiting, now);
        var item = RunRecord.End(running, RunResult.HostLost, now) with { Interruptions = running.Interruptions + 1 };
        var isSingledOut = running.Interruptions >= SmallGroupAfter || (IsSuspect(running) && lostSuspects == 1);
        var weight = running.Details.Isolation switch
        {
            IsolationStep.Alone => 3,
            IsolationStep.Crowded => 1,
            _ => isSingledOut && !MustRunAlone(running) && !running.Details.IsNone ? 1 : 0,
        };
        if (weight > 0) item = item with { Details = item.Details with { Suspicion = item.Details.Suspicion + weight } };
        if (item.Details.Suspicion < MaxSuspicion && item.Interruptions < QueueLimits.MaxInterruptions)
            return item.To(ItemState.Waiting, now, Math.Max(1000, 10_000 * (item.Interruptions - SuspectAfter)));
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
