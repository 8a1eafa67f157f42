using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Node.Beacons;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>Where a starting node looks for the others: its configured seeds, the hosts of its machine, and the local network.</summary>
sealed class StartSeeds(GossipOptions options, ImmutableArray<Seed> configured) : IDisposable
{
    bool isOpenEnded;

    /// <summary>The configured seeds, and after <see cref="FindNearbyAsync"/> also the hosts of this machine.</summary>
    public ImmutableArray<Seed> Fixed { get; private set; } = configured;

    public LanDiscovery? Discovery { get; private set; }

    public ImmutableArray<NodeAddress> Discovered { get; private set; } = [];

    public ImmutableArray<NodeAddress> Addresses => [.. Fixed.SelectMany(seed => seed.Addresses), .. Discovered];

    /// <summary>Others may be found, now or later.</summary>
    public bool Exist => Fixed.Length > 0 || isOpenEnded;

    public static async Task<StartSeeds> ResolveAsync(GossipOptions options, CancellationToken cancel) =>
        new(options, [.. await Task.WhenAll(options.Seeds.Select(text => Seed.FindAsync(text, cancel))).ConfigureAwait(false)]);

    public async Task FindNearbyAsync(Listening listening, ILogger logger, CancellationToken cancel)
    {
        isOpenEnded = options.Discover || options.SeedSource is not null;
        if (listening.Neighbours is { } local) Fixed = Fixed.AddRange(await local.FindAsync(logger, cancel).ConfigureAwait(false));
        if (!options.Discover) return;
        Discovery = LanDiscovery.Open(listening.Transport, options.Cluster, logger);
        Discovered = await Discovery.FindAsync(cancel).ConfigureAwait(false);
    }

    public NodeConfig ApplyTo(NodeConfig config) => config with
    {
        Seeds = Addresses,
        HasUnresolvedSeeds = isOpenEnded || Fixed.Any(seed => seed.Addresses.IsEmpty),
        SeedHints = [.. Fixed.Where(seed => seed.IsHint).SelectMany(seed => seed.Addresses)],
    };

    /// <summary>For a node without voters. Discovery cannot tell how many hosts there are, so it never entitles one to found.</summary>
    /// <exception cref="GossipStartException">The app's work needs voters, and nothing would ever choose them.</exception>
    public void CheckVotersAreDecided()
    {
        var isUndecided = Discovery is not null && Addresses.IsEmpty && options is { ExpectedHosts: 0, Guest: false, SeedSource: null };
        if (isUndecided && options.Seeds.Count == 0 && VoterWork.Of(options) is { } work)
            throw new GossipStartException(nameof(GossipOptions.ExpectedHosts), $"{work} needs voters, and Discover has found no cluster. "
                + "Set ExpectedHosts to more than half of the hosts that you start with, or list them in Seeds");
    }

    public void Dispose() => Discovery?.Dispose();
}
