using Gossip.Node.Queues;

namespace Gossip;

/// <summary>How a schedule that is added at run time enqueues its jobs.</summary>
public sealed record JobScheduleOptions
{
    /// <summary>Of the cron expression; UTC by default. Every host must know a zone with its id.</summary>
    public TimeZoneInfo TimeZone { get; init; } = TimeZoneInfo.Utc;

    /// <inheritdoc cref="ScheduleOptions.Dialect"/>
    public CronDialect Dialect { get; init; }

    /// <summary>
    /// For ticks that are over a minute late. Unless it is <see cref="MissedTicks.RunAll"/>, a job that cannot start also stands for the
    /// ticks after it.
    /// </summary>
    public MissedTicks MissedTicks { get; init; }

    /// <summary>The <see cref="EnqueueOptions.Key"/> of each job. With one, the schedule's jobs never overlap.</summary>
    public string? Key { get; init; }

    /// <summary>The <see cref="EnqueueOptions.Priority"/> of each job.</summary>
    public int Priority { get; init; }

    /// <summary>The <see cref="EnqueueOptions.Headers"/> of each job. Enqueue hooks run once, when the schedule is set.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = JobHeaders.None;
}

/// <summary>A schedule that was added at run time.</summary>
public sealed record JobSchedule
{
    /// <summary>The schedule's name.</summary>
    public required string Name { get; init; }

    /// <summary>The expression as it was given.</summary>
    public required string Cron { get; init; }

    /// <summary>The queue that gets its jobs.</summary>
    public required string Queue { get; init; }

    /// <summary>The id of the expression's time zone.</summary>
    public string TimeZone { get; init; } = "UTC";

    /// <summary>Whether its ticks are skipped.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Null if it is paused, or no tick will come.</summary>
    public DateTimeOffset? NextRun { get; init; }

    /// <summary>Why the tick that is due could not be enqueued. It is tried again.</summary>
    public string? Error { get; init; }

    /// <summary>The serialized item. Null in a list.</summary>
    public string? ItemJson { get; init; }

    /// <summary>The headers of its jobs. Empty in a list.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = JobHeaders.None;

    /// <summary>Its last 10 ticks, the latest first.</summary>
    public IReadOnlyList<JobScheduleRun> RecentRuns { get; init; } = [];
}

/// <summary>A tick of a schedule that was added at run time.</summary>
/// <param name="State">Of its job. Null if it is not known; a list has only those of jobs that have ended.</param>
/// <param name="Error">Why its job failed.</param>
public sealed record JobScheduleRun(DateTimeOffset ScheduledAt, string Queue, string JobId, JobState? State, string? Error);
