using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>
/// Applies NetworkPolicies to held connections. The kernel cannot: there is no pod yet, and afterwards the node itself connects to it.
/// Thread-safe.
/// </summary>
sealed class HeldCallers(ClusterView view, PolicyIndex policies)
{
    readonly ILookup<Ipv4, Party> pods = PolicyPlanner.PartiesOf(view).ToLookup(pod => pod.Address);
    readonly string here = view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self)?.Member.Address.Host ?? "";

    /// <summary>The pods that a Service's sleepers would have, each with the port that it would be called at.</summary>
    /// <param name="port">Of the Service. One that it does not list stays as it is.</param>
    public static IEnumerable<(Party Pod, ushort Port)> TargetsOf(ClusterView view, ObjectName service, ushort port)
    {
        var ports = view.ObjectIndex.Find(service) is { } stored ? ServiceSpec.Of(stored).Ports : [];
        var listed = ports.FirstOrDefault(one => one.Protocol == PortProtocol.Tcp && one.Number == port);

        // No pod has the range's first address, and an ipBlock for all pods covers it.
        var address = RangesRecord.RangesOf(view).Pods.First;
        return from sleeper in view.Sleepers.Behind(service)
               let pod = new Party(service.Namespace, sleeper.Template.Labels, address, sleeper.Template, IsHere: true)
               select (pod, listed.Number == 0 ? port : listed.On(sleeper.Template));
    }

    /// <summary>Whether the caller could reach a pod of the Service, on whichever machine that starts.</summary>
    public bool MayWake(Balancer balancer, Ipv4 caller, ushort port)
    {
        var hasOtherMachines = view.Nodes.Any(node => node.Member.IsLive && node.Member.Address.Host != here);
        return TargetsOf(view, balancer.Service!.Value, balancer.KeepsPort ? port : balancer.ServicePort).Any(target =>
            Allows(balancer, caller, target.Pod, target.Port)
            || hasOtherMachines && Allows(balancer, caller, target.Pod with { IsHere = false }, target.Port));
    }

    public bool MayCall(Balancer balancer, Ipv4 caller, Backend backend) => pods.Contains(backend.Address)
        ? pods[backend.Address].All(pod => pod.Address == caller || Allows(balancer, caller, pod, backend.Port))
        : pods[caller].All(source => policies.Allows(source, Traffic.Egress, backend.Address, [], backend.Port));

    bool Allows(Balancer balancer, Ipv4 caller, Party target, ushort port)
    {
        if (!pods[caller].All(source => policies.Allows(source, Traffic.Egress, target.Address, [target], port))) return false;

        // A pod of another machine sees this one's address for the callers of its node ports.
        var seen = target.IsHere || balancer.ShowsCaller ? caller : Ipv4.TryParse(here) ?? default;
        return policies.Allows(target, Traffic.Ingress, seen, pods[seen], port);
    }
}
