using System.Net;
using Gossip.Node.Calls;
using Gossip.Node.Cluster;
using Microsoft.Extensions.ServiceDiscovery;

namespace Gossip.ServiceDiscovery;

/// <summary>Chooses the scheme and port of a query, and finds the replicas behind them.</summary>
sealed class EndpointLookup(
    ClusterNames names, ServiceEndpointQuery query, GossipServiceEndpointOptions options, ServiceDiscoveryOptions discovery,
    WakeRelays relays)
{
    /// <summary>Empty if no replica is ready; null if the name is not one of the cluster's.</summary>
    public async Task<string[]?> FindAsync(CancellationToken cancel)
    {
        if (await names.FindAsync(query.ServiceName, port: 0, cancel).ConfigureAwait(false) is null) return null;
        foreach (var (scheme, port) in await CandidatesAsync(cancel).ConfigureAwait(false))
        {
            if (await names.FindSleeperAsync(query.ServiceName, port, cancel).ConfigureAwait(false) is not null)
            {
                var relay = relays.AddressOf(new DnsEndPoint(query.ServiceName, port));
                return [query.IncludedSchemes.Count > 0 ? $"{scheme}://{relay}" : $"{relay}"];
            }
            if (await names.FindAsync(query.ServiceName, port, cancel).ConfigureAwait(false) is not { IsEmpty: false } replicas) continue;
            replicas = names.Node.Current?.Traffic.Nat.Usable(replicas, NatHandling.Avoid, out _) ?? replicas;
            var usable = replicas.RemoveAll(replica => replica.IsSuspect) is [_, ..] alive ? alive : replicas;
            return [.. usable.Select(replica => query.IncludedSchemes.Count > 0 ? $"{scheme}://{replica.At}" : $"{replica.At}")];
        }
        return [];
    }

    /// <summary>The best first.</summary>
    async Task<List<(string Scheme, int Port)>> CandidatesAsync(CancellationToken cancel)
    {
        var schemes = query.IncludedSchemes.Count > 0 ? discovery.ApplyAllowedSchemes(query.IncludedSchemes) : ["http"];
        // A query does not expose its port. With an unknown scheme, Uri adds no default one.
        if (Uri.TryCreate("unknown://" + query.ToString()!.Split("://", 2)[^1], UriKind.Absolute, out var url) && url.Port > 0)
            return [.. schemes.Take(1).Select(scheme => (scheme, url.Port))];

        foreach (var scheme in schemes)
            if (await names.PortOfAsync(query.ServiceName, query.EndpointName ?? scheme, cancel).ConfigureAwait(false) is { } named)
                return [(scheme, named)];

        List<(string Scheme, int Port)> candidates = [];
        foreach (var scheme in schemes)
            if (options.Ports.TryGetValue(query.EndpointName ?? scheme, out var port)) candidates.Add((scheme, port));
        if (query.EndpointName is not null) return candidates;
        foreach (var scheme in schemes)
            if (Uri.TryCreate($"{scheme}://host", UriKind.Absolute, out var usual) && usual.Port > 0) candidates.Add((scheme, usual.Port));
        return candidates;
    }
}
