using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;

namespace Gossip.Core.Network;

/// <summary>A NetworkPolicy and its name.</summary>
sealed record Policy(ObjectName Name, PolicySpec Says);

/// <summary>The cluster's NetworkPolicies by namespace, for decisions about single pods. Thread-safe.</summary>
sealed class PolicyIndex
{
    readonly ILookup<string, Policy> policies;

    public PolicyIndex(IEnumerable<Policy> policies, IEnumerable<(string Name, Labels Labels)> namespaces)
    {
        this.policies = policies.ToLookup(policy => policy.Name.Namespace, StringComparer.Ordinal);
        Namespaces.Set(Party.IngressNamespace, Party.IngressNamespaceLabels);
        foreach (var (name, labels) in namespaces) Namespaces.Set(name, labels);
    }

    public NamespaceBook Namespaces { get; } = new();

    /// <summary>The policies that isolate a pod in one direction.</summary>
    public ImmutableArray<Policy> Selecting(Party pod, Traffic way) =>
        [.. policies[pod.Namespace].Where(policy => policy.Says.Rules(way) is not null && policy.Says.Pods.Matches(pod.Labels))];

    /// <summary>The TCP ports that a pod's policies allow between it and an address.</summary>
    /// <param name="isIngress">The address is the Ingress's, so selectors can match it too.</param>
    public ImmutableArray<Interval> TcpPorts(Party pod, Traffic way, Ipv4 peer, bool isIngress) =>
        TcpPorts(pod, way, peer, isIngress ? [Party.Ingress(peer)] : []);

    /// <param name="parties">Those that have the peer's address.</param>
    public bool Allows(Party pod, Traffic way, Ipv4 peer, IEnumerable<Party> parties, ushort tcpPort) =>
        TcpPorts(pod, way, peer, parties).Any(ports => ports.Contains(tcpPort));

    ImmutableArray<Interval> TcpPorts(Party pod, Traffic way, Ipv4 peer, IEnumerable<Party> parties)
    {
        if (Selecting(pod, way) is not [_, ..] selecting) return [Passage.AnyPort];
        var peers = new PolicyPeers(parties, Namespaces);
        return Interval.Union(selecting.SelectMany(policy => policy.Says.Rules(way) ?? [])
            .SelectMany(rule => peers.Passages(rule, pod.Namespace, way == Traffic.Ingress ? pod : null))
            .Where(passage => passage.Protocol is null or PortProtocol.Tcp && passage.Has(peer))
            .SelectMany(passage => passage.Ports));
    }
}
