using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;

namespace Gossip.Networking.Rules;

/// <summary>
/// A host port's proxy may also listen on IPv6, where no policy can admit a single caller. So a port that is not open to all is closed
/// there. If only egress rules apply, it is closed to link-local addresses, which are all that pods have.
/// </summary>
static class Ipv6HostPorts
{
    const string Remove = "add table ip6 gossip\ndelete table ip6 gossip\n";

    /// <summary>Replaces the table <c>ip6 gossip</c>, or removes it if nothing is to be closed.</summary>
    public static string Script(NetworkPlan plan)
    {
        var rules = string.Concat(
            from port in plan.HostPorts
            let address = port.HostIp is null ? IPAddress.IPv6Any : IPAddress.TryParse(port.HostIp, out var named) ? named : null
            where address?.AddressFamily == AddressFamily.InterNetworkV6
            let to = address.Equals(IPAddress.IPv6Any) ? "" : $"ip6 daddr {new IPAddress(address.GetAddressBytes())} "
            let callers = port.Callers is null ? "ip6 saddr fe80::/10 " : ""
            select string.Create(
                CultureInfo.InvariantCulture, $"{to}{callers}{port.Protocol.ToString().ToLowerInvariant()} dport {port.Port} reject\n"));
        return rules.Length == 0 ? Remove : Remove + $$"""
            table ip6 gossip {
              chain host-ports {
                type filter hook input priority 1; policy accept;
                ct state established,related accept
                iifname "lo" accept
                {{rules}}
              }
            }

            """;
    }
}
