using Gossip.Core.Primitives;

namespace Gossip.Core.Turns;

/// <summary>Tells when the tables have changed much, and have then been nearly still for a while.</summary>
sealed class BurstDetector
{
    /// <summary>Fewer changes in a period are everyday work.</summary>
    const ulong MinChanges = 500;

    static readonly TimeSpan Period = TimeSpan.FromSeconds(3);

    ulong version; // at the start of this period; the first load counts as a burst
    Instant periodEndsAt;
    bool isInBurst;

    /// <summary>True once for each burst.</summary>
    public bool HasEnded(ulong tablesVersion, Instant now)
    {
        if (now < periodEndsAt) return false;
        var wasInBurst = isInBurst;
        isInBurst = tablesVersion - version >= MinChanges;
        version = tablesVersion;
        periodEndsAt = now + Period;
        return wasInBurst && !isInBurst;
    }
}
