using System.Collections.Immutable;
using System.Globalization;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>Plans for the pods with <see cref="DockerNetwork"/>: how they resolve names, and where their host ports lead.</summary>
sealed class DockerPodPlanner
{
    ImmutableArray<IsolatedPods> lastIsolated;
    List<Balancer> hostPorts = [];

    /// <summary>In order of address.</summary>
    public ImmutableArray<DockerPeer> Peers { get; private set; } = [];

    public void Plan(
        ClusterView view, ClusterRanges ranges, ImmutableArray<IsolatedPods> isolated, HashSet<string> localNodes, bool havePodsMoved)
    {
        if (!havePodsMoved && isolated == lastIsolated) return;
        lastIsolated = isolated;
        var nodes = view.Nodes.ToDictionary(node => node.Member.Id, node => node.Member);
        var restricted = isolated.Where(one => one.Way == Traffic.Egress).SelectMany(one => one.Pods).ToHashSet();
        List<DockerPeer> peers = [];
        hostPorts = [];
        foreach (var pod in view.PodIndex.Placed.Where(pod => DockerNetwork.IsOn(pod.Template)))
            foreach (var run in pod.Admissions.Where(run => run.Phase is PodPhase.Pending or PodPhase.Running))
            {
                if (nodes.GetValueOrDefault(run.Node) is not { HasPods: true } node) continue;
                if (Ipv4.TryParse(run.Status.Ip) is not { } address || !ranges.Pods.Contains(address)) continue;
                // The node sends these queries, so they must not get around the pod's egress rules or another pod's ingress rules.
                var servers = DockerNetwork.ServersOf(pod.Template).Where(server => !restricted.Contains(address)
                    && !ClusterRanges.IsSpecial(server) && !ranges.Pods.Contains(server) && !ranges.Services.Contains(server));
                var networks = pod.Template.Annotations[DockerNetwork.SharedNetworks] ?? "";
                peers.Add(new DockerPeer(address, pod.Namespace, pod.Name, networks, string.Join(',', servers)));
                if (localNodes.Contains(node.Name)) hostPorts.AddRange(HostPortsOf(pod, address));
            }
        hostPorts = [.. hostPorts.OrderBy(port => port.Name, StringComparer.Ordinal)];
        var sorted = peers.OrderBy(peer => peer.Address).ThenBy(peer => peer.Name, StringComparer.Ordinal).ToImmutableArray();
        if (!sorted.SequenceEqual(Peers)) Peers = sorted;
    }

    /// <summary>The host ports of this machine, except those that a Service has at the nodes' addresses.</summary>
    public Balancer[] HostPortsBeside(IEnumerable<Balancer> services)
    {
        if (hostPorts.Count == 0) return [];
        var taken = services.SelectMany(service => service.At.Where(at => at.Address is null), (service, at) => (service.Protocol, at.Port))
            .ToHashSet();
        return [.. hostPorts.Where(port => !taken.Contains((port.Protocol, port.At[0].Port)))];
    }

    /// <summary>
    /// The kernel forwards them, so the pod sees its client. The runtime's proxy is left with loopback and IPv6. It also proves that
    /// the port is free: a pod that cannot bind it gets no address.
    /// </summary>
    static IEnumerable<Balancer> HostPortsOf(PodView pod, Ipv4 address)
    {
        foreach (var port in pod.Template.AllContainers.SelectMany(container => container.Ports).Where(port => port.HostPort != 0))
        {
            var at = Ipv4.TryParse(port.HostIp);
            if (port.HostIp is not null && (at is null || ClusterRanges.IsSpecial(at.Value))) continue;
            var protocol = port.Protocol.ToString().ToLowerInvariant();
            var name = string.Create(CultureInfo.InvariantCulture, $"{pod.Namespace}/{address} at {at}:{port.HostPort}/{protocol}");
            yield return new Balancer(
                name, port.Protocol, [new Frontend(at, port.HostPort)], [new Backend(address, port.Number)], KeepsClients: false,
                ShowsCaller: true);
        }
    }
}
