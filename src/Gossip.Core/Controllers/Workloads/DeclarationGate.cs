using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Workloads;

/// <summary>
/// Decides when a host app may declare its workloads. Hosts that declare before they have met create one Deployment each, and then each
/// runs every replica.
/// </summary>
/// <param name="hasSeeds">The host has addresses at which to look for others.</param>
sealed class DeclarationGate(bool hasSeeds, Instant started)
{
    /// <summary>How long a host looks for its seeds before it assumes that it is the first.</summary>
    static readonly TimeSpan SeedTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Hosts that start together have all met by then, so the first auction finds them.</summary>
    public static readonly TimeSpan StableFor = TimeSpan.FromSeconds(1);

    (int Hosts, Instant Since) seen;

    /// <param name="hosts">Live members, including this host.</param>
    public bool IsOpen(ReadOnlySpan<Member> hosts, Instant now)
    {
        if (hosts.Length != seen.Hosts) seen = (hosts.Length, now);
        if (hosts.Length <= 1) return !hasSeeds || now - started >= SeedTimeout;

        // A host that is still starting would get no replica, and one would have to stop elsewhere and move there.
        var wait = StableFor;
        foreach (var host in hosts)
            if (host.Capacity.Version == 0 || host.Capacity.Unready == Capacity.Starting) wait = SeedTimeout;
        return now - seen.Since >= wait;
    }
}
