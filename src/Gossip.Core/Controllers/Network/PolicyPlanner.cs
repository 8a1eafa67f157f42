using System.Collections.Immutable;
using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>
/// Which pods of this machine are isolated, and what is let through all the same: a pure function of what its node knows. A pod that any
/// NetworkPolicy selects is isolated in the directions of that policy; what one of its policies allows, no other forbids. (Source:
/// Kubernetes' "Network Policies".)
/// </summary>
sealed class PolicyPlanner
{
    static readonly Made Nothing = new([], null, null, []);

    Made last = Nothing;

    /// <summary>A plan, and what it was made of.</summary>
    sealed record Made(List<Party> Parties, PolicyIndex? Policies, (Ipv4, Ipv4)? Sources, ImmutableArray<IsolatedPods> Plan)
    {
        public List<TunnelledMachine> Tunnelled { get; init; } = [];
    }

    sealed record AddressedRun(NodeId Node, string Ip, Labels Labels, PodTemplate Template);

    /// <summary>A pod with the policies that isolate it in one direction.</summary>
    readonly record struct Isolated(Traffic Way, ImmutableArray<Policy> By, Party Pod)
    {
        public string Policies => string.Join(", ", By.Select(policy => $"{policy.Name.Namespace}/{policy.Name.Name}"));

        public IEnumerable<PolicyRule> Rules
        {
            get
            {
                var way = Way;
                return By.SelectMany(policy => policy.Says.Rules(way) ?? []);
            }
        }

        /// <summary>Pods that have the same one are let through the same: to named ports each by its own numbers.</summary>
        public string Key
        {
            get
            {
                var (pod, isCalled) = (Pod, Way == Traffic.Ingress);
                var named = Rules.SelectMany(rule => rule.Ports).Where(port => isCalled && port.IsNamed)
                    .Select(port => pod.On(port).ToString(CultureInfo.InvariantCulture));
                return $"{Way} {Policies} {string.Join(' ', named)}";
            }
        }
    }

    /// <summary>Of the last plan.</summary>
    public ImmutableArray<GuardedPort> HostPorts { get; private set; } = [];

    /// <summary>Of the last plan.</summary>
    public ImmutableArray<IngressCalls> IngressCalls { get; private set; } = [];

    /// <returns>First those for ingress; pods that are isolated alike are together.</returns>
    public ImmutableArray<IsolatedPods> Plan(ClusterView view)
    {
        if (PolicyIndex.Of(view) is not { } index)
        {
            (last, HostPorts, IngressCalls) = (Nothing, [], []);
            return [];
        }
        var (parties, ingresses) = (PartiesOf(view), NodeTraffic.IngressRanges(view));
        parties.AddRange(ingresses.Select(one => Party.Ingress(NodeTraffic.IngressAddress(one.Range))));
        var sources = SourcesOf(view, ingresses);
        var tunnelled = TunnelledMachine.Of(view);
        // Most of what a node hears moves none of this.
        var hasSameAddresses = parties.SequenceEqual(last.Parties) && sources == last.Sources && tunnelled.SequenceEqual(last.Tunnelled);
        if (index.IsSameAs(last.Policies) && hasSameAddresses) return last.Plan;
        last = new Made(parties, index, sources, Plan(parties, index, tunnelled)) { Tunnelled = tunnelled };
        HostPorts = NodeTraffic.HostPorts(parties, last.Plan);
        IngressCalls = sources is var (ingress, usual) ? NodeTraffic.CallsOfIngress(parties, index, ingress, usual) : [];
        return last.Plan;
    }

    public static bool IsInput(ObjectView stored) => ObjectKinds.RoleOf(stored.Name)
        is KindRole.NetworkPolicy or KindRole.NamespaceLabels or KindRole.ClusterRanges or KindRole.PodRange or KindRole.Ingress
        or KindRole.Service;

    /// <summary>Whether a pod differs in what <see cref="PartiesOf"/> reads. Readiness, restarts and usage are not part of that.</summary>
    public static bool HavePodsChanged(ClusterView before, ClusterView after) => after.PodIndex.Placed.Since(before.PodIndex.Placed)
        .Any(pod => !RunsOf(pod.Before).SequenceEqual(RunsOf(pod.After)));

    static IEnumerable<AddressedRun> RunsOf(PodView? pod) => pod is null || pod.Template.HostNetwork ? [] : pod.Admissions
        .Where(run => run.Status is { Phase: PodPhase.Pending or PodPhase.Running, Ip.Length: > 0 })
        .Select(run => new AddressedRun(run.Node, run.Status.Ip, pod.LabelsOf(run.Run.Epoch), pod.Template));

    /// <summary>The addresses by which this machine calls others' pods. Null if it serves no Ingress.</summary>
    static (Ipv4 Ingress, Ipv4 Usual)? SourcesOf(ClusterView view, List<(bool IsHere, Ipv4Range Range)> ingresses)
    {
        if (view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self)?.Member.Card is not { } self) return null;
        if (ingresses.Find(one => one.IsHere) is not (true, var range)) return null;
        var usual = self.TunnelKey is { Length: > 0 } ? null : Ipv4.TryParse(self.Address.Host);
        return (NodeTraffic.IngressAddress(range), usual ?? range.First);
    }

    static ImmutableArray<IsolatedPods> Plan(List<Party> parties, PolicyIndex policies, List<TunnelledMachine> tunnelled)
    {
        var isolated =
            from way in (Traffic[])[Traffic.Ingress, Traffic.Egress]
            from pod in parties
            where pod.IsHere
            let selecting = policies.Selecting(pod, way)
            where !selecting.IsEmpty
            select new Isolated(way, selecting, pod);
        var peers = new PolicyPeers(parties, policies.Namespaces) { Tunnelled = tunnelled };
        return [.. isolated.GroupBy(one => one.Key, StringComparer.Ordinal).Select(alike => Isolate([.. alike], peers))];
    }

    static IsolatedPods Isolate(Isolated[] alike, PolicyPeers peers)
    {
        var (way, by, pod) = alike[0];
        Party? called = way == Traffic.Ingress ? pod : null;
        return new IsolatedPods(
            way, alike[0].Policies, [.. alike.Select(one => one.Pod.Address).Distinct().OrderBy(address => address)],
            [.. alike[0].Rules.SelectMany(rule => peers.Passages(rule, by[0].Name.Namespace, called)).Distinct()])
        {
            IsOffline = way == Traffic.Egress && by.Any(policy => policy.IsOffline),
        };
    }

    /// <summary>
    /// Every run of a pod that has an address of the cluster's. Those with the network of their machine are the machine, which no policy
    /// speaks of. What a dead node of this machine ran may run on, and stays isolated.
    /// </summary>
    public static List<Party> PartiesOf(ClusterView view)
    {
        var nodes = view.Nodes.ToDictionary(node => node.Member.Id, node => node.Member);
        var here = new PodReach(view).Local;
        var ranges = RangesRecord.RangesOf(view);
        var parties = new List<Party> { Party.NameServer(ranges.Resolver) };
        foreach (var pod in view.PodIndex.Placed)
        {
            if (pod.Template.HostNetwork) continue;
            foreach (var run in pod.Admissions)
            {
                if (run.Phase is not (PodPhase.Pending or PodPhase.Running) || !nodes.TryGetValue(run.Node, out var node)) continue;
                if (Ipv4.TryParse(run.Status.Ip) is not { } address || !ranges.Pods.Contains(address)) continue;
                if (run.Status.Ip == node.Address.Host) continue; // runs in a host app, on a machine inside the pod range
                var isHere = here.Contains(node.Name);
                if (isHere || node.HasPods)
                    parties.Add(new Party(pod.Namespace, pod.LabelsOf(run.Run.Epoch), address, pod.Template, isHere)
                    {
                        Chosen = FreePorts.Of(run),
                    });
            }
        }
        return parties;
    }
}
