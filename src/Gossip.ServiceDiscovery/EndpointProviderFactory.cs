using System.Diagnostics.CodeAnalysis;
using Gossip.Node.Cluster;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

namespace Gossip.ServiceDiscovery;

sealed class EndpointProviderFactory(
    ReplicaPicker picker, IOptions<GossipServiceEndpointOptions> options, IOptions<ServiceDiscoveryOptions> discovery, WakeRelays relays)
    : IServiceEndpointProviderFactory
{
    public bool TryCreateProvider(ServiceEndpointQuery query, [NotNullWhen(true)] out IServiceEndpointProvider? provider)
    {
        // Any name may become one of the cluster's later.
        provider = new EndpointProvider(picker.Node, query, new EndpointLookup(picker, query, options.Value, discovery.Value, relays));
        return true;
    }
}
