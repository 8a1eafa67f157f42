using System.Collections.Immutable;
using Gossip.Core.Primitives;

namespace Gossip.Node.Beacons;

/// <summary>The latest beacon of each node. A replayed beacon neither counts twice nor displaces a newer one. Not thread-safe.</summary>
sealed class BeaconTable
{
    public const int MaxEntries = 1024, MaxSeeds = 8;
    public const long LifetimeMs = 15_000;

    readonly Dictionary<NodeAddress, (long SentAt, long HeardAt)> entries = [];

    /// <returns>False if it is no newer than what is known.</returns>
    public bool Add(Beacon beacon, long now)
    {
        if (entries.TryGetValue(beacon.Address, out var known))
        {
            if (beacon.SentAt <= known.SentAt) return false;
        }
        else if (entries.Count >= MaxEntries)
        {
            var oldest = entries.MinBy(entry => entry.Value.SentAt);
            if (beacon.SentAt <= oldest.Value.SentAt) return false;
            entries.Remove(oldest.Key);
        }
        entries[beacon.Address] = (beacon.SentAt, now);
        return true;
    }

    /// <summary>The nodes heard most recently, in address order.</summary>
    public ImmutableArray<NodeAddress> Seeds(long now) =>
    [
        .. entries.Where(entry => now - entry.Value.HeardAt < LifetimeMs).OrderByDescending(entry => entry.Value.HeardAt)
            .Take(MaxSeeds).Select(entry => entry.Key).Order(),
    ];
}
