using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>The next version of an item after a report of its run.</summary>
sealed class RunOutcomes(QueueHost host)
{
    /// <summary>The item keeps its place in the queue.</summary>
    public static QueueItem Unstarted(QueueItem item, WallTime now)
    {
        var since = item.Details.Runs is [.., { Result: RunResult.Running } run] ? new WallTime(run.StartedAt - run.Waited) : now;
        return RunRecord.End(item, null, now).To(ItemState.Waiting, since);
    }

    /// <summary>The item keeps its runner's boot number, by which the next owner can tell that the handler has ended.</summary>
    public static QueueItem Cancelled(QueueItem item, long retention, WallTime now)
    {
        var cancelled = RunRecord.End(item, RunResult.Interrupted, now).Finish(ItemState.Cancelled, now, retention);
        if (item.Details.IsNone) return cancelled;
        return cancelled with { Details = cancelled.Details with { RunnerBoot = item.Details.RunnerBoot } };
    }

    public QueueItem After(in RunReport report, QueueItem item, QueuePolicy policy, WallTime now, FailureCause cause = FailureCause.Job)
    {
        item = RunRecord.Annotate(item, report);
        switch (report.Outcome)
        {
            case RunOutcome.Succeeded:
                return RunRecord.End(item, RunResult.Succeeded, now).Finish(ItemState.Succeeded, now, policy.Retention, report.Result);
            case RunOutcome.Progress:
                return item.Revise(item.Details with { Percent = (int)Math.Min(report.Value, 100), Message = report.Error });
            case RunOutcome.Declined or RunOutcome.Isolated:
                return Unstarted(item, now);
            case RunOutcome.Released:
                return RunRecord.End(item, RunResult.Interrupted, now).To(ItemState.Waiting, now);
            case RunOutcome.Postponed:
                return ItemCrashRules.Acquit(RunRecord.End(item, RunResult.Postponed, now))
                    .To(ItemState.Waiting, now, QueueCodec.WaitFor(report.Value));
            default:
                item = ItemCrashRules.Acquit(RunRecord.End(item, RunResult.Failed, now, report.Error)) with { Error = report.Error };
                return report.Outcome == RunOutcome.Failed
                    ? AfterFailure(item, policy, now, cause)
                    : item.To(ItemState.Dead, now) with { Failures = item.Failures + 1 };
        }
    }

    QueueItem AfterFailure(QueueItem item, QueuePolicy policy, WallTime now, FailureCause cause)
    {
        if (cause == FailureCause.Host) return item.To(ItemState.Waiting, now, policy.DelayAfter(1, host.Random.Unit()));

        var failed = item with { Failures = item.Failures + 1 };
        if (failed.Failures < policy.MaxAttempts)
            return failed.To(ItemState.Waiting, now, policy.DelayAfter(failed.Failures, host.Random.Unit()));

        // The partition may be the cause. So the last attempt is repeated once it has healed, or this side may proceed.
        if (!host.MayRunShared) return item.To(ItemState.Waiting, now, (long)host.Timings.PartitionGrace.TotalMilliseconds);
        return cause == FailureCause.Unknown
            ? item.To(ItemState.Waiting, now, FailingHosts.VerdictMilliseconds)
            : failed.To(ItemState.Dead, now);
    }
}
