using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Disk;

/// <summary>
/// How the disk does, by how long its writes take and what the driver tells. One write at a time is timed, from when it was handed over
/// until the log confirmed it: so the timing costs nothing, and samples what whoever writes waits for.
/// </summary>
/// <remarks>
/// Healthy becomes Slow when a write takes longer than a second, and Healthy again after two in a row in less than half a second. Slow
/// only stops bids: see <see cref="IsStuck"/> and <see cref="StaysSlow"/>. Full and back is the driver's word. Failing is the end.
/// </remarks>
sealed class DiskHealth
{
    public static readonly TimeSpan SlowAfter = TimeSpan.FromSeconds(1);

    /// <summary>Well below, so that it does not come and go.</summary>
    public static readonly TimeSpan QuickWithin = SlowAfter / 2;

    /// <summary>Between two tries of a slow disk to which nobody writes.</summary>
    public static readonly TimeSpan TryEvery = TimeSpan.FromSeconds(5);

    const int QuickInARow = 2, SlowInARow = 3;

    /// <summary>A write waits for the CPU several times: behind the previous write, before and after the sync, and for its turn.</summary>
    const int WaitsPerWrite = 4;

    static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(5), EvacuateAfter = TimeSpan.FromSeconds(30);

    /// <summary>Longer than a compaction takes on a busy disk, and well within the 30 s for which calls wait.</summary>
    static readonly TimeSpan HungAfter = TimeSpan.FromSeconds(10);

    /// <summary>
    /// A node has a turn at least at each tick of its gossip. Without one it was paused, and that is not the disk's fault.
    /// </summary>
    static readonly TimeSpan PausedAfter = TimeSpan.FromMilliseconds(500);

    LogPosition? timed;
    Instant since, confirmedAt, lookedAt;
    int quick, slow;
    bool isSlow, isHanging;
    DiskReport told = new(DiskState.Healthy, "");
    TimeSpan slowest, running;

    public DiskState State => told.State != DiskState.Healthy ? told.State : isSlow ? DiskState.Slow : DiskState.Healthy;

    /// <summary>A write is on its way for longer than it may take: nothing can be promised now.</summary>
    public bool IsHanging => isHanging;

    /// <summary>The current write has taken so long that a client had better use another node than wait behind it.</summary>
    public bool IsStuck => running > StuckAfter;

    /// <summary>It is more than one slow write: several in a row, or one that does not end.</summary>
    public bool StaysSlow => slow >= SlowInARow || running > EvacuateAfter;

    /// <summary>Other hosts should not wait for this disk. That lasts until a write ends without having been stuck.</summary>
    public bool IsHung { get; private set; }

    /// <summary>What is wrong, a phrase; empty for a healthy disk.</summary>
    public string Why => State switch
    {
        DiskState.Healthy => "",
        DiskState.Slow => string.Create(CultureInfo.InvariantCulture, $"the disk is slow: a write took {slowest.TotalSeconds:0.0} s")
            + (isHanging ? " and is still running" : ""),
        DiskState.Full => "the disk is full: free some space",
        _ => $"the disk is failing: {told.Why}",
    };

    public void Take(DiskReport report)
    {
        if (told.State != DiskState.Failing) told = report;
    }

    /// <summary>Looks at the clock, at each turn.</summary>
    /// <param name="written">The last record that was handed to the log.</param>
    /// <param name="confirmed">The last that is durable.</param>
    /// <param name="lag">The node's longest recent wait for the CPU. That time is not the disk's.</param>
    public void Look(LogPosition written, LogPosition confirmed, Instant now, TimeSpan lag = default)
    {
        if (now - lookedAt > PausedAfter) since += now - lookedAt;
        lookedAt = now;
        if (timed is { } waited)
        {
            var took = now - since - (WaitsPerWrite * lag);
            running = took;
            if (took > SlowAfter) BeSlow(took, isDone: confirmed.Value >= waited.Value);
            IsHung |= took > HungAfter;
            if (confirmed.Value < waited.Value) return;
            IsHung &= IsStuck;
            timed = null;
            isHanging = false;
            running = TimeSpan.Zero;
            slow = took > SlowAfter ? slow + 1 : 0;
            confirmedAt = now;
            quick = took <= QuickWithin ? quick + 1 : 0;
            if (quick >= QuickInARow) (isSlow, slowest) = (false, TimeSpan.Zero);
        }
        if (written.Value <= confirmed.Value) return;
        timed = written;
        since = now;
    }

    /// <summary>It was slow, and nobody has written to it since: only a write can tell how it does now.</summary>
    public bool WantsTry(Instant now) => isSlow && timed is null && (IsHung || now - confirmedAt >= TryEvery);

    void BeSlow(TimeSpan took, bool isDone)
    {
        isSlow = true;
        isHanging = !isDone;
        quick = 0;
        if (took > slowest) slowest = took;
    }
}
