using System.Collections.Immutable;

namespace Gossip;

/// <summary>Triggers, pauses and inspects the schedules of any host of the cluster. Thread-safe.</summary>
public interface IGossipSchedules
{
    /// <summary>Adds a tick that is due now, and returns its <see cref="ScheduleTick.Id"/> once the voters have stored it.</summary>
    /// <exception cref="GossipRefusedException">
    /// There is no such schedule, 64 triggered ticks wait, or no majority of the voters responds.
    /// </exception>
    Task<string> TriggerAsync(string schedule, CancellationToken cancel = default);

    /// <summary>The last and the next run, as far as gossip has told this host.</summary>
    /// <exception cref="GossipRefusedException">This host knows no such schedule.</exception>
    Task<ScheduleStatus> GetStatusAsync(string schedule, CancellationToken cancel = default);

    /// <summary>Lets no tick come due until <see cref="ResumeAsync"/>. A tick that has started goes on, and triggers still work.</summary>
    /// <exception cref="GossipRefusedException">
    /// There is no such schedule, or no majority of the voters responds.
    /// </exception>
    Task PauseAsync(string schedule, CancellationToken cancel = default);

    /// <summary>Ends a pause. The ticks that fell into it do not run.</summary>
    /// <exception cref="GossipRefusedException">There is no such schedule, or no majority of the voters responds.</exception>
    Task ResumeAsync(string schedule, CancellationToken cancel = default);
}

/// <summary>The state of a schedule.</summary>
/// <param name="NextRun">When the next tick is or was due; null if it is paused or never comes due.</param>
/// <param name="LastRun">The run that ended last; null before the first.</param>
/// <param name="Running">Runs that have started, and whose end is not recorded.</param>
public sealed record ScheduleStatus(DateTimeOffset? NextRun, ScheduleRun? LastRun, ImmutableArray<ScheduleRun> Running)
{
    /// <summary>The last 10 runs that have ended, latest first. All but the first have their error cut to 128 bytes.</summary>
    public ImmutableArray<ScheduleRun> RecentRuns { get; init; } = [];

    /// <summary>See <see cref="IGossipSchedules.PauseAsync"/>.</summary>
    public bool IsPaused { get; init; }
}

/// <summary>A run of a tick.</summary>
/// <param name="Id">As <see cref="ScheduleTick.Id"/>.</param>
/// <param name="Node">The host that it runs or ran on.</param>
/// <param name="EndedAt">Null while it runs.</param>
/// <param name="Error">The type and message of the exception that it threw; null if it threw none.</param>
public sealed record ScheduleRun(
    string Id, DateTimeOffset ScheduledAt, string Node, int Attempt, DateTimeOffset StartedAt, DateTimeOffset? EndedAt, string? Error);
