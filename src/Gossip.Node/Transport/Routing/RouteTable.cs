using Gossip.Core.Primitives;

namespace Gossip.Node.Transport.Routing;

/// <summary>The routes by address. Only the node's own sends and authentic packets add one.</summary>
sealed class RouteTable
{
    /// <summary>Twice the largest cluster that membership supports; about 150 bytes each.</summary>
    const int MaxRoutes = 8192;

    readonly Dictionary<NodeAddress, Route> routes = [];

    public IEnumerable<Route> All => routes.Values;

    public Route? Find(NodeAddress address) => routes.GetValueOrDefault(address);

    public Route Get(NodeAddress address)
    {
        if (routes.TryGetValue(address, out var route)) return route;
        if (routes.Count >= MaxRoutes) routes.Remove(routes.Values.MinBy(one => Math.Max(one.HeardAt, one.UsedAt))!.Address);
        return routes[address] = new Route(address) { Nonce = NewNonce() };
    }

    /// <summary>
    /// Up to three members to try as relays. Two are on another network and at their own address if possible, since those are likely
    /// reachable by all. Every call picks anew, so repeated calls get past a relay that has died or cannot reach the target.
    /// </summary>
    public IEnumerable<Route> PickRelays(Route target, NodeAddress self)
    {
        Route[] all =
            [.. routes.Values.Where(one => one != target && one is { Node: not null, Path.IsRelayed: false, UnansweredRounds: < 2 })];
        Random.Shared.Shuffle(all);
        var outside = all.Where(one => !self.SharesNetworkWith(one.Address) || !one.IsPlain);
        return outside.Where(one => one.IsPlain).Take(2).Union(outside.Take(2)).Union(all).Take(3);
    }

    /// <summary>It travels sealed, so it need only be unique.</summary>
    public static ulong NewNonce() => (ulong)Random.Shared.NextInt64();
}
