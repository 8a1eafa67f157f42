using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;

namespace Gossip.Core.Floating;

/// <summary>Finds this node's <see cref="AddressReach"/> for each address.</summary>
sealed class ReachMeter(IMemberList members, SlotTable slots, VoterBook voters, PeerReplies replies)
{
    ILookup<Ipv4, ObjectName>? services;

    /// <summary>Finds the Services behind each address. Those of node ports and Ingresses count for the first.</summary>
    public void Assign(FloatingAssignment assignment, ClusterView view)
    {
        List<(Ipv4 Address, ObjectName Service)> found = [];
        if (assignment.Pool is [var first, ..])
        {
            foreach (var service in view.ObjectIndex.OfKind(ServiceKind.Kind))
            {
                var spec = ServiceSpec.Of(service);
                if (assignment.Services.GetValueOrDefault(service.Name).Address is { } assigned) found.Add((assigned, service.Name));
                else if (spec.HasNodePorts) found.Add((first, service.Name));
                found.AddRange(spec.ExternalIps.Select(address => (address, service.Name)));
            }
            foreach (var ingress in view.ObjectIndex.OfKind(IngressKind.Kind))
                foreach (var backend in IngressKind.BackendsOf(ingress.Fields))
                    found.Add((first, new ObjectName(ServiceKind.Kind, ingress.Name.Namespace, backend.Service)));
        }
        services = found.Distinct().ToLookup(one => one.Address, one => one.Service);
    }

    public AddressReach Measure(Ipv4 address, ClusterView view, Instant now)
    {
        // Of two nodes, neither is a majority, but one is the voter.
        var hasQuorum = voters.List is { } list ? list.Ids.Count(Reaches) >= list.Majority : members.Authority.HasMajority;
        var served = services![address].Count(service => view.EndpointIndex.Find(service)?.Ready
            .Any(pod => Reaches(NodeId.Of(pod.NodeName)) && (hasQuorum || !WaitsForReplica(service.Namespace, pod))) == true);
        return new AddressReach((ushort)Math.Min(served, ushort.MaxValue), hasQuorum);

        bool Reaches(NodeId node) => replies.Reaches(node, now);

        // Such a pod may look ready, but without the voters it cannot drop its replica, and so cannot write.
        bool WaitsForReplica(string @namespace, EndpointView pod) => slots.Runs.Find(@namespace, pod.PodName, now)?.Slot is { } slot
            && MountedVolumes.Of(slot, slots.Objects)
                .Any(volume => volume.Replica is { IsInSync: true } replica && !Reaches(NodeId.Of(replica.Node)));
    }
}
