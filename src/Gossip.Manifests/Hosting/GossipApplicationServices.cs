using Gossip;
using Gossip.Formats.Hosting;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Lets a host app apply Compose files, units, Score workloads and manifests.</summary>
public static class GossipApplicationServices
{
    /// <summary>Adds <see cref="IGossipApplications"/> for the node that <c>AddGossip</c> adds.</summary>
    public static IServiceCollection AddGossipApplications(this IServiceCollection services)
    {
        services.TryAddSingleton<NodeObjectStore>();
        services.TryAddSingleton<IGossipApplications, NodeApplications>();
        return services;
    }
}
