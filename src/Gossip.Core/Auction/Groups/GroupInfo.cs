namespace Gossip.Core.Groups;

enum GroupKind : byte { Singleton, Shards, Queue }

/// <summary>One host's bid for a group, and what it got.</summary>
/// <param name="Owned">How many shards it owns. A singleton is one shard, and so is a queue by default.</param>
/// <param name="Copies">Of how many it stores the items or the state, owned ones included.</param>
sealed record HostPlacement(string Node, string Zone, GroupBid Bid, int Owned, int Copies);

/// <summary>Where a singleton, shard set or queue is, and why.</summary>
/// <param name="Hosts">The bidders, best first.</param>
/// <param name="Remark">What the bids do not explain, or null.</param>
sealed record GroupInfo(GroupKind Kind, string Name, int Shards, HostPlacement[] Hosts, string? Remark = null)
{
    /// <summary>Of a queue: the missing hosts that may have the only copies of some jobs.</summary>
    public string[] LostHomes { get; init; } = [];
}
