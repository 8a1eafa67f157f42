using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>
/// The nodes are the load balancer: a Service of that type has its own ports at every node's addresses, if all of them are free. Of two
/// services that want a port the older has it. No service gets a port by which people or nodes reach a machine.
/// </summary>
static class LoadBalancers
{
    /// <summary>By which a node says that it answers for Ingresses.</summary>
    public const string IngressLabel = "gossip.dev/ingress";

    const PortProtocol Tcp = PortProtocol.Tcp, Udp = PortProtocol.Udp;

    /// <summary>The Services that compete for ports outside the cluster's own addresses.</summary>
    public static readonly DerivedIndex<ObjectView, ObjectView> Exposed = ObjectIndex.Subset(stored =>
        ObjectKinds.RoleOf(stored.Name) == KindRole.Service && (IsOne(stored) || IsOnLoopbackOnly(stored) || HasExternalIps(stored)));

    static readonly DerivedIndex<ObjectView, ObjectView> TunnelsOnVpnPort = ObjectIndex.Subset(stored =>
        ObjectKinds.RoleOf(stored.Name) == KindRole.PodRange
        && NetworkStatusJson.Read(stored[PodRangeKind.NetworkField] ?? default) is { Port: NetworkStatus.VpnPort });

    /// <summary>For each Service of the type why it does not have its ports; empty where it has them.</summary>
    public static Dictionary<ObjectName, string> Judge(ClusterView view)
    {
        var verdicts = new Dictionary<ObjectName, string>();
        Dictionary<(int, PortProtocol), string>? taken = null;
        var services = view.ObjectIndex.Get(Exposed).Where(service => IsOne(service) || IsOnLoopbackOnly(service));
        foreach (var service in services.OrderBy(held => held.CreatedAt).ThenBy(held => held.Name))
        {
            taken ??= ReservedBy(view.Nodes.Select(node => node.Member.Card), view);
            (int Number, PortProtocol)[] ports =
                [.. ServiceSpec.Of(service).Ports.SelectMany(port => port.Numbers, (port, number) => (number, port.Protocol))];
            var lost = Array.Find(ports, port => taken.ContainsKey(port) || IsNodePort(port.Number));
            var owner = taken.GetValueOrDefault(lost, "the node ports");
            verdicts[service.Name] = lost.Number == 0 ? "" : string.Create(CultureInfo.InvariantCulture,
                $"port {lost.Number} of the nodes belongs to {owner}: use another{(IsOne(service) ? ", or its node port" : "")}");
            if (lost.Number != 0) continue;
            foreach (var port in ports) taken[port] = "an older service";
        }
        return verdicts;
    }

    /// <summary>Whether a Service is of that type, and counts. One with a <c>loadBalancerClass</c> is another controller's.</summary>
    public static bool IsOne(ObjectView service) =>
        service is { Deleting: false, NameConflict: false } && service["spec.type"]?.Span.SequenceEqual("\"LoadBalancer\""u8) == true
        && service[ServiceSpec.ClassField] is not { Length: > 2 };

    /// <summary>Such a Service competes for the same ports.</summary>
    static bool IsOnLoopbackOnly(ObjectView service) => service is { Deleting: false, NameConflict: false }
        && service[Fields.Annotations]?.Span.IndexOf("\"loopback\""u8) >= 0 && ServiceSpec.Of(service).IsOnLoopbackOnly;

    public static bool HasExternalIps(ObjectView service) => service["spec.externalIPs"] is { Length: > 2 };

    public static bool IsNodePort(int port) => (uint)(port - AddressPlan.FirstNodePort) < AddressPlan.NodePorts;

    /// <summary>The ports that these nodes need, each with its purpose.</summary>
    public static Dictionary<(int, PortProtocol), string> ReservedBy(IEnumerable<NodeCard> nodes, ClusterView view)
    {
        var taken = ReservedBy(nodes);
        if (view.ObjectIndex.Get(TunnelsOnVpnPort).Any()) taken[(NetworkStatus.VpnPort, Udp)] = "WireGuard";
        return taken;
    }

    /// <summary>Those that they need in any cluster.</summary>
    public static Dictionary<(int, PortProtocol), string> ReservedBy(IEnumerable<NodeCard> nodes)
    {
        Dictionary<(int, PortProtocol), string> taken = new()
        {
            [(22, Tcp)] = "SSH",
            [(4789, Udp)] = "VXLAN",
            [(NetworkStatus.DefaultPort, Udp)] = "WireGuard",
        };
        foreach (var card in nodes)
        {
            taken[(card.Address.Port, Tcp)] = taken[(card.Address.Port, Udp)] = "gossip";
            if (Uri.TryCreate(card.ApiUrl, UriKind.Absolute, out var api) && !api.IsLoopback) taken[(api.Port, Tcp)] = "the API";
            if (card.Labels[IngressLabel] is not null) taken[(80, Tcp)] = taken[(443, Tcp)] = "Ingresses";
        }
        return taken;
    }
}
