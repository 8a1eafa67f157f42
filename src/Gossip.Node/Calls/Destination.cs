using System.Collections.Immutable;
using System.Net;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Node.Calls;

/// <summary>An address that a call can go to.</summary>
/// <param name="Node">The node that it is on, if that is known.</param>
sealed record Destination(EndPoint At, NodeId? Node = null)
{
    /// <summary>For callers that connect through the pod's node.</summary>
    public FarPod? Pod { get; init; }

    /// <summary>Opens a connection through the pod's node. Set only if a NAT keeps the caller from <see cref="At"/>.</summary>
    public Func<CancellationToken, Task<Stream>>? Relay { get; init; }

    /// <summary>It is on a member's machine, even if <see cref="Node"/> is null.</summary>
    public bool IsOfMembers { get; init; }

    /// <summary>It is a process of its own, and goes on serving if only its node's process dies.</summary>
    public bool OutlivesNode { get; init; }

    /// <summary>Its node may be down.</summary>
    public bool IsSuspect { get; init; }

    /// <summary>Identifies it in cookies and hashes, alike on every node. A pod's does not give away its address.</summary>
    public ulong Key { get; init; }

    /// <inheritdoc cref="TrafficDistribution.DistanceTo"/>
    public int Distance { get; init; }

    public Task<Stream> OpenAsync(TimeSpan timeout, CancellationToken cancel) =>
        Relay is null ? Dialer.OpenAsync(At, timeout, cancel) : Dialer.WithinAsync(timeout, Relay, cancel);

    public static ImmutableArray<Destination> Nearest(ImmutableArray<Destination> destinations)
    {
        var min = int.MaxValue;
        foreach (var one in destinations) min = Math.Min(min, one.Distance);
        return destinations.RemoveAll(one => one.Distance > min);
    }

    public static ImmutableArray<Destination> Of(
        IEnumerable<ServiceEndpoint> endpoints, ServiceSpec spec, ServicePort port, ClusterView view)
    {
        var distribution = new TrafficDistribution(view);
        var reach = new PodReach(view);
        var suspects = view.Nodes.Where(node => !reach.Reaches(node)).Select(node => node.Member.Name).ToHashSet();
        return
        [
            .. from one in endpoints
               let address = new IPEndPoint(IPAddress.Parse(reach.AddressOf(one)), one.On(port))
               select new Destination(address, one.Pod is null ? null : NodeId.Of(one.NodeName))
               {
                   Pod = one.Pod is null ? null : new FarPod(one.Pod.Namespace, one.PodName),
                   OutlivesNode = one.Pod?.Template.RuntimeClass != RuntimeNames.InProcess,
                   IsSuspect = suspects.Contains(one.NodeName),
                   Key = StableHash.Of(one.PodUid + one.Ip),
                   Distance = distribution.DistanceTo(one.NodeName, spec),
               },
        ];
    }
}
