using System.Collections.Immutable;
using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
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
    readonly GivenEndpoints given = new();
    SortedChunks<Planned> planned = new((one, other) => one.Service.CompareTo(other.Service));
    ClusterView last = new(0, default, default, [], [], [], [], []);
    IReadOnlyDictionary<ObjectName, ImmutableArray<GivenEndpoint>> written = new Dictionary<ObjectName, ImmutableArray<GivenEndpoint>>();
    Dictionary<ObjectName, string> balanced = [];
    ImmutableArray<Ipv4> running = [];

    /// <summary>One service's part of a plan.</summary>
    sealed record Planned(ObjectName Service, ImmutableArray<Balancer> Balancers, ServiceName Name);

    /// <summary>Who is behind a service: a ready pod, or an address that somebody gave to it.</summary>
    /// <param name="Host">Its own name below the service's.</param>
    readonly record struct Endpoint(Ipv4 Address, PodTemplate? Pod, GivenEndpoint? Given, string Host, bool IsHere, bool IsSuspected)
    {
        public FarPod? Far { get; init; }

        /// <summary>Which port it has for one of the service's; 0 for none.</summary>
        public ushort On(in ServicePort port) => Pod is null ? Given!.On(port) : port.On(Pod);
    }

    /// <summary>The port of the node's own API at the DNS server's address; null if it is not served there.</summary>
    public ushort? PodApiPort { get; init; }

    public NetworkPlan Plan(ClusterView view)
    {
        var nodes = view.Nodes.ToDictionary(node => node.Member.Name, node => node.Member, StringComparer.Ordinal);
        var nodesMoved = view.Self != last.Self || !view.Nodes.Select(WhereIs).SequenceEqual(last.Nodes.Select(WhereIs));
        var ranges = RangesRecord.RangesOf(view);
        var changed = Changed(view, nodesMoved);
        planned = planned.With(
            changed.Select(name => planned.Find(name, static (one, key) => one.Service.CompareTo(key))).OfType<Planned>(),
            changed.Select(name => PlanService(name, view, nodes)).OfType<Planned>());
        if (nodesMoved || view.PodIndex.Placed != last.PodIndex.Placed)
            running =
            [
                .. view.PodIndex.Placed.Where(pod => nodes.GetValueOrDefault(pod.NodeName) is { HasPods: true })
                    .Select(pod => Ipv4.TryParse(pod.Ip)).OfType<Ipv4>().Distinct().OrderBy(address => address),
            ];
        last = view;
        var balancers = ImmutableArray.CreateBuilder<Balancer>(planned.Count + 1);
        var names = ImmutableArray.CreateBuilder<ServiceName>(planned.Count + 1);
        if (ApisOf(view, ranges) is { IsEmpty: false } apis)
        {
            balancers.Add(new Balancer(
                "default/kubernetes:443/tcp", PortProtocol.Tcp, [new Frontend(ranges.Api, 443)], apis, KeepsClients: true,
                ShowsCaller: true));
            names.Add(new ServiceName("default", "kubernetes", ranges.Api, "", [new NamedPort("https", PortProtocol.Tcp, 443)], []));
        }
        foreach (var service in planned)
        {
            balancers.AddRange(service.Balancers);
            names.Add(service.Name);
        }
        var (routes, home, claimed) = RoutesOf(view, ranges.Pods);
        return new NetworkPlan(balancers.DrainToImmutable(), names.DrainToImmutable(), routes, running)
        {
            Gossip = GossipOf(view),
            Home = home,
            Ranges = ranges,
            Claimed = claimed,
            Self = Ipv4.TryParse(view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self)?.Member.Address.Host),
            ApiPort = PodApiPort,
            HasPolicies = view.ObjectIndex.OfRole(KindRole.NetworkPolicy).Any(),
            Isolated = policies.Plan(view),
        };

        static (NodeId, MemberState, NodeAddress) WhereIs(NodeView node) => (node.Member.Id, node.Member.State, node.Member.Address);
    }

    /// <summary>The services whose plan may differ from the last one.</summary>
    HashSet<ObjectName> Changed(ClusterView view, bool nodesMoved)
    {
        HashSet<ObjectName> changed = nodesMoved ? [.. planned.Select(one => one.Service)] : [];
        var isWritten = false;
        foreach (var (before, after) in view.ObjectIndex.Since(last.ObjectIndex))
        {
            var name = (before ?? after)!.Name;
            if (ObjectKinds.RoleOf(name) == KindRole.Service) changed.Add(name);
            isWritten |= ObjectKinds.RoleOf(name) is KindRole.GivenEndpoints or KindRole.ClusterRanges;
        }
        changed.UnionWith(view.EndpointIndex.All.Since(last.EndpointIndex.All).Select(pair => (pair.Before ?? pair.After)!.Service));
        if (isWritten)
        {
            changed.UnionWith(written.Keys);
            written = given.Read(view);
            changed.UnionWith(written.Keys);
        }
        var verdicts = LoadBalancers.Judge(view);
        changed.UnionWith(verdicts.Where(one => balanced.GetValueOrDefault(one.Key) != one.Value).Select(one => one.Key));
        balanced = verdicts;
        return changed;
    }

    /// <summary>Null for a service that is gone, or being deleted.</summary>
    Planned? PlanService(ObjectName name, ClusterView view, Dictionary<string, Member> nodes)
    {
        if (view.ObjectIndex.Named(name).FirstOrDefault(one => !one.NameConflict && !one.Deleting) is not { } service) return null;
        var self = view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self)?.Member.Name;
        var spec = ServiceSpec.Read(path => service[path] ?? default);
        Endpoint[] behind = view.EndpointIndex.Find(name) is { } all
            ? [
                .. (spec.ShowsUnready ? all.Ready.Concat(all.NotReady) : all.Ready).Select(Find).OfType<Endpoint>()
                    .OrderBy(one => one.Address),
            ]
            : [.. written.GetValueOrDefault(name, []).Where(one => one.IsReady || spec.ShowsUnready).Select(Take)];
        // Who does not answer gets no new connection, as long as others are there.
        if (behind.Any(one => !one.IsSuspected)) behind = [.. behind.Where(one => !one.IsSuspected)];
        var isAtNodes = balanced.GetValueOrDefault(name) is "";
        return new Planned(
            name, [.. spec.Ports.SelectMany(port => BalancersOf(name, spec, port, behind, isAtNodes))], NameOf(name, spec, behind));

        Endpoint? Find(EndpointView one) => Ipv4.TryParse(one.Ip) is { } address
            && view.PodIndex.Named(name.Namespace, one.PodName).FirstOrDefault(pod => pod.Uid == one.PodUid) is { } pod
                ? new Endpoint(
                    address, pod.Template, null, HostOf(pod, address, name.Name), pod.Standing?.Node == view.Self,
                    nodes.GetValueOrDefault(one.NodeName)?.State == MemberState.Suspect) { Far = FarOf(pod, address, nodes, self) }
                : null;

        Endpoint Take(GivenEndpoint one) => new(
            one.Address, null, one, one.Host.Length > 0 ? one.Host : HostOf(one.Address), one.NodeName == self, IsSuspected: false);
    }

    /// <summary>
    /// Where nodes serve the API to others: with TLS, for without it everybody may do everything, and not on loopback. This node's own
    /// where it does.
    /// </summary>
    ImmutableArray<Backend> ApisOf(ClusterView view, ClusterRanges ranges)
    {
        if (PodApiPort is { } port) return [new Backend(ranges.Resolver, port)];
        var apis = new List<(bool IsOurs, Backend At)>();
        foreach (var node in view.Nodes)
            if (node.Member.State == MemberState.Alive && Uri.TryCreate(node.Member.Card.ApiUrl, UriKind.Absolute, out var url)
                && url is { Scheme: "https", IsLoopback: false } && Ipv4.TryParse(url.Host) is { Value: not 0 } address)
                apis.Add((node.Member.Id == view.Self, new Backend(address, (ushort)url.Port)));
        return [.. apis.Where(api => api.IsOurs || !apis.Exists(other => other.IsOurs)).Select(api => api.At).OrderBy(at => at.Address)];
    }

    static FarPod? FarOf(PodView pod, Ipv4 address, Dictionary<string, Member> nodes, string? self) =>
        address.Value >> 24 == 127 && self is not null && nodes.GetValueOrDefault(pod.NodeName)?.Address.Host != nodes[self].Address.Host
            ? new FarPod(pod.Namespace, pod.Name)
            : null;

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

    /// <summary>Of two claims to a range the older one counts. Nodes that share this machine need no route.
    /// One whose process is away for a moment is still reached: its pods run.</summary>
    static (ImmutableArray<PodRoute> Routes, Ipv4? Home, ImmutableArray<Ipv4Range> Claimed) RoutesOf(ClusterView view, Ipv4Range pods)
    {
        var self = view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self)?.Member.Card;
        Ipv4? home = null;
        var nodes = view.Nodes.Where(node => node.Member.HasPods).ToDictionary(node => node.Member.Name, StringComparer.Ordinal);
        var routes = ImmutableArray.CreateBuilder<PodRoute>();
        var claims = view.ObjectIndex.OfRole(KindRole.PodRange)
            .Where(one => !one.NameConflict && !one.Deleting)
            .Select(one => (one.Name, one.CreatedAt, Range: RangeBook.Read(one[PodRangeKind.RangeField] ?? default)))
            .Where(claim => claim.Range is { } range && pods.Contains(range.First)).ToList();
        foreach (var range in claims.GroupBy(claim => claim.Range!.Value).OrderBy(range => range.Key))
        {
            var holder = range.OrderBy(claim => claim.CreatedAt).ThenBy(claim => claim.Name).First().Name.Name;
            if (holder == self?.Name) home = range.Key.First;
            if (nodes.TryGetValue(holder, out var node) && node.Member.Card is var card && card.Address.Host != self?.Address.Host
                && Ipv4.TryParse(card.Address.Host) is { } via)
                routes.Add(new PodRoute(range.Key, via, self?.TunnelKey is { Length: > 0 } ? card.TunnelKey : ""));
        }
        return (routes.DrainToImmutable(), home, [.. claims.Select(claim => claim.Range!.Value).Distinct().OrderBy(range => range)]);
    }

    static IEnumerable<Balancer> BalancersOf(ObjectName name, ServiceSpec spec, ServicePort port, Endpoint[] behind, bool isAtNodes)
    {
        var called = string.Create(
            CultureInfo.InvariantCulture, $"{name.Namespace}/{name.Name}:{port.Number}/{port.Protocol.ToString().ToLowerInvariant()}");
        ImmutableArray<Backend> Backends(bool onlyHere) =>
        [
            .. behind.Where(one => !onlyHere || one.IsHere).Select(one => new Backend(one.Address, one.On(port)) { Far = one.Far })
                .Where(one => one.Port != 0),
        ];
        if (spec is { HasAddress: true, Address: { } address })
            yield return new Balancer(
                called, port.Protocol, [new Frontend(address, port.Number)], Backends(spec.IsLocalInside), spec.KeepsClients,
                ShowsCaller: true);
        var outside = ImmutableArray.CreateBuilder<Frontend>();
        if (spec.HasNodePorts && port.NodePort != 0) outside.Add(new Frontend(null, port.NodePort));
        if (isAtNodes) outside.Add(new Frontend(null, port.Number));
        foreach (var ip in spec.ExternalIps) outside.Add(new Frontend(ip, port.Number));
        if (outside.Count > 0)
            yield return new Balancer(
                $"{called} from outside", port.Protocol, outside.DrainToImmutable(), Backends(spec.IsLocalOutside), spec.KeepsClients,
                ShowsCaller: spec.IsLocalOutside);
    }

    static ServiceName NameOf(ObjectName name, ServiceSpec spec, Endpoint[] behind) => new(
        name.Namespace, name.Name, spec.HasAddress ? spec.Address : null, spec.Type == ServiceType.ExternalName ? spec.Alias : "",
        [
            .. spec.Ports.Where(port => port.Name.Length > 0).Select(port => new NamedPort(
                port.Name, port.Protocol, spec.IsHeadless && behind is [var first, ..] ? first.On(port) : port.Number)),
        ],
        [.. behind.Select(one => new NamedHost(one.Host, one.Address))]) { DnsAliases = spec.DnsAliases };

    /// <summary>A pod that names the service as its subdomain has its own name there; any other one its address with hyphens.</summary>
    static string HostOf(PodView pod, Ipv4 address, string service)
    {
        if (!string.Equals(pod.Template.Subdomain, service, StringComparison.Ordinal)) return HostOf(address);
        if (JobKind.HostnameOf(pod.Owner, pod.Id, pod.Template) is { } indexed) return indexed;
        if (pod.Template.Hostname.Length > 0) return pod.Template.Hostname;
        return ObjectKinds.WorkloadOf(pod.Owner) is StatefulSetKind ? pod.Name : HostOf(address);
    }

    static string HostOf(Ipv4 address) => address.ToString().Replace('.', '-');
}
