using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Topology;
using Gossip.Core.Templates;

namespace Gossip.Core.Network;

/// <summary>Who may be at an end of a connection.</summary>
/// <param name="Template">Null for what a node serves itself: DNS and the Ingress.</param>
/// <param name="IsHere">On this machine.</param>
readonly record struct Party(string Namespace, Labels Labels, Ipv4 Address, PodTemplate? Template, bool IsHere)
{
    /// <summary>The free ports of its run.</summary>
    public ImmutableArray<ChosenPort> Chosen { get; init; } = [];

    /// <summary>Those that lead to it from its machine's address.</summary>
    public IEnumerable<ContainerPort> PublishedPorts
    {
        get
        {
            var chosen = Chosen.Select(port => port.AsPublished());
            if (Template is not { HostPorts.IsDefaultOrEmpty: false }) return chosen;
            return Template.AllContainers.SelectMany(container => container.Ports).Where(port => port.HostPort != 0).Concat(chosen);
        }
    }

    /// <summary>
    /// Each node answers for names itself, and no pod. It goes by the labels that manifests let their pods ask names by, so that these do
    /// here what they do elsewhere.
    /// </summary>
    public static Party NameServer(Ipv4 address) => new("kube-system", NameServerLabels, address, null, IsHere: false);

    static readonly Labels NameServerLabels = Labels.Of(("k8s-app", "kube-dns"));

    public const string IngressNamespace = "ingress-nginx";

    /// <summary>They count unless the cluster has a namespace of that name.</summary>
    public static readonly Labels IngressNamespaceLabels = Labels.Of(
        ("app.kubernetes.io/instance", IngressNamespace), ("app.kubernetes.io/name", IngressNamespace), ("name", IngressNamespace));

    static readonly Labels IngressLabels = IngressNamespaceLabels.With(Labels.Of(("app.kubernetes.io/component", "controller")));

    /// <summary>A node's Ingress has the namespace and labels of ingress-nginx, by which manifests admit it.</summary>
    public static Party Ingress(Ipv4 address) => new(IngressNamespace, IngressLabels, address, null, IsHere: false);

    /// <summary>Which of its ports a policy means by a name; 0 for none.</summary>
    public ushort On(in PolicyPort port) =>
        Template is not null ? new ServicePort("", port.Protocol, 0, port.Name, 0).On(Template)
        : Namespace == IngressNamespace ? (ushort)(port.Name switch { "http" => 80, "https" => 443, _ => 0 })
        : port.Name is "dns" or "dns-tcp" ? (ushort)53
        : (ushort)0;
}

/// <summary>Finds for the rules of NetworkPolicies who it is that they speak of.</summary>
sealed class PolicyPeers(IEnumerable<Party> parties, NamespaceBook namespaces)
{
    /// <summary>An <c>ipBlock</c> that admits such a machine also admits the address that it has in a tunnel.</summary>
    public IReadOnlyList<TunnelledMachine> Tunnelled { get; init; } = [];

    readonly IGrouping<string, Party>[] byNamespace = [.. parties.GroupBy(party => party.Namespace, StringComparer.Ordinal)];
    readonly Dictionary<PolicyRule, Party[]> found = new(ReferenceEqualityComparer.Instance); // looked up only

    /// <summary>What a rule lets through.</summary>
    /// <param name="own">The namespace of its policy.</param>
    /// <param name="called">The pod that connections go to; null where the rule speaks of those that others go to.</param>
    public IEnumerable<Passage> Passages(PolicyRule rule, string own, Party? called)
    {
        var pods = Pods(rule, own);
        var blocks = rule.Peers.SelectMany(peer => peer.Addresses).ToList();
        var machines = Tunnelled.Where(machine => blocks.Exists(block => block.Contains(machine.Address.Value)));
        var others = pods.Select(pod => pod.Address).Concat(machines.Select(machine => machine.PodAddress));
        ImmutableArray<Interval> addresses = rule.Peers.IsEmpty
            ? [Interval.All]
            : Interval.Union(blocks.Concat(others.Select(address => Interval.Of(address.Value))));
        if (addresses.IsEmpty) yield break;
        if (rule.Ports.IsEmpty)
        {
            yield return new Passage(addresses, null, [Passage.AnyPort]);
            yield break;
        }
        foreach (var ports in rule.Ports.GroupBy(port => port.Protocol).OrderBy(ports => ports.Key))
        {
            var numbers = Interval.Union(
                ports.Select(port => port.IsNamed ? Numbers(called?.On(port) ?? 0) : port.Numbers).OfType<Interval>());
            if (!numbers.IsEmpty) yield return new Passage(addresses, ports.Key, numbers);
        }
        if (called is not null) yield break;
        // By one name each of the called may mean another number.
        foreach (var port in rule.Ports.Where(port => port.IsNamed))
            foreach (var alike in pods.GroupBy(pod => pod.On(port)).OrderBy(alike => alike.Key))
                if (Numbers(alike.Key) is { } number)
                    yield return new Passage(Interval.Union(alike.Select(pod => Interval.Of(pod.Address.Value))), port.Protocol, [number]);
    }

    static Interval? Numbers(ushort port) => port == 0 ? null : Interval.Of(port);

    Party[] Pods(PolicyRule rule, string own)
    {
        if (found.TryGetValue(rule, out var known)) return known;
        var pods = new List<Party>();
        foreach (var there in byNamespace)
        {
            PodSet[] sets =
                [.. rule.Peers.Select(peer => peer.Pods).OfType<PodSet>().Where(set => set.IsIn(there.Key, own, namespaces.Of))];
            if (rule.Peers.IsEmpty) pods.AddRange(there);
            else if (sets.Length > 0) pods.AddRange(there.Where(pod => sets.Any(set => set.Selector?.Matches(pod.Labels) == true)));
        }
        return found[rule] = [.. pods];
    }
}
