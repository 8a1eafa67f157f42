using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>Chooses the nodes that serve this machine's pods while its own node is not running.</summary>
static class FallbackPlanner
{
    /// <summary>Nobody can update the list while it is needed, so it must outlast two more failures.</summary>
    public const int MaxNodes = 3;

    /// <param name="atResolver">The node's own API, if pods reach it at the DNS server's address.</param>
    public static Fallbacks Plan(ClusterView view, ImmutableArray<PodRoute> routes, Backend? atResolver)
    {
        if (view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self) is not { } self) return Fallbacks.None;
        // Each node prefers those after it by name, which spreads the load. One that is away now may be back when it is needed.
        var others = view.Nodes.Where(node => node.Member.Id != view.Self && (IsUp(node) || node.Member.HasPods))
            .OrderBy(node => !IsUp(node))
            .ThenBy(node => string.CompareOrdinal(node.Member.Name, self.Member.Name) < 0)
            .ThenBy(node => node.Member.Name, StringComparer.Ordinal)
            .ToList();
        var ownApi = atResolver ?? SystemServices.SharedApiOf(self.Member.Card);
        var apis = others.Select(node => SystemServices.SharedApiOf(node.Member.Card)).OfType<Backend>().Where(api => api != ownApi);
        var nameServers =
            from node in others
            where node.Labels[NetworkTerms.PoliciesLabel] == "true" // it has the kernel's network
            let machine = Ipv4.TryParse(node.Member.Card.Address.Host)
            from route in routes
            where route.Via == machine
            select new Backend(route.To.First, 53);
        return new(ownApi, ownApi is null ? [] : [.. apis.Distinct().Take(MaxNodes)], [.. nameServers.Distinct().Take(MaxNodes)]);
    }

    static bool IsUp(NodeView node) => node.Member is { State: MemberState.Alive, IsReachable: true };
}
