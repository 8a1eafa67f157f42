using Gossip.Node.Cluster;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Gossip.AspNetCore;

/// <summary><c>AddGossip</c> finds this by name.</summary>
static class RoutingServices
{
    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(service => service.ServiceType == typeof(InstanceDispatcher))) return;
        services.TryAddSingleton(provider => new ClusterNames(provider.GetRequiredService<GossipNode>()));
        services.AddSingleton<InstanceDispatcher>().AddSingleton<PlainHttpForwarder>();
        services.AddSingleton<HostFinder>().AddSingleton<InstanceWaker>().AddSingleton<LinkForwarder>().AddSingleton<RoutingErrors>();
        services.AddSingleton<AppIdentity>().AddSingleton<FrontHosts>().AddSingleton<KeyRingCheck>();
        SharedProtection.AddTo(services);
        services.PostConfigure<MvcOptions>(mvc => mvc.Filters.Add(new StartFilter()));
        services.PostConfigure<HubOptions>(hubs => hubs.AddFilter(new LongPollingFilter()));
        services.AddSingleton<MatcherPolicy, InstanceMatcherPolicy>();
        // The first filter's middleware runs before all other.
        services.Insert(0, ServiceDescriptor.Singleton<IStartupFilter, ArrivalFilter>());
    }
}
