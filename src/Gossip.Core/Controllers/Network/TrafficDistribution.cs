using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>Ranks a Service's endpoints by its <c>trafficDistribution</c>, for the callers on this node.</summary>
sealed class TrafficDistribution(ClusterView view)
{
    const int SameNode = 0, SameZone = 1, Elsewhere = 2;

    NodeView? Self => field ??= view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self);

    /// <summary>The names of the nodes in this node's zone. Empty if it has no zone.</summary>
    HashSet<string> Zone => field ??= Self?.Labels[BalancerPlanner.ZoneLabel] is { } zone
        ? [.. view.Nodes.Where(node => node.Labels[BalancerPlanner.ZoneLabel] == zone).Select(node => node.Member.Name)]
        : [];

    /// <summary>Lower is preferred. Without a <c>trafficDistribution</c>, all endpoints are equally far.</summary>
    public int DistanceTo(string node, ServiceSpec spec)
    {
        if (spec.PrefersNode && node == Self?.Member.Name) return SameNode;
        return spec.PrefersZone && Zone.Contains(node) ? SameZone : Elsewhere;
    }

    public ServiceEndpoint[] Nearest(ServiceEndpoint[] endpoints, ServiceSpec spec)
    {
        if (!spec.PrefersZone || endpoints.Length == 0) return endpoints;
        var min = endpoints.Min(one => DistanceTo(one.NodeName, spec));
        return Array.FindAll(endpoints, one => DistanceTo(one.NodeName, spec) == min);
    }
}
