using Gossip.Core.Primitives;

namespace Gossip.Core.Shutdown;

enum HandoverVerdict
{
    Continue,

    /// <summary>Log what is left, and continue. If the process is killed, the last such line says what was lost.</summary>
    Warn,

    /// <summary>It is done or has stalled. The last count says which.</summary>
    Over,
}

/// <summary>
/// Follows the counts of one kind of data. From the announcement it only warns. From <see cref="BeginWait"/> it also decides how long
/// the host waits: for as long as the handover makes progress.
/// </summary>
sealed class HandoverWatch(IDataHandover data, Instant announcedAt)
{
    static readonly TimeSpan WarnInterval = TimeSpan.FromSeconds(5);

    /// <summary>A real timer can fire a little early, which must not skip a warning.</summary>
    static readonly TimeSpan TimerError = TimeSpan.FromMilliseconds(50);

    Instant warnedAt = announcedAt;
    Instant progressAt;
    TimeSpan? maxStall;
    int? pending;

    public bool IsWaiting => maxStall is not null;

    /// <summary>Until the next count.</summary>
    public TimeSpan Interval => maxStall is { } stall ? ShutdownTimeouts.Min(data.CountInterval, stall) : WarnInterval;

    /// <summary>The caller sends <see cref="IDataHandover.Finish"/> and counts at once. Progress is measured from that count.</summary>
    public void BeginWait(ShutdownStep.HandOverData step)
    {
        Check.That(!IsWaiting);
        maxStall = step.MaxStall;
    }

    /// <param name="isFinished">The response to <see cref="IDataHandover.Finish"/> came before this count was requested.</param>
    public HandoverVerdict OnCount(DataLeft left, bool isFinished, Instant now)
    {
        Check.That(IsWaiting || !isFinished);
        if (IsWaiting)
        {
            if (pending is null || left.Pending < pending) progressAt = now;
            pending = left.Pending;
            var isDone = data.Finish is null ? left.Pending == 0 : isFinished;
            if (isDone || now - progressAt >= maxStall) return HandoverVerdict.Over;
        }

        // A host that runs alone has the only replica of everything, which is no news while it still serves.
        var isAtRisk = left.OnlyHere > 0 && (IsWaiting || left.Pending > 0);
        if (!isAtRisk || now - warnedAt < WarnInterval - TimerError) return HandoverVerdict.Continue;
        warnedAt = now;
        return HandoverVerdict.Warn;
    }
}
