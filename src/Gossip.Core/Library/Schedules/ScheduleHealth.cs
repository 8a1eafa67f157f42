using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Schedules;

/// <summary>Finds the schedules whose ticks do not start, or keep failing. Times are Unix milliseconds.</summary>
static class ScheduleHealth
{
    public const string Overdue = "ScheduleOverdue", Ahead = "ScheduleAhead", Failing = "ScheduleFailing";

    /// <summary>Longer than a failover, and shorter than <see cref="ScheduleSpec.MissedAfter"/>, so a skipped tick is reported.</summary>
    const long MaxDelay = 30_000;

    const int MaxNames = 3, FailuresInARow = 3;

    public static void Check(List<DeclaredSchedule> schedules, ScheduleContext context, long now, List<HealthProblem> problems)
    {
        if (context.IsStopping) return;
        if (Names(schedules, record => IsOverdue(record, context, now)) is { } overdue)
            problems.Add(new HealthProblem(Overdue, $"a tick of schedule {overdue} is overdue and has not started: "
                + (context.HasMajority ? "check the hosts' network and disks, and that earlier runs end" : context.Peers.WhyNoDecision())));
        if (Names(schedules, record => record.Known.Settled > now + MaxDelay) is { } ahead)
            problems.Add(new HealthProblem(Ahead,
                $"the stored progress of schedule {ahead} lies in the future, so ticks may be skipped: correct the hosts' clocks"));
        if (Names(schedules, KeepsFailing) is { } failing)
            problems.Add(new HealthProblem(Failing, $"the last {FailuresInARow} runs of schedule {failing} have failed: see its history"));
    }

    static bool KeepsFailing(ScheduleRecord record) =>
        !record.Known.IsPaused && record.Known.RecentRuns.TakeWhile(run => run.Error is not null).Count() >= FailuresInARow;

    static bool IsOverdue(ScheduleRecord record, ScheduleContext context, long now)
    {
        var known = record.Known;
        if (!record.Spec.NeedsMajority && !context.HasMajority) return false; // It runs without recording its progress.
        var isRunning = context.HasMajority && known.Running.Any(run => context.Peers.CanRespond(NodeId.Of(run.Host)));
        if (isRunning && !record.Spec.AllowsOverlap) return false; // The next tick waits for a long run, as declared.
        if (now - record.ProgressAt < MaxDelay) return false;

        // The next tick moves on as ticks are missed, so the delay counts from the one that was next at the last change.
        return known.Triggers.Length > 0
            || record.NextTick(known, now) <= now && record.NextTick(known, record.ProgressAt) <= now - MaxDelay;
    }

    static string? Names(List<DeclaredSchedule> schedules, Func<ScheduleRecord, bool> hasProblem)
    {
        string[] names = [.. schedules.Where(schedule => hasProblem(schedule.Record)).Select(schedule => schedule.Spec.Name)];
        return names.Length == 0 ? null : string.Join(", ", names.Take(MaxNames)) + (names.Length > MaxNames ? " and others" : "");
    }
}
