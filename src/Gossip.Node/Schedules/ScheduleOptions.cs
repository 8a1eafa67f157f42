namespace Gossip;

/// <summary>How a schedule's ticks are run.</summary>
public sealed class ScheduleOptions
{
    /// <summary>
    /// Of the cron expression; UTC by default. A daily time that daylight saving skips runs right after the gap, and one that it repeats
    /// runs once.
    /// </summary>
    public TimeZoneInfo TimeZone { get; set; } = TimeZoneInfo.Utc;

    /// <summary>The scheduler that the cron expression was written for.</summary>
    public CronDialect Dialect { get; set; }

    /// <summary>
    /// How long a run may take, at most 45 days. Then its token is cancelled, and the tick has failed. Default: null, for no limit.
    /// </summary>
    public TimeSpan? Timeout { get; set; }

    /// <summary>Whether a tick may start while earlier ones run, up to 64. False by default.</summary>
    public bool AllowOverlap { get; set; }

    /// <summary>For ticks that are over a minute late, or that came due during a run that took longer than its period.</summary>
    public MissedTicks MissedTicks { get; set; }

    /// <summary>
    /// True by default: in a partition, only the side with most voters runs ticks. If false, every side does, so a tick can run once on
    /// each. Such a run has no fencing token, is not recorded, and is not repeated after a crash.
    /// </summary>
    public bool RequireMajority { get; set; } = true;
}

/// <summary>What happens to the ticks that a schedule has missed.</summary>
public enum MissedTicks
{
    /// <summary>The latest of them runs, as soon as possible.</summary>
    RunOnce,

    /// <summary>None of them runs.</summary>
    Skip,

    /// <summary>All of them run, oldest first.</summary>
    RunAll,
}
