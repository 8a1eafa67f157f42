using System.Collections.Immutable;
using System.Globalization;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>Plans one Service for this node: which endpoints each of its addresses leads to, and what DNS says about it.</summary>
sealed class BalancerPlanner
{
    public const string ZoneLabel = "topology.kubernetes.io/zone";

    readonly Dictionary<string, NodeView> nodes;
    readonly NodeView? self;
    readonly ClusterRanges ranges;
    readonly SleeperIndex sleepers;
    readonly TrafficDistribution distribution;
    readonly PodReach reach;
    readonly NatPeers nat;

    public BalancerPlanner(ClusterView view, NatPeers? natPeers = null)
    {
        nat = natPeers ?? NatPeers.None;
        nodes = view.Nodes.ToDictionary(node => node.Member.Name, StringComparer.Ordinal);
        self = view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self);
        ranges = RangesRecord.RangesOf(view);
        sleepers = view.Sleepers;
        distribution = new TrafficDistribution(view);
        reach = new PodReach(view, nat);
    }

    /// <param name="isAtNodes">It is a LoadBalancer that got its ports.</param>
    /// <param name="floating">Its address of the pool; null for none.</param>
    /// <param name="isRejected">Whether it does not get one of its <c>externalIPs</c>.</param>
    public IEnumerable<Balancer> BalancersOf(
        ObjectName name, ServiceSpec spec, ServiceEndpoint[] endpoints, bool isAtNodes, Ipv4? floating,
        Func<Frontend, PortProtocol, bool> isRejected)
    {
        // The kernel cannot use the node's streams, and would send these calls to a stranger.
        if (!nat.IsEmpty && self is not null && NatPeers.HasKernelNetwork(self))
            endpoints = Array.FindAll(endpoints, one => !IsHidden(one));

        // Without a pod here, callers on this machine go to the address's holder, which has one.
        if (spec.IsLocalOutside && !endpoints.Any(one => IsHere(one) && (one.IsReady || one.IsServing))) floating = null;
        List<Ipv4?> fronts = isAtNodes ? [null] : [];
        if (floating is not null) fronts.Add(floating);
        if (StableAddressOf(spec) is { } stable)
            yield return new Balancer(
                $"{name.Namespace}/{name.Name}", PortProtocol.Tcp, [new Frontend(stable, 0)], Healthiest(spec, endpoints),
                KeepsClients: false, ShowsCaller: true)
            {
                KeepsPort = true,
                Service = name,
                MaySleep = sleepers.MaySleep(name),
            };
        foreach (var port in spec.Ports)
        {
            var called = string.Create(
                CultureInfo.InvariantCulture, $"{name.Namespace}/{name.Name}:{port.Number}/{port.Protocol.ToString().ToLowerInvariant()}");
            Balancer Make(string suffix, IEnumerable<Frontend> at, bool isLocal, bool showsCaller) =>
                new(called + suffix, port.Protocol, [.. at], Backends(spec, port, endpoints, isLocal), spec.KeepsClients, showsCaller)
                {
                    AffinitySeconds = spec.AffinitySeconds,
                    IsOnLoopback = spec.IsPublished && port.Last == 0,
                    Service = name,
                    ServicePort = port.Number,
                    MaySleep = port.Protocol == PortProtocol.Tcp && !isLocal && sleepers.MaySleep(name),
                    UntriedPort = sleepers.Behind(name) is [{ State.MinEpoch.Value: 0 } first, ..] ? port.On(first.Template) : default,
                };
            if (spec is { HasAddress: true, Address: { } address })
                yield return Make("", [new Frontend(address, port.Number)], spec.IsLocalInside, showsCaller: true);

            List<Frontend> balanced = [.. spec.ForeignBalancerIps.Select(ip => new Frontend(ip, port.Number))], outside = [];
            balanced.AddRange(fronts.Select(front => new Frontend(front, port.Number)));
            if (fronts.Count > 0 && port.Last > 0)
            {
                var rest = fronts.SelectMany(_ => port.Numbers.Skip(1), (front, number) => new Frontend(front, (ushort)number));
                yield return Make(" and its range", rest, spec.IsLocalOutside, spec.IsLocalOutside) with
                {
                    KeepsPort = true,
                    KeepsClients = false,
                    Sources = spec.SourceRanges,
                };
            }
            if (spec.HasNodePorts && port.NodePort != 0) outside.Add(new Frontend(null, port.NodePort));
            // As in Kubernetes, source ranges guard the load balancer's addresses, and not the node port.
            if (spec.SourceRanges is null) outside.AddRange(balanced);
            else if (balanced.Count > 0)
                yield return Make(" from its source ranges", balanced, spec.IsLocalOutside, spec.IsLocalOutside) with
                {
                    Sources = spec.SourceRanges,
                };
            outside.AddRange(spec.ExternalIps.Select(ip => new Frontend(ip, port.Number)).Where(at => !isRejected(at, port.Protocol)));
            if (outside.Count > 0) yield return Make(" from outside", outside, spec.IsLocalOutside, spec.IsLocalOutside);
        }
    }

    /// <summary>Pods of other machines are reached through their nodes, so no NetworkPolicy has to admit more than a host port.</summary>
    public IEnumerable<Balancer> OnLoopback(ObjectName name, ServiceSpec spec, ServiceEndpoint[] endpoints) =>
        from port in spec.Ports
        where port.Protocol == PortProtocol.Tcp
        let usable = Prefer(ServiceEndpoint.Usable(endpoints.Where(one => one.Pod is not null && one.On(port) != 0)), IsReachable)
        let backends =
            from one in distribution.Nearest(usable, spec)
            let address = Ipv4.TryParse(one.Ip)
            where address is not null
            select new Backend(address.Value, one.On(port)) { Far = IsOnThisMachine(one) ? null : new FarPod(name.Namespace, one.PodName) }
        select new Balancer(
            string.Create(CultureInfo.InvariantCulture, $"{name.Namespace}/{name.Name}:{port.Number}/tcp on loopback"), port.Protocol,
            At: [], [.. backends], KeepsClients: false, ShowsCaller: false)
        {
            IsOnLoopback = true,
            Service = name,
            ServicePort = port.Number,
            MaySleep = sleepers.MaySleep(name),
        };

    public ServiceName NameOf(ObjectName name, ServiceSpec spec, ServiceEndpoint[] endpoints)
    {
        var hosts =
            from one in Prefer([.. endpoints.Where(one => one.IsReady && !IsHidden(one))], IsUnsuspected)
            let address = Ipv4.TryParse(reach.AddressOf(one))
            where address is not null
            orderby address.Value
            let isNamed = one.Hostname.Length is > 0 and <= Wire.Limits.Label // A long set's name with an ordinal is no DNS label.
            select new NamedHost(isNamed ? one.Hostname : NamedHost.Generated(address.Value), address.Value)
            {
                Ports = spec.IsHeadless ? [.. spec.Ports.Select(port => one.On(port))] : [],
                IsAvoided = !IsReachable(one),
            };
        return new ServiceName(
            name.Namespace, name.Name, spec.HasAddress ? spec.Address : null, spec.Type == ServiceType.ExternalName ? spec.Alias : "",
            [.. spec.Ports.Select(port => new NamedPort(port.Name, port.Protocol, port.Number))], [.. hosts])
        {
            DnsAliases = spec.DnsAliases,
            StableAddress = StableAddressOf(spec),
        };
    }

    /// <summary>An earlier release stored the annotation unchecked, so it could name any address.</summary>
    Ipv4? StableAddressOf(ServiceSpec spec) =>
        spec.StableAddress is { } address && ServiceBook.IsForServices(address, ranges) ? address : null;

    /// <summary>Docker connects to a container whatever its health. Preferring the healthy ones lets a rollout lose no request.</summary>
    ImmutableArray<Backend> Healthiest(ServiceSpec spec, ServiceEndpoint[] endpoints)
    {
        var best = Prefer(ServiceEndpoint.Healthiest(endpoints), IsReachable);
        return
        [
            .. from one in distribution.Nearest(best, spec)
               let address = Ipv4.TryParse(reach.AddressOf(one))
               where address is not null
               orderby address.Value
               select new Backend(address.Value, 0) { Far = FarOf(one, address.Value) },
        ];
    }

    ImmutableArray<Backend> Backends(ServiceSpec spec, ServicePort port, ServiceEndpoint[] endpoints, bool isLocal)
    {
        var usable = Prefer(
            ServiceEndpoint.Usable(endpoints.Where(one => (!isLocal || IsHere(one)) && one.On(port) != 0)), IsReachable);
        var backends =
            from one in distribution.Nearest(usable, spec)
            let address = Ipv4.TryParse(reach.AddressOf(one))
            where address is not null
            orderby address.Value
            select new Backend(address.Value, one.On(port))
            {
                Far = FarOf(one, address.Value),
                SeesCaller = spec.IsPublished && one.Pod is not null && IsOnThisMachine(one),
            };
        return [.. backends.Distinct()];
    }

    /// <summary>Those that pass the test, or all if none does.</summary>
    static ServiceEndpoint[] Prefer(ServiceEndpoint[] endpoints, Predicate<ServiceEndpoint> test) =>
        Array.FindAll(endpoints, test) is [_, ..] preferred ? preferred : endpoints;

    bool IsHere(ServiceEndpoint one) => one.NodeName == self?.Member.Name;

    bool IsOnThisMachine(ServiceEndpoint one) => reach.Local.Contains(one.NodeName);

    bool IsUnsuspected(ServiceEndpoint one) =>
        one.Pod is null || nodes.GetValueOrDefault(one.NodeName)?.Member.State != MemberState.Suspect;

    bool IsReachable(ServiceEndpoint one) =>
        one.Pod is null || !nodes.TryGetValue(one.NodeName, out var node) || reach.Reaches(node) && !LacksTunnelTo(node);

    bool LacksTunnelTo(NodeView node) =>
        nat.IsAcross(node.Member.Name) && NatPeers.HasKernelNetwork(node) && self is not null && !NatPeers.HasKernelNetwork(self);

    bool IsHidden(ServiceEndpoint one) => one.Pod is not null && nat.Hides(one.NodeName, reach.AddressOf(one));

    FarPod? FarOf(ServiceEndpoint one, Ipv4 address) =>
        one.Pod is { } pod && (IsHidden(one) || IsOnOtherLoopback(one, address)) ? new FarPod(pod.Namespace, one.PodName) : null;

    bool IsOnOtherLoopback(ServiceEndpoint one, Ipv4 address) => address.Value >> 24 == 127 && self is not null
        && nodes.GetValueOrDefault(one.NodeName)?.Member.Address.Host != self.Member.Address.Host;
}
