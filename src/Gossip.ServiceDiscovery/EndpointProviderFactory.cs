using System.Diagnostics.CodeAnalysis;
using Gossip.Node.Cluster;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

namespace Gossip.ServiceDiscovery;

sealed class EndpointProviderFactory(
    ClusterNames names, IOptions<GossipServiceEndpointOptions> options, IOptions<ServiceDiscoveryOptions> discovery, WakeRelays relays,
    ResolvedEndpoints resolved) : IServiceEndpointProviderFactory
{
    public bool TryCreateProvider(ServiceEndpointQuery query, [NotNullWhen(true)] out IServiceEndpointProvider? provider)
    {
        // Any name may become one of the cluster's later.
        var lookup = new EndpointLookup(names, query, options.Value, discovery.Value, relays);
        provider = new EndpointProvider(names.Node, query, lookup, resolved);
        return true;
    }
}
