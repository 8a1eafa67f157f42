using Gossip;
using Gossip.Formats.Hosting;
using Gossip.Kubernetes.Embedding;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Lets a host app apply manifests.</summary>
public static class GossipManifestServices
{
    /// <summary>
    /// Adds <see cref="IGossipManifests"/> for the node that <c>AddGossip</c> adds. It opens no port. With it,
    /// <see cref="IGossipApplications"/> has all kinds and checks of the API server too.
    /// </summary>
    public static IServiceCollection AddGossipManifests(this IServiceCollection services)
    {
        services.Replace(ServiceDescriptor.Singleton<NodeObjectStore, WriterObjectStore>());
        services.TryAddSingleton<IGossipManifests, NodeManifests>();
        return services;
    }
}
