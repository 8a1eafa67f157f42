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
/// What a machine is to do for the network: a pure function of what its node knows. Objects of it are only there to read a service once.
/// </summary>
sealed class NetworkPlanner
{
    readonly PolicyPlanner policies = new();
    Dictionary<Uid, (ulong Version, ServiceSpec Spec)> read = []; // looked up only

    readonly GivenEndpoints given = new();

    /// <summary>Who is behind a service: a ready pod, or an address that somebody gave to it.</summary>
    /// <param name="Host">Its own name below the service's.</param>
    readonly record struct Endpoint(Ipv4 Address, PodTemplate? Pod, GivenEndpoint? Given, string Host, bool IsHere, bool IsSuspected)
    {
        public FarPod? Far { get; init; }

        /// <summary>Which port it has for one of the service's; 0 for none.</summary>
        public ushort On(in ServicePort port) => Pod is null ? Given!.On(port) : port.On(Pod);
    }

    /// <summary>Where this machine's pods reach the node's own API; null when they cannot.</summary>
    public Backend? PodApi { get; init; }

    public NetworkPlan Plan(ClusterView view)
    {
        var kept = new Dictionary<Uid, (ulong, ServiceSpec)>();
        var endpoints = view.Endpoints.ToDictionary(one => one.Service);
        var pods = view.Pods.ToDictionary(pod => (pod.Namespace, pod.Name, pod.Uid));
        var nodes = view.Nodes.ToDictionary(node => node.Member.Name, node => node.Member, StringComparer.Ordinal);
        var (written, balanced) = (given.Read(view), LoadBalancers.Judge(view));
        var self = view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self)?.Member.Name;
        var balancers = ImmutableArray.CreateBuilder<Balancer>();
        var names = ImmutableArray.CreateBuilder<ServiceName>();
        if (ApisOf(view) is { IsEmpty: false } apis)
        {
            balancers.Add(new Balancer(
                "default/kubernetes:443/tcp", PortProtocol.Tcp, [new Frontend(AddressPlan.Api, 443)], apis, KeepsClients: true,
                ShowsCaller: true));
            names.Add(new ServiceName("default", "kubernetes", AddressPlan.Api, "", [new NamedPort("https", PortProtocol.Tcp, 443)], []));
        }
        foreach (var service in view.Objects)
        {
            if (ObjectKinds.RoleOf(service.Name) != KindRole.Service || service.NameConflict || service.Deleting) continue;
            var spec = read.TryGetValue(service.Uid, out var known) && known.Version == service.Version
                ? known.Spec
                : ServiceSpec.Read(path => service[path] ?? default);
            kept[service.Uid] = (service.Version, spec);
            Endpoint[] behind = endpoints.TryGetValue(service.Name, out var all)
                ? [
                    .. (spec.ShowsUnready ? all.Ready.Concat(all.NotReady) : all.Ready).Select(one => Find(one, service.Name))
                        .OfType<Endpoint>().OrderBy(one => one.Address),
                ]
                : [.. written.GetValueOrDefault(service.Name, []).Where(one => one.IsReady || spec.ShowsUnready).Select(Take)];
            // Who does not answer gets no new connection, as long as others are there.
            if (behind.Any(one => !one.IsSuspected)) behind = [.. behind.Where(one => !one.IsSuspected)];
            foreach (var port in spec.Ports)
                balancers.AddRange(BalancersOf(service.Name, spec, port, behind, balanced.GetValueOrDefault(service.Name) is ""));
            names.Add(NameOf(service.Name, spec, behind));
        }
        read = kept;
        var (routes, home) = RoutesOf(view);
        return new NetworkPlan(balancers.DrainToImmutable(), names.DrainToImmutable(), routes,
        [
            .. view.Pods.Where(pod => nodes.GetValueOrDefault(pod.NodeName) is { HasPods: true })
                .Select(pod => Ipv4.TryParse(pod.Ip)).OfType<Ipv4>().Distinct().OrderBy(address => address),
        ])
        {
            Gossip = GossipOf(view),
            Home = home,
            HasPolicies = view.Objects.Any(one => ObjectKinds.RoleOf(one.Name) == KindRole.NetworkPolicy),
            Isolated = policies.Plan(view),
        };

        Endpoint? Find(EndpointView one, ObjectName service) =>
            Ipv4.TryParse(one.Ip) is { } address && pods.TryGetValue((service.Namespace, one.PodName, one.PodUid), out var pod)
                ? new Endpoint(
                    address, pod.Template, null, HostOf(pod, address, service.Name), pod.Standing?.Node == view.Self,
                    nodes.GetValueOrDefault(one.NodeName)?.State == MemberState.Suspect) { Far = FarOf(pod, address, nodes, self) }
                : null;

        Endpoint Take(GivenEndpoint one) => new(
            one.Address, null, one, one.Host.Length > 0 ? one.Host : HostOf(one.Address), one.NodeName == self, IsSuspected: false);
    }

    /// <summary>
    /// Where nodes serve the API to others: with TLS, for without it everybody may do everything, and not on loopback. This node's own
    /// where it does.
    /// </summary>
    ImmutableArray<Backend> ApisOf(ClusterView view)
    {
        if (PodApi is { } own) return [own];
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
    static (ImmutableArray<PodRoute> Routes, Ipv4? Home) RoutesOf(ClusterView view)
    {
        var self = view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self)?.Member.Card;
        Ipv4? home = null;
        var nodes = view.Nodes.Where(node => node.Member.HasPods).ToDictionary(node => node.Member.Name, StringComparer.Ordinal);
        var routes = ImmutableArray.CreateBuilder<PodRoute>();
        var claims = view.Objects
            .Where(one => ObjectKinds.RoleOf(one.Name) == KindRole.PodRange && !one.NameConflict && !one.Deleting)
            .Select(one => (one.Name, one.CreatedAt, Range: RangeBook.Read(one[PodRangeKind.RangeField] ?? default)))
            .Where(claim => claim.Range is not null);
        foreach (var range in claims.GroupBy(claim => claim.Range!.Value).OrderBy(range => range.Key))
        {
            var holder = range.OrderBy(claim => claim.CreatedAt).ThenBy(claim => claim.Name).First().Name.Name;
            if (holder == self?.Name) home = range.Key.First;
            if (nodes.TryGetValue(holder, out var node) && node.Member.Card is var card && card.Address.Host != self?.Address.Host
                && Ipv4.TryParse(card.Address.Host) is { } via)
                routes.Add(new PodRoute(range.Key, via, self?.TunnelKey is { Length: > 0 } ? card.TunnelKey : ""));
        }
        return (routes.DrainToImmutable(), home);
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
        [.. behind.Select(one => new NamedHost(one.Host, one.Address))]);

    /// <summary>A pod that names the service as its subdomain has its own name there; any other one its address with hyphens.</summary>
    static string HostOf(PodView pod, Ipv4 address, string service)
    {
        if (!string.Equals(pod.Template.Subdomain, service, StringComparison.Ordinal)) return HostOf(address);
        if (pod.Template.Hostname.Length > 0) return pod.Template.Hostname;
        return ObjectKinds.WorkloadOf(pod.Owner) is StatefulSetKind ? pod.Name : HostOf(address);
    }

    static string HostOf(Ipv4 address) => address.ToString().Replace('.', '-');
}
