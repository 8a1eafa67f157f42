using System.Net;
using System.Net.NetworkInformation;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node;

namespace Gossip.Networking.Machine;

/// <summary>
/// The DNS servers of this machine, such as libvirt's and Podman's. A LoadBalancer gets port 53 only at the addresses that they leave free.
/// </summary>
static class LocalDnsServers
{
    const ushort Port = 53;

    /// <summary>The addresses at which a program listens on port 53, in order. Empty if no Service wants that port.</summary>
    public static Ipv4[] Of(NetworkPlan plan)
    {
        if (!plan.Balancers.Any(balancer => balancer.At.Contains(new Frontend(null, Port)))) return [];
        var machine = IPGlobalProperties.GetIPGlobalProperties();
        var taken = machine.GetActiveUdpListeners().Concat(machine.GetActiveTcpListeners()).Where(at => at.Port == Port)
            .SelectMany(at => at.Address.Equals(IPAddress.Any) || at.Address.Equals(IPAddress.IPv6Any) ? AllAddresses() : [at.Address]);
        return
        [
            .. taken.Where(address => !IPAddress.IsLoopback(address)).Select(address => Ipv4.TryParse(address.ToString())).OfType<Ipv4>()
                .Append(plan.Ranges.Resolver).Distinct().Order(),
        ];
    }

    static IEnumerable<IPAddress> AllAddresses() => MachineAddresses.All().Select(one => one.Address);
}
