namespace Gossip;

/// <summary>A queue at one moment.</summary>
/// <param name="Counts">Has every state. Succeeded and cancelled jobs count while they are kept.</param>
/// <param name="Activity">The last hour, oldest first. Intervals in which no run started or ended are left out.</param>
public sealed record QueueSummary(bool IsPaused, IReadOnlyDictionary<JobState, int> Counts, IReadOnlyList<QueueActivity> Activity)
{
    /// <summary>Why its ready jobs do not start, in words for people. Null if nothing holds them back.</summary>
    public string? WaitReason { get; init; }
}

/// <summary>The runs of a queue in the 10 seconds from <paramref name="At"/>.</summary>
/// <param name="Failed">Runs that threw, timed out or lost their host.</param>
/// <param name="MeanWait">How long the started jobs had been due.</param>
public sealed record QueueActivity(DateTimeOffset At, int Started, int Succeeded, int Failed, TimeSpan MeanWait);
