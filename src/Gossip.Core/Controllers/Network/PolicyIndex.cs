using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>A NetworkPolicy and its name.</summary>
sealed record Policy(ObjectName Name, PolicySpec Says)
{
    /// <summary>On the policy of pods that ask for no network: they cannot even call their own machine.</summary>
    public const string OfflineKey = "gossip.dev/offline";

    /// <summary>On a policy whose pods also admit the Ingress, at the ports that their namespace's Ingresses lead to.</summary>
    public const string AdmitsIngressKey = "gossip.dev/admits-ingress";

    public bool IsOffline { get; init; }

    public bool AdmitsIngress { get; init; }
}

/// <summary>The NetworkPolicies of a view, for decisions about single pods. Thread-safe.</summary>
sealed class PolicyIndex
{
    static readonly DerivedIndex<ObjectView, Entry> ByLabel = new(
        EntriesOf, (one, other) => Compare(one, other.Key) is not 0 and var order ? order : ObjectIndex.ByName(one.Source, other.Source));

    readonly SortedChunks<Entry> policies;
    readonly SortedChunks<NamespaceLabels> namespaces;
    readonly IngressPolicies backends;

    /// <param name="Key">Its namespace, and a label that all of its pods have, if there is one.</param>
    sealed record Entry(string Key, ObjectView Source, Policy Policy);

    PolicyIndex(ObjectIndex objects)
    {
        policies = objects.Get(ByLabel);
        namespaces = objects.Get(NamespaceLabels.Index);
        backends = new IngressPolicies(objects);
        Namespaces = new NamespaceBook(name => NamespaceLabels.Named(name, objects).LastOrDefault()?.Labels
            ?? (name == Party.IngressNamespace ? NamespaceBook.WithName(name, Party.IngressNamespaceLabels) : null));
    }

    public NamespaceBook Namespaces { get; }

    /// <summary>Null without policies.</summary>
    public static PolicyIndex? Of(ClusterView view) => view.ObjectIndex.Get(ByLabel).Count == 0 ? null : new(view.ObjectIndex);

    public bool IsSameAs(PolicyIndex? other) =>
        policies == other?.policies && namespaces == other.namespaces && backends.IsSameAs(other.backends);

    /// <summary>The policies that isolate a pod in one direction, in order of name, and then those of its Ingresses.</summary>
    public ImmutableArray<Policy> Selecting(Party pod, Traffic way)
    {
        ImmutableArray<Policy> own =
        [
            .. pod.Labels.Append(default).SelectMany(label => policies.Range(KeyOf(pod.Namespace, label), Compare))
                .Select(one => one.Policy).Where(policy => policy.Says.Rules(way) is not null && policy.Says.Pods.Matches(pod.Labels))
                .OrderBy(policy => policy.Name),
        ];
        var admitsIngress = way == Traffic.Ingress && own.Any(policy => policy.AdmitsIngress);
        return admitsIngress ? own.AddRange(backends.Selecting(pod)) : own;
    }

    /// <summary>Whether the Ingress reaches this port only as the backend of the pod's own namespace.</summary>
    public bool IsOnlyOwnBackend(Party pod, Ipv4 ingress, ushort port)
    {
        var selecting = Selecting(pod, Traffic.Ingress);
        var written = selecting.RemoveAll(policy => ObjectKinds.RoleOf(policy.Name) != KindRole.NetworkPolicy);
        return written.Length < selecting.Length
            && !TcpPorts(written, pod, Traffic.Ingress, ingress, [Party.Ingress(ingress)]).Any(ports => ports.Contains(port));
    }

    /// <summary>The TCP ports that a pod's policies allow between it and an address.</summary>
    /// <param name="isIngress">The address is the Ingress's, so selectors can match it too.</param>
    public ImmutableArray<Interval> TcpPorts(Party pod, Traffic way, Ipv4 peer, bool isIngress) =>
        TcpPorts(pod, way, peer, isIngress ? [Party.Ingress(peer)] : []);

    /// <param name="parties">Those that have the peer's address.</param>
    public bool Allows(Party pod, Traffic way, Ipv4 peer, IEnumerable<Party> parties, ushort tcpPort) =>
        TcpPorts(pod, way, peer, parties).Any(ports => ports.Contains(tcpPort));

    static IEnumerable<Entry> EntriesOf(ObjectView stored)
    {
        if (ObjectKinds.RoleOf(stored.Name) != KindRole.NetworkPolicy || stored.NameConflict || stored.Deleting) return [];
        var spec = PolicySpec.Read(path => stored[path] ?? default);
        var annotations = JsonTexts.TryParse(stored[Fields.Annotations] ?? default) ?? default;
        var policy = new Policy(stored.Name, spec)
        {
            IsOffline = JsonTexts.Text(annotations, Policy.OfflineKey) == "true",
            AdmitsIngress = JsonTexts.Text(annotations, Policy.AdmitsIngressKey) == "true",
        };
        return [new(KeyOf(stored.Name.Namespace, spec.Pods.RequiredLabels().FirstOrDefault()), stored, policy)];
    }

    static string KeyOf(string @namespace, KeyValuePair<string, string> label) => $"{@namespace} {label.Key}={label.Value}";

    static int Compare(Entry entry, string key) => string.CompareOrdinal(entry.Key, key);

    ImmutableArray<Interval> TcpPorts(Party pod, Traffic way, Ipv4 peer, IEnumerable<Party> parties) =>
        TcpPorts(Selecting(pod, way), pod, way, peer, parties);

    ImmutableArray<Interval> TcpPorts(ImmutableArray<Policy> selecting, Party pod, Traffic way, Ipv4 peer, IEnumerable<Party> parties)
    {
        if (selecting.IsEmpty) return [Passage.AnyPort];
        var peers = new PolicyPeers(parties, Namespaces);
        return Interval.Union(selecting.SelectMany(policy => policy.Says.Rules(way) ?? [])
            .SelectMany(rule => peers.Passages(rule, pod.Namespace, way == Traffic.Ingress ? pod : null))
            .Where(passage => passage.Protocol is null or PortProtocol.Tcp && passage.Has(peer))
            .SelectMany(passage => passage.Ports));
    }
}
