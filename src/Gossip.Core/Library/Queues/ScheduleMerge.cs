using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>
/// Joins two versions of a schedule that were written without knowledge of each other. The later change gives the definition. The pause
/// and the progress each have their own order, so a host that sets a schedule on old data undoes neither.
/// </summary>
static class ScheduleMerge
{
    /// <returns>A version that supersedes both, or null if the winner lacks nothing.</returns>
    public static QueueItem? Combine(QueueItem winner, QueueItem loser, WallTime now)
    {
        if (winner is not { IsFinal: false, Details.Recurrence: { } won } || loser is not { IsFinal: false, Details.Recurrence: { } lost })
            return null;
        var isSameItem = winner.Key == loser.Key;
        if (isSameItem && won.EditedAt == lost.EditedAt) return null;

        var merged = won;
        // Release 0.3.0 dropped the time of a pause, so a later version that it stored may be a resume.
        var canComparePauses = !isSameItem || won.PauseChangedAt != 0;
        if (canComparePauses && lost.PauseOrder > won.PauseOrder && (lost.IsPaused != won.IsPaused || lost.PauseChangedAt != 0))
            merged = merged with { IsPaused = lost.IsPaused, PauseChangedAt = lost.PauseChangedAt };
        if (LastTick(lost) > LastTick(won) && LastTick(lost) <= now.UnixMilliseconds) merged = merged with { Ticks = lost.Ticks };
        if (merged == won) return null;

        if (won.Timing == lost.Timing) merged = merged with { Next = isSameItem ? Math.Max(won.Next, lost.Next) : lost.Next };
        return ScheduleQueue.Arm(winner, merged with { EditedAt = won.EditedAt + 1 }, now);
    }

    static long LastTick(Recurrence schedule) => schedule.Ticks is [var last, ..] ? last.At : 0;
}
