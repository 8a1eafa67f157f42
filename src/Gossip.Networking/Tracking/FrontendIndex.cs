using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Networking.Tracking;

/// <summary>Finds the balancer of a connection that the kernel has redirected, in the order in which the rules do. Immutable.</summary>
sealed class FrontendIndex
{
    readonly Dictionary<(PortProtocol, Frontend), Balancer> balancers = [];

    public FrontendIndex(NetworkPlan plan)
    {
        foreach (var balancer in plan.Balancers)
            foreach (var frontend in balancer.At) balancers.TryAdd((balancer.Protocol, frontend), balancer);
    }

    public Balancer? Find(PortProtocol protocol, Ipv4 address, ushort port) =>
        balancers.GetValueOrDefault((protocol, new Frontend(address, port)))
        ?? balancers.GetValueOrDefault((PortProtocol.Tcp, new Frontend(address, 0)))
        ?? balancers.GetValueOrDefault((protocol, new Frontend(null, port)));
}
