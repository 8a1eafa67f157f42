using Gossip.Core.Ports;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>Which nodes reach each other only through a third, by the paths that they publish.</summary>
sealed class RelayMap(ClusterView view)
{
    readonly Dictionary<string, NetworkStatus?> statuses = new(StringComparer.Ordinal); // looked up only

    /// <summary>The nodes that forward this one's traffic to some peer.</summary>
    public IEnumerable<string> RelaysOf(string node) =>
        from path in StatusOf(node)?.Paths ?? []
        where path.Kind == PathKind.Relay && path.Relay.Length > 0
        select path.Relay;

    /// <summary>Whether the two would lose each other with the relay, because no other live node has a direct path to both.</summary>
    public bool AreJoinedOnlyBy(string relay, string one, string other)
    {
        if (StatusOf(one)?.PathTo(other) is not { Kind: PathKind.Relay } path || path.Relay != relay) return false;
        return !LiveNodes.Any(spare => spare != relay && IsDirect(one, spare) && IsDirect(other, spare));
    }

    /// <summary>Two live nodes that only this one joins; null if there are none.</summary>
    public (string One, string Other)? FindPairJoinedOnlyBy(string relay)
    {
        foreach (var one in LiveNodes.Where(node => RelaysOf(node).Contains(relay)))
            if (LiveNodes.FirstOrDefault(other => AreJoinedOnlyBy(relay, one, other)) is { } other)
                return (one, other);
        return null;
    }

    IEnumerable<string> LiveNodes => view.Nodes.Where(node => node.Member.IsLive).Select(node => node.Member.Name);

    bool IsDirect(string from, string to) => StatusOf(from)?.PathTo(to) is { Kind: not PathKind.Relay, IsDown: false };

    NetworkStatus? StatusOf(string name)
    {
        if (statuses.TryGetValue(name, out var status)) return status;
        var node = view.Nodes.FirstOrDefault(node => node.Member.Name == name);
        return statuses[name] = node is null ? null : NetworkStatusJson.Of(node, view);
    }
}
