using Gossip.Core.Primitives;

namespace Gossip.Core.Replication;

/// <summary>
/// Postpones anti-entropy during a burst of writes. Tables then differ by the rows that are on their way, and a repair would send those
/// a second time.
/// </summary>
sealed class RepairDelay
{
    /// <summary>A burst that lasts longer is the cluster's normal load, and repairs go on beside it.</summary>
    public static readonly TimeSpan Max = TimeSpan.FromSeconds(30);

    /// <summary>Changes within one period that make a burst: twice what a sketch can name.</summary>
    const int MinChanges = 32;

    long changesAtTick;
    bool wasBusy; // in the period before the last tick
    Instant? busySince;
    Instant suspendedUntil;

    /// <param name="changes">Counts the table's changes that were no repairs.</param>
    public void OnTick(long changes, Instant now)
    {
        wasBusy = changes - changesAtTick >= MinChanges;
        changesAtTick = changes;
        busySince = wasBusy ? busySince ?? now : null;
    }

    /// <summary>Somebody has missed rows that no push will bring.</summary>
    public void SuspendUntil(Instant end) => suspendedUntil = end;

    public bool Postpones(long changes, Instant now) =>
        (wasBusy || changes - changesAtTick >= MinChanges) && now >= suspendedUntil && !(now - busySince >= Max);
}
