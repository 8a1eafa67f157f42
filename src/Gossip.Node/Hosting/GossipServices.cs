using System.Diagnostics.CodeAnalysis;
using Gossip;
using Gossip.Node;
using Gossip.Node.Broadcasts;
using Gossip.Node.Cluster;
using Gossip.Node.Configuration;
using Gossip.Node.Locks;
using Gossip.Node.Queues;
using Gossip.Node.Schedules;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Puts a Gossip node into a host app.</summary>
public static class GossipServices
{
    // By name, so that a worker needs no ASP.NET. The trimmer follows constant type names.
    [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicMethods)]
    static Type? RoutingServices => Type.GetType("Gossip.AspNetCore.RoutingServices, Gossip.AspNetCore");

    /// <summary>
    /// Adds a node that starts and stops with the host; take <see cref="IGossip"/> as a service to see and steer the cluster. Said again,
    /// it configures the same node further. Options that cannot be stop the host at its start, with a message for each.
    /// </summary>
    public static IServiceCollection AddGossip(this IServiceCollection services, Action<GossipOptions> configure)
    {
        services.AddOptions<GossipOptions>().Configure(configure).ValidateOnStart();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<GossipOptions>, GossipOptionsCheck>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IPostConfigureOptions<GossipOptions>, TestIsolation>(
            provider => new TestIsolation(services, provider)));
        services.TryAddSingleton<GossipNode>();
        services.TryAddSingleton<IGossip, NodeGossip>();
        services.TryAddSingleton<IGossipHost, GossipHost>();
        services.TryAddSingleton<Subscriptions>();
        services.TryAddSingleton<IGossipBroadcast, GossipBroadcast>();
        services.TryAddSingleton<IGossipShards, Gossip.Node.Shards.GossipShards>();
        services.TryAddSingleton<IGossipInstances, Gossip.Node.Instances.GossipInstances>();
        services.TryAddSingleton<IGossipPods, Gossip.Node.Pods.GossipPods>();
        services.TryAddSingleton<IGossipLocks, GossipLocks>();
        services.TryAddSingleton<IGossipSchedules, GossipSchedules>();
        services.TryAddSingleton<IGossipJobs, Gossip.Node.Jobs.GossipJobs>();
        services.TryAddSingleton<IGossipQueues, GossipQueues>();
        services.TryAddSingleton<IGossipBackup, Gossip.Node.Backup.GossipBackup>();
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IHostedService, GossipNode>(
                provider => provider.GetRequiredService<GossipNode>().OnHostStarting()));
        RoutingServices?.GetMethod("AddTo")!.Invoke(null, [services]);
        return services;
    }

    /// <summary>
    /// The same, with options from a configuration section, as <c>builder.Configuration.GetSection("Gossip")</c>. What the section says
    /// that is no option, or cannot be, stops the host at its start.
    /// </summary>
    /// <param name="configure">What the section does not say, such as the workloads.</param>
    public static IServiceCollection AddGossip(
        this IServiceCollection services, IConfiguration section, Action<GossipOptions>? configure = null) =>
        services.AddGossip(options =>
        {
            OptionsReader.Read(section, options);
            configure?.Invoke(options);
        });
}
