using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>Chooses the nodes that serve this machine's pods while its own node is not running.</summary>
static class FallbackPlanner
{
    /// <summary>Nobody can update the list while it is needed, so it must outlast two more failures.</summary>
    public const int MaxNodes = 3;

    /// <param name="atResolver">The node's own API, if pods reach it at the DNS server's address.</param>
    public static Fallbacks Plan(ClusterView view, PathPlan paths, PodReach reach, Backend? atResolver)
    {
        if (view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self) is not { } self) return Fallbacks.None;
        // Each node prefers those after it by name, which spreads the load. One that is away now may be back when it is needed.
        var others = view.Nodes.Where(node => node.Member.Id != view.Self && (IsUp(node) || node.Member.HasPods))
            .OrderBy(node => !IsUp(node) || reach.IsDown(node.Member.Name))
            .ThenBy(node => string.CompareOrdinal(node.Member.Name, self.Member.Name) < 0)
            .ThenBy(node => node.Member.Name, StringComparer.Ordinal)
            .ToList();
        var ownApi = atResolver ?? SystemServices.SharedApiOf(self.Member.Card);
        // The address of a node behind NAT may be a stranger's here.
        var apis = others.Where(node => reach.PathTo(node.Member.Name) is not { CrossesNat: true })
            .Select(node => SystemServices.SharedApiOf(node.Member.Card)).OfType<Backend>().Where(api => api != ownApi);
        var nameServers =
            from node in others
            where node.Labels[NetworkTerms.PoliciesLabel] == "true" // it has the kernel's network
            from peer in paths.Peers
            where peer.Address.Host == node.Member.Address.Host
            from range in peer.Ranges
            select new Backend(range.First, 53);
        return new(ownApi, ownApi is null ? [] : [.. apis.Distinct().Take(MaxNodes)], [.. nameServers.Distinct().Take(MaxNodes)]);
    }

    static bool IsUp(NodeView node) => node.Member is { State: MemberState.Alive, IsReachable: true };
}
