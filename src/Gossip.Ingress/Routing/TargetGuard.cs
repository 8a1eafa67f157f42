using System.Collections.Concurrent;
using System.Net;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Ingresses;
using Gossip.Node;

namespace Gossip.Ingress.Routing;

/// <summary>
/// Decides, in one view of the cluster, where the Ingress may connect. The kernel lets a machine reach its own pods and ports, so the
/// Ingress must apply NetworkPolicies itself. It checks addresses, since many names lead to one. Thread-safe.
/// </summary>
sealed class TargetGuard
{
    const string NotAdmitted = $"the backend's NetworkPolicies do not admit the Ingress: allow the namespace {Party.IngressNamespace}";

    readonly ClusterView view;
    readonly ClusterRanges ranges;
    readonly PolicyIndex? policies;
    readonly string here;
    readonly ConcurrentDictionary<(IPEndPoint At, string Namespace), string?> objections = [];
    readonly ConcurrentDictionary<(IPAddress, int), bool> callers = [];
    readonly Lazy<ILookup<string, (Party Pod, string Machine)>> pods;
    readonly Lazy<ILookup<int, string>> machinesByPort;
    readonly Lazy<ILookup<string, string?>> podSideAddresses;
    readonly Lazy<NetworkPlan> plan;
    readonly Lazy<Ipv4[]> sources, floating;

    /// <param name="policies">Null if the cluster has none.</param>
    /// <param name="planner">Shared by the guards of all views, so that it plans only what changed.</param>
    public TargetGuard(ClusterView view, PolicyIndex? policies, NetworkPlanner planner)
    {
        (this.view, ranges) = (view, RangesRecord.RangesOf(view));
        this.policies = policies;
        here = view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self)?.Member.Address.Host ?? "";
        (pods, sources) = (new(PodsByAddress), new(SourceAddresses));
        floating = new(() => [.. FloatingPool.Of(view)]);
        machinesByPort = new(() => Nodes.SelectMany(PortsOf, (node, port) => (node.Address.Host, Port: port))
            .ToLookup(one => one.Port, one => one.Host));
        podSideAddresses = new(PodSideAddresses);
        plan = new(() =>
        {
            lock (planner) return planner.Plan(view);
        });
    }

    /// <summary>It judges for every node that serves Ingresses, and not for this one.</summary>
    public bool IsOfAnyNode { get; init; }

    IEnumerable<NodeCard> Nodes => view.Nodes.Select(node => node.Member.Card);

    /// <summary>Why the Ingress must not connect there; null if it may.</summary>
    /// <param name="namespace">Of the Ingress, if the target is its backend. Some pods admit only their own namespace's.</param>
    public string? Objection(IPEndPoint target, string @namespace = "") => objections.GetOrAdd((target, @namespace), key =>
        IsOfNode(key.At) ? "the backend is a node's API or gossip port, which no Ingress may lead to"
        : policies is not null && !IsAdmitted(key.At, key.Namespace) ? NotAdmitted
        : null);

    /// <summary>Why the Ingress must not wake a Service; null if it may.</summary>
    public string? ObjectionToWaking(ObjectName service, ushort port, string @namespace) =>
        policies is null || HeldCallers.TargetsOf(view, service, port).Any(target => Admits(target.Pod, target.Port, @namespace))
            ? null
            : NotAdmitted;

    /// <summary>False for a pod of this machine whose egress rules do not lead to the Ingress. Other machines check their own.</summary>
    public bool MayBeCalled(IPAddress? caller, int port) => policies is null || caller is null || IPAddress.IsLoopback(caller)
        || !pods.Value.Contains(caller.ToString())
        || callers.GetOrAdd((caller, port), _ => pods.Value[caller.ToString()].All(one => Allows(one.Pod, Traffic.Egress, port)));

    bool IsOfNode(IPEndPoint at) =>
        Ipv4.TryParse(at.Address.ToString()) is { } address && (address == ranges.Api || address == ranges.Resolver)
        || machinesByPort.Value[at.Port].Any(machine => IsAddressOf(machine, at.Address));

    /// <summary>An API with a loopback URL listens only there, and one with a name may be behind the Ingress.</summary>
    static int[] PortsOf(NodeCard node) =>
        Uri.TryCreate(node.ApiUrl, UriKind.Absolute, out var api) && api is { IsLoopback: false, HostNameType: not UriHostNameType.Dns }
            ? [node.Address.Port, api.Port]
            : [node.Address.Port];

    /// <summary>Any machine may have a floating address next.</summary>
    bool IsAddressOf(string machine, IPAddress address) => machine == address.ToString()
        || podSideAddresses.Value[machine].Contains(address.ToString())
        || Ipv4.TryParse(address.ToString()) is { } v4 && floating.Value.Contains(v4)
        || machine == here && MachineFacts.CanSendFrom(address);

    /// <summary>By machine. Each also has the first address of its nodes' pod ranges, at which others reach it behind NAT.</summary>
    ILookup<string, string?> PodSideAddresses() => Nodes.ToLookup(
        card => card.Address.Host,
        card => RangeBook.Read(view.ObjectIndex.Find(RangeBook.NameOf(card.Name))?[PodRangeKind.RangeField] ?? default)?.First.ToString());

    /// <summary>Follows the address as the kernel and the proxies of host ports would: every pod that it may lead to must agree.</summary>
    bool IsAdmitted(IPEndPoint at, string @namespace)
    {
        if (pods.Value.Contains(at.Address.ToString())) return IsAdmittedByPods(at, @namespace);
        var address = Ipv4.TryParse(at.Address.ToString());
        var services = plan.Value.Balancers
            .Where(service => service.Protocol == PortProtocol.Tcp && service.At.Any(front => (front.Port == 0 || front.Port == at.Port)
                && (front.Address is { } named ? named == address : IsOfAnyMachine(at.Address))))
            .ToArray();

        // A sleeping Service has no pod to ask, and would take the Ingress for any program of this machine.
        foreach (var sleeping in services.Where(service => service.MaySleep))
        {
            var port = sleeping.KeepsPort ? (ushort)at.Port : sleeping.ServicePort;
            if (ObjectionToWaking(sleeping.Service!.Value, port, @namespace) is not null) return false;
        }
        return services.SelectMany(service => service.TargetsOf((ushort)at.Port))
            .Select(to => new IPEndPoint(IPAddress.Parse(to.Address.ToString()), to.Port))
            .Append(at).All(target => IsAdmittedByPods(target, @namespace));
    }

    bool IsOfAnyMachine(IPAddress address) => Nodes.Any(card => IsAddressOf(card.Address.Host, address));

    bool IsAdmittedByPods(IPEndPoint at, string @namespace)
    {
        if (pods.Value[at.Address.ToString()].ToArray() is [_, ..] owners)
            return owners.All(one => Admits(one.Pod, at.Port, @namespace));
        var behindHostPort =
            from one in pods.Value.SelectMany(same => same)
            from port in one.Pod.PublishedPorts
            where port.HostPort == at.Port && port.Protocol == PortProtocol.Tcp && IsAddressOf(one.Machine, at.Address)
            select Admits(one.Pod, port.Number, @namespace);
        return !behindHostPort.Contains(false);
    }

    /// <summary>Another namespace's Ingress must not get around the access rules of the pod's own.</summary>
    bool Admits(Party pod, int port, string @namespace) => Allows(pod, Traffic.Ingress, port)
        && (pod.Namespace == @namespace || !sources.Value.All(source => policies!.IsOnlyOwnBackend(pod, source, (ushort)port)));

    bool Allows(Party pod, Traffic way, int port) =>
        sources.Value.Any(source => policies!.TcpPorts(pod, way, source, isIngress: true).Any(ports => ports.Contains((uint)port)));

    /// <summary>The addresses by which an <c>ipBlock</c> can name this Ingress.</summary>
    Ipv4[] SourceAddresses() =>
    [
        Ipv4.TryParse(here) ?? default,
        .. (IsOfAnyNode ? new IngressNodes(view).Alive : []).Select(node => Ipv4.TryParse(node.Member.Address.Host) ?? default),
        .. NodeTraffic.IngressRanges(view).Where(one => one.IsHere || IsOfAnyNode)
            .SelectMany(one => (Ipv4[])[one.Range.First, NodeTraffic.IngressAddress(one.Range)]),
    ];

    /// <summary>Pods that share their machine's address are the machine, to which no policy applies.</summary>
    ILookup<string, (Party Pod, string Machine)> PodsByAddress()
    {
        var machines = view.Nodes.ToDictionary(node => node.Member.Id, node => node.Member.Address.Host);
        var all =
            from pod in view.PodIndex.Placed
            where !pod.Template.HostNetwork
            from run in pod.Admissions
            where run.Phase is PodPhase.Pending or PodPhase.Running
            let machine = machines.GetValueOrDefault(run.Node, "")
            let address = Ipv4.TryParse(run.Status.Ip)
            // Another machine's loopback address means a different pod here.
            where address is not null && run.Status.Ip != machine && (machine == here || !ClusterRanges.IsSpecial(address.Value))
            let party = new Party(pod.Namespace, pod.LabelsOf(run.Run.Epoch), address.Value, pod.Template, machine == here)
            select (party with { Chosen = FreePorts.Of(run) }, machine);
        return all.ToLookup(one => one.Item1.Address.ToString(), StringComparer.Ordinal);
    }
}
