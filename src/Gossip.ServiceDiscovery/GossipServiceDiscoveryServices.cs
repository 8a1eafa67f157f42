using Gossip;
using Gossip.Node.Cluster;
using Gossip.ServiceDiscovery;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Gives Microsoft.Extensions.ServiceDiscovery the names of the cluster.</summary>
public static class GossipServiceDiscoveryServices
{
    /// <summary>
    /// Resolves workloads and Services to their ready replicas. Providers that were added earlier win, except for the pass-through
    /// provider. Other names are left to the other providers.
    /// </summary>
    public static IServiceCollection AddGossipServiceEndpointProvider(
        this IServiceCollection services, Action<GossipServiceEndpointOptions>? configure = null)
    {
        services.AddServiceDiscoveryCore().AddOptions<GossipServiceEndpointOptions>()
            .Configure(options => configure?.Invoke(options))
            .Validate(options => options.Ports.Values.All(port => port is > 0 and <= ushort.MaxValue), "Ports must be from 1 to 65535.");
        services.TryAddSingleton<ClusterNames>();
        services.TryAddSingleton<WakeRelays>();
        services.TryAddSingleton<ResolvedEndpoints>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IPostConfigureOptions<HttpClientFactoryOptions>, SendOnceSetup>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IServiceEndpointProviderFactory, EndpointProviderFactory>());

        // The pass-through provider resolves every name, so it has to stay last. Its type is internal.
        var passThrough = new ServiceCollection().AddPassThroughServiceEndpointProvider()
            .Last(service => service.ServiceType == typeof(IServiceEndpointProviderFactory)).ImplementationType;
        foreach (var service in services.Where(service => service.ImplementationType is { } type && type == passThrough).ToArray())
        {
            services.Remove(service);
            services.Add(service);
        }
        return services;
    }
}
