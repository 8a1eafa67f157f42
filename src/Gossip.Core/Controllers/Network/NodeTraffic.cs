using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>
/// Plans NetworkPolicies for traffic that a program of the machine relays: host ports and the Ingress. The pod would see its own machine,
/// which no policy stops.
/// </summary>
static class NodeTraffic
{
    /// <summary>
    /// The address by which a node's Ingress calls pods of other machines. It is the network address of the first engine's subnet, so no
    /// pod has it. Unlike the machine's address, it is not shared with the callers of node ports.
    /// </summary>
    public static Ipv4 IngressAddress(Ipv4Range ofNode) => ofNode[ofNode.Size / 2];

    /// <summary>The pod ranges of the machines that serve Ingresses, each with whether that is this machine.</summary>
    public static List<(bool IsHere, Ipv4Range Range)> IngressRanges(ClusterView view)
    {
        var local = new PodReach(view).Local;
        var serving = view.Nodes.Where(node => node.Member.Card.Labels[LoadBalancers.IngressLabel] is not null)
            .SelectMany(node => PodReach.NodesOnMachineOf(node, view)).Select(node => node.Member.Name).ToHashSet(StringComparer.Ordinal);
        return
        [
            .. from node in view.Nodes
               where serving.Contains(node.Member.Name)
               let claim = view.ObjectIndex.Find(RangeBook.NameOf(node.Member.Name))
               let range = claim is null ? null : RangeBook.Read(claim[PodRangeKind.RangeField] ?? default)
               where range is not null
               select (local.Contains(node.Member.Name), range.Value),
        ];
    }

    /// <summary>The host ports of this machine that not everybody may call.</summary>
    public static ImmutableArray<GuardedPort> HostPorts(IEnumerable<Party> parties, ImmutableArray<IsolatedPods> isolated) =>
    [
        .. from pod in parties
           where pod.IsHere
           from port in pod.PublishedPorts
           where port.Protocol != PortProtocol.Sctp
           let guarded = Guard(pod.Address, port, isolated)
           where guarded.Callers is not null || !guarded.Denied.IsEmpty
           select guarded,
    ];

    static GuardedPort Guard(Ipv4 pod, ContainerPort port, ImmutableArray<IsolatedPods> isolated)
    {
        IEnumerable<Passage> ToPort(IsolatedPods pods) => pods.Passages.Where(passage =>
            (passage.Protocol ?? port.Protocol) == port.Protocol && passage.Ports.Any(ports => ports.Contains(port.Number)));
        ImmutableArray<Interval>? callers = isolated.FirstOrDefault(one => one.Way == Traffic.Ingress && one.Pods.Contains(pod)) is { } own
            ? Interval.Union(ToPort(own).SelectMany(passage => passage.Peers).Append(Interval.Of(pod.Value)))
            : null;
        var denied = isolated.Where(one => one.Way == Traffic.Egress && !ToPort(one).Any(passage => passage.Has(pod)))
            .SelectMany(one => one.Pods).Where(caller => caller != pod);
        return new GuardedPort(
            port.HostIp, port.Protocol, port.HostPort, callers is [var all] && all == Interval.All ? null : callers,
            Interval.Union(denied.Select(caller => Interval.Of(caller.Value))));
    }

    /// <summary>The ports of other machines' pods that admit this machine only as the Ingress.</summary>
    /// <param name="usual">The source address that this machine has otherwise.</param>
    public static ImmutableArray<IngressCalls> CallsOfIngress(IEnumerable<Party> parties, PolicyIndex policies, Ipv4 source, Ipv4 usual)
    {
        var calls =
            from pod in parties
            where pod is { IsHere: false, Template: not null }
            let open = policies.TcpPorts(pod, Traffic.Ingress, usual, isIngress: false)
            where !open.Contains(Passage.AnyPort)
            from ports in policies.TcpPorts(pod, Traffic.Ingress, source, isIngress: true).SelectMany(ports => ports.Without(open))
            group Interval.Of(pod.Address.Value) by ports;
        return [.. calls.OrderBy(alike => alike.Key).Select(alike => new IngressCalls(Interval.Union(alike), alike.Key, source))];
    }
}
