using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>What a node does for the proxies of its network: it counts their connections, and holds them while a Service wakes.</summary>
interface IServiceTraffic
{
    /// <summary>Counts a connection until the result is disposed.</summary>
    /// <param name="caller">Null for a program of this machine, and where no NetworkPolicies are enforced.</param>
    /// <param name="port">The port that it called.</param>
    /// <returns>Null if a NetworkPolicy forbids it.</returns>
    IServiceConnection? Accept(Balancer balancer, Ipv4? caller, ushort port);
}

/// <summary>A connection that a proxy has accepted.</summary>
interface IServiceConnection : IDisposable
{
    /// <summary>Its balancer as it is now, with only the backends that it may use.</summary>
    Balancer Route();

    /// <summary>Wakes the Service, and returns when another attempt may succeed.</summary>
    /// <param name="wasRefused">The last attempt had backends, and none accepted.</param>
    /// <returns>False if waiting does not help.</returns>
    Task<bool> WaitAsync(bool wasRefused, CancellationToken cancel);
}
