using System.Collections.Immutable;
using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>
/// What a machine is to do for the network: a pure function of what its node knows. An instance remembers its last plan, and plans
/// again only the services that changed since.
/// </summary>
sealed class NetworkPlanner
{
    readonly PolicyPlanner policies = new();
    readonly DockerPodPlanner dockerPods = new();
    readonly PeerPlanner peers = new();
    PodReach? reach;
    NatPeers nat = NatPeers.None;
    SortedChunks<Planned> planned = new((one, other) => one.Service.CompareTo(other.Service));
    ClusterView last = new(0, default, default, [], [], [], [], []);
    Dictionary<ObjectName, string> balanced = [];
    HashSet<(ObjectName Service, Frontend At, PortProtocol Protocol)> rejected = [];
    FloatingAssignment? floating;
    NetworkPlan? lastPlan;

    /// <summary>One service's part of a plan.</summary>
    sealed record Planned(ObjectName Service, ImmutableArray<Balancer> Balancers, ServiceName Name)
    {
        public bool IsOnLoopback { get; } = Balancers.Any(one => one.IsOnLoopback);
    }

    /// <summary>The port of the node's own API at the DNS server's address; null if it is not served there.</summary>
    public ushort? PodApiPort { get; init; }

    /// <summary>Whether a namespace without a pod security level gets one below privileged.</summary>
    public bool RestrictsPods { get; init; }

    public NetworkPlan Plan(ClusterView view, NatPeers? natPeers = null)
    {
        var previousNat = nat;
        nat = natPeers ?? NatPeers.None;
        var nodesMoved = view.Self != last.Self
            || (view.Nodes != last.Nodes && !view.Nodes.Select(WhereIs).SequenceEqual(last.Nodes.Select(WhereIs)));
        nodesMoved |= UpdateReach(view, nodesMoved || !nat.IsSameAs(previousNat));
        var haveDockerPodsMoved = nodesMoved
            || view.PodIndex.Placed.Since(last.PodIndex.Placed).Any(pod => DockerNetwork.IsOn((pod.After ?? pod.Before)!.Template));
        var mayIsolateOthers = lastPlan is { HasPolicies: true } && PolicyPlanner.HavePodsChanged(last, view);
        var hasVpnMoved = view.PodIndex.Placed.Since(last.PodIndex.Placed)
            .Any(pod => NetworkStatus.HasVpnPort((pod.After ?? pod.Before)!.Template));
        var doPodsMatter = mayIsolateOthers || haveDockerPodsMoved || hasVpnMoved;
        lastPlan = lastPlan is not null && !doPodsMatter && DiffersOnlyInPods(view)
            ? lastPlan with { Running = view.PodAddresses }
            : Replan(view, nodesMoved, haveDockerPodsMoved, mayIsolateOthers);
        last = view;
        return lastPlan;
    }

    /// <returns>Whether it has changed.</returns>
    bool UpdateReach(ClusterView view, bool nodesMoved)
    {
        var before = reach;
        var isCurrent = before is not null && !nodesMoved && !view.ObjectIndex.All.ChangedSince(last.ObjectIndex.All)
            .Any(stored => ObjectKinds.RoleOf(stored.Name) == KindRole.PodRange);
        if (isCurrent) return false;
        reach = new PodReach(view, nat);
        return before is null || !reach.IsSameAs(before);
    }

    /// <summary>As in a burst of pods that no Service selects, when every node plans many times a second.</summary>
    bool DiffersOnlyInPods(ClusterView view) => view.EndpointIndex == last.EndpointIndex && view.Sleepers == last.Sleepers
        && HasSameCards(view) && HasSameResponders(view)
        && !view.ObjectIndex.All.ChangedSince(last.ObjectIndex.All).Any(IsInput);

    bool HasSameCards(ClusterView view) => view.Nodes == last.Nodes || view.Nodes.Select(CardOf).SequenceEqual(last.Nodes.Select(CardOf));

    bool HasSameResponders(ClusterView view) =>
        view.Nodes == last.Nodes || view.Nodes.Select(PeerPlanner.IsResponsive).SequenceEqual(last.Nodes.Select(PeerPlanner.IsResponsive));

    static bool IsInput(ObjectView stored) => PolicyPlanner.IsInput(stored)
        || ObjectKinds.RoleOf(stored.Name) is KindRole.GivenEndpoints or KindRole.FloatingPool;

    NetworkPlan Replan(ClusterView view, bool nodesMoved, bool haveDockerPodsMoved, bool mayIsolateOthers)
    {
        var ranges = RangesRecord.RangesOf(view);
        var changed = Changed(view, nodesMoved || ranges != lastPlan?.Ranges);
        var services = new BalancerPlanner(view, nat);
        planned = planned.With(
            changed.Select(name => planned.Find(name, static (one, key) => one.Service.CompareTo(key))).OfType<Planned>(),
            changed.Select(name => PlanService(name, view, services)).OfType<Planned>());
        mayIsolateOthers |= nodesMoved || !HasSameCards(view)
            || view.ObjectIndex.All.ChangedSince(last.ObjectIndex.All).Any(PolicyPlanner.IsInput);
        var isolated = lastPlan is null || mayIsolateOthers ? policies.Plan(view) : lastPlan.Isolated;
        dockerPods.Plan(view, ranges, isolated, reach!.Local, haveDockerPodsMoved || ranges != lastPlan?.Ranges);
        var balancers = ImmutableArray.CreateBuilder<Balancer>(planned.Count + 1);
        var names = ImmutableArray.CreateBuilder<ServiceName>(planned.Count);
        if (ApisOf(view, ranges) is { IsEmpty: false } apis)
            balancers.Add(new Balancer(
                "default/kubernetes:443/tcp", PortProtocol.Tcp, [new Frontend(ranges.Api, 443)], apis, KeepsClients: apis.Length > 1,
                ShowsCaller: true));
        foreach (var service in planned)
        {
            if (service.IsOnLoopback && !IsPrivileged(service.Service.Namespace, view))
                balancers.AddRange(service.Balancers.Select(one => one with { IsOnLoopback = false }));
            else balancers.AddRange(service.Balancers);
            names.Add(service.Name);
        }
        balancers.AddRange(dockerPods.HostPortsBeside(balancers));
        var (held, claimed) = ClaimsOf(view, ranges.Pods);
        var paths = peers.Plan(view, held, reach.Local);
        var routes = RoutesOf(paths);
        return new NetworkPlan(balancers.DrainToImmutable(), names.DrainToImmutable(), routes, view.PodAddresses)
        {
            Gossip = GossipOf(view),
            Home = held.TryGetValue(paths.Name, out var own) ? own.First : null,
            Paths = paths,
            Ranges = ranges,
            Claimed = claimed,
            Floating = floating!.Pool,
            Self = Ipv4.TryParse(view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self)?.Member.Address.Host),
            ApiPort = PodApiPort,
            Fallbacks = FallbackPlanner.Plan(view, paths, reach, PodApiPort is { } port ? new Backend(ranges.Resolver, port) : null),
            HasPolicies = view.ObjectIndex.OfRole(KindRole.NetworkPolicy).Any(),
            Isolated = isolated,
            DockerPeers = dockerPods.Peers,
            LocalApiPorts = LocalApiPortsOf(view),
            HostPorts = policies.HostPorts,
            IngressCalls = policies.IngressCalls,
            RejectedAddresses =
            [
                .. rejected.Select(one => string.Create(
                        CultureInfo.InvariantCulture, $"{one.Service.Namespace}/{one.Service.Name} at {one.At.Address}:{one.At.Port}"))
                    .Distinct().OrderBy(text => text, StringComparer.Ordinal),
            ],
        };
    }

    /// <summary>Programs trust what listens on their machine's loopback, so only those who may have host ports get a port there.</summary>
    bool IsPrivileged(string @namespace, ClusterView view)
    {
        var stored = view.ObjectIndex.Find(new ObjectName(NamespaceKind.Kind, "", @namespace));
        var labels = NodeBook.ReadLabels(stored?[Fields.Labels] ?? default);
        return labels["pod-security.kubernetes.io/enforce"] is { } level ? level == "privileged" : !RestrictsPods;
    }

    static (NodeId, MemberState, bool, bool, NodeAddress, string?) WhereIs(NodeView node) =>
        (node.Member.Id, node.Member.State, node.Member.IsReachable, node.Member.HasPods, node.Member.Address,
            node.Labels[BalancerPlanner.ZoneLabel]);

    static ImmutableArray<int> LocalApiPortsOf(ClusterView view)
    {
        var here = view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self)?.Member.Card.Address.Host;
        return
        [
            .. view.Nodes.Select(node => node.Member.Card).Where(card => card.Address.Host == here)
                .Select(card => Uri.TryCreate(card.ApiUrl, UriKind.Absolute, out var api) ? api.Port : 0).Where(port => port > 0),
        ];
    }

    /// <summary>The services whose plan may differ from the last one.</summary>
    HashSet<ObjectName> Changed(ClusterView view, bool mayAllDiffer)
    {
        HashSet<ObjectName> changed = mayAllDiffer ? [.. planned.Select(one => one.Service)] : [];
        var isReassigned = mayAllDiffer || !HasSameCards(view)
            || last.ObjectIndex.Get(LoadBalancers.Exposed) != view.ObjectIndex.Get(LoadBalancers.Exposed);
        foreach (var (before, after) in view.ObjectIndex.Since(last.ObjectIndex))
        {
            var name = (before ?? after)!.Name;
            if (ObjectKinds.RoleOf(name) == KindRole.Service) changed.Add(name);
            isReassigned |= ObjectKinds.RoleOf(name) is KindRole.FloatingPool or KindRole.PodRange;
        }
        changed.UnionWith(view.EndpointIndex.All.Since(last.EndpointIndex.All).Select(pair => (pair.Before ?? pair.After)!.Service));
        changed.UnionWith(view.Sleepers.Since(last.Sleepers));
        changed.UnionWith(GivenEndpoints.Changed(last, view));
        if (isReassigned) Reassign(view, changed);
        return changed;
    }

    /// <summary>Decides which Services get the ports and addresses outside the cluster, and adds those for which that changes.</summary>
    void Reassign(ClusterView view, HashSet<ObjectName> changed)
    {
        var before = floating?.Services ?? [];
        floating = FloatingAssignment.Of(view);
        changed.UnionWith(before.Except(floating.Services).Concat(floating.Services.Except(before)).Select(one => one.Key));
        var verdicts = LoadBalancers.Judge(view);
        changed.UnionWith(verdicts.Where(one => balanced.GetValueOrDefault(one.Key) != one.Value).Select(one => one.Key));
        balanced = verdicts;
        var former = rejected;
        rejected = ExternalAddresses.Rejected(view, verdicts, floating);
        changed.UnionWith(former.Except(rejected).Concat(rejected.Except(former)).Select(one => one.Service));
    }

    static NodeCard CardOf(NodeView node) => node.Member.Card;

    /// <summary>Null for a service that is gone. One that waits for its finalizers goes on working.</summary>
    Planned? PlanService(ObjectName name, ClusterView view, BalancerPlanner services)
    {
        if (view.ObjectIndex.Named(name).Where(one => !one.NameConflict).MinBy(one => one.Deleting) is not { } service) return null;
        var spec = ServiceSpec.Of(service);
        var endpoints = ServiceEndpoint.Of(name, spec, view, GivenEndpoints.Of(name, view));
        var isAtNodes = balanced.GetValueOrDefault(name) is "" && LoadBalancers.IsOne(service);
        var balancers = services.BalancersOf(
            name, spec, ServiceEndpoint.Awake(name, view, endpoints), isAtNodes, floating!.Services.GetValueOrDefault(name).Address,
            (at, protocol) => rejected.Contains((name, at, protocol)));
        if (spec.IsOnLoopbackOnly && balanced.GetValueOrDefault(name) is "")
            balancers = balancers.Concat(services.OnLoopback(name, spec, ServiceEndpoint.Awake(name, view, endpoints)));
        return new Planned(name, [.. balancers], services.NameOf(name, spec, endpoints));
    }

    /// <summary>This node's own API if pods can reach it, else those of the others.</summary>
    ImmutableArray<Backend> ApisOf(ClusterView view, ClusterRanges ranges)
    {
        if (PodApiPort is { } port) return [new Backend(ranges.Resolver, port)];
        var apis = SystemServices.ApiServers(view);
        var avoided = view.Nodes.Where(node => !node.Member.IsReachable).Select(node => node.Member.Id).ToHashSet();
        if (apis.RemoveAll(api => avoided.Contains(api.Node)) is [_, ..] reachable) apis = reachable;
        return [.. apis.Where(api => api.Node == view.Self || !apis.Any(other => other.Node == view.Self)).Select(api => api.At)];
    }

    /// <summary>A node of this machine may listen on all its addresses.</summary>
    static ImmutableArray<Frontend> GossipOf(ClusterView view)
    {
        var here = view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self)?.Member.Card.Address.Host;
        return
        [
            .. view.Nodes.Select(node => node.Member.Card.Address)
                .Select(at => (Address: at.Host == here ? null : Ipv4.TryParse(at.Host), at.Port, IsHere: at.Host == here))
                .Where(at => at.IsHere || at.Address is not null).Select(at => new Frontend(at.Address, at.Port))
                .Distinct().OrderBy(at => at.Address?.Value ?? 0).ThenBy(at => at.Port),
        ];
    }

    /// <summary>By node, the range that it holds. Of two claims to a range the older one counts.</summary>
    static (Dictionary<string, Ipv4Range> Held, ImmutableArray<Ipv4Range> Claimed) ClaimsOf(ClusterView view, Ipv4Range pods)
    {
        var held = new Dictionary<string, Ipv4Range>(StringComparer.Ordinal);
        var claims = view.ObjectIndex.OfRole(KindRole.PodRange)
            .Where(one => !one.NameConflict && !one.Deleting)
            .Select(one => (one.Name, one.CreatedAt, Range: RangeBook.Read(one[PodRangeKind.RangeField] ?? default)))
            .Where(claim => claim.Range is { } range && pods.Contains(range.First)).ToList();
        foreach (var range in claims.GroupBy(claim => claim.Range!.Value))
            held[range.OrderBy(claim => claim.CreatedAt).ThenBy(claim => claim.Name).First().Name.Name] = range.Key;
        return (held, [.. claims.Select(claim => claim.Range!.Value).Distinct().OrderBy(range => range)]);
    }

    /// <summary>Nodes that share this machine need no route. One whose process is away for a moment has one: its pods run.</summary>
    static ImmutableArray<PodRoute> RoutesOf(PathPlan paths) =>
    [
        .. from peer in paths.Peers
           from range in peer.Ranges
           orderby range
           select new PodRoute(range, new Ipv4(peer.Address.IsV4 ? (uint)peer.Address.Low : 0), peer.RequiredKey),
    ];
}
