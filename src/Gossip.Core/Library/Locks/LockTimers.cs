using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Locks;

/// <summary>
/// One timer for all locks. Those that are due together share a turn, and so their requests share datagrams. With a timer each,
/// thousands of retries would leave the node no time for the responses.
/// </summary>
sealed class LockTimers
{
    const int ManyLocks = 256;

    /// <summary>How late a lock may be served while many are due. A lost lock has seconds to stop its holder.</summary>
    static readonly TimeSpan BatchDelay = TimeSpan.FromMilliseconds(25);

    readonly SortedSet<(Instant At, ulong Lock)> due = [];
    Instant? wakeAt;

    /// <summary>Added to the wait of a lock that keeps failing, so that all of them make about 500 attempts a second.</summary>
    public TimeSpan ExtraWait(LockLine line) => line.Failures < 2 ? TimeSpan.Zero : CrowdWait;

    /// <summary>Added to the wait for a response. With so many open requests, it is more likely to be in line than lost.</summary>
    public TimeSpan CrowdWait => due.Count < ManyLocks ? TimeSpan.Zero : TimeSpan.FromMilliseconds(Math.Min(2 * due.Count, 2000));

    /// <summary>An earlier time that is already set stays.</summary>
    public void Set(LockLine line, Instant at, Turn turn)
    {
        if (line.Armed <= at) return;
        Cancel(line);
        line.Armed = at;
        due.Add((at, line.Hash));
        Wake(at, turn);
    }

    public void Cancel(LockLine line)
    {
        if (line.Armed is { } at) due.Remove((at, line.Hash));
        line.Armed = null;
    }

    /// <param name="onDue">Given the hash of each lock that is due. It calls <see cref="Cancel"/> before it sets a new time.</param>
    public void OnTimer(NodeTimer timer, Action<ulong, Turn> onDue, Turn turn)
    {
        if (wakeAt is not { } planned || planned.Ticks != (long)timer.Epoch) return;
        var now = turn.Monotonic;
        foreach (var entry in due.TakeWhile(one => one.At <= now || one.At <= planned).ToArray())
            if (due.Remove(entry)) onDue(entry.Lock, turn);
        wakeAt = null;
        if (due.Count > 0) Wake(due.Min.At, turn);
    }

    void Wake(Instant at, Turn turn)
    {
        var earliest = due.Count < ManyLocks ? turn.Monotonic : turn.Monotonic + BatchDelay;
        if (at < earliest) at = earliest;
        if (wakeAt <= at) return;
        wakeAt = at;
        turn.Wake(new NodeTimer(NodeTimerKind.LockDue, Epoch: (ulong)at.Ticks), at - turn.Monotonic);
    }
}
