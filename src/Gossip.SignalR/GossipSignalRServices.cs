using Gossip.SignalR;
using Microsoft.AspNetCore.SignalR;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Scales SignalR out over the cluster.</summary>
public static class GossipSignalRServices
{
    /// <summary>Lets every hub reach the clients of all hosts. A message may take 1 MiB in all the hub's protocols together.</summary>
    public static ISignalRServerBuilder AddGossipBackplane(this ISignalRServerBuilder builder)
    {
        builder.Services.AddSingleton(typeof(HubLifetimeManager<>), typeof(GossipHubLifetimeManager<>));
        return builder;
    }
}
