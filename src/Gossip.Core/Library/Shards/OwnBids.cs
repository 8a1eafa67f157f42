using System.Collections.Immutable;
using Gossip.Core.Groups;
using Gossip.Core.Locks;
using Gossip.Core.Membership;

namespace Gossip.Core.Shards;

/// <summary>This host's bids for the singletons and shard sets that it declares. They travel in its <see cref="ShardReport"/>.</summary>
sealed class OwnBids(GroupAuction auction, IMemberList members)
{
    readonly SortedDictionary<string, GroupRules> rules = new(StringComparer.Ordinal);
    ulong? judgedAt;

    /// <summary>By group: <c>singleton/NAME</c> or <c>shard/NAME</c>.</summary>
    public ImmutableSortedDictionary<string, GroupBid> All { get; private set; } = ShardReport.NoBids;

    /// <summary>The singleton or shard set that a lock belongs to.</summary>
    public static string GroupOf(string lockName) =>
        lockName.StartsWith(LockNames.Shard, StringComparison.Ordinal) ? lockName[..lockName.LastIndexOf('/')] : lockName;

    public GroupRules RulesOf(string group) => rules.GetValueOrDefault(group, GroupRules.None);

    public void Declare(string group, GroupRules placement)
    {
        rules[group] = placement;
        judgedAt = null;
    }

    /// <returns>Whether a bid has changed.</returns>
    public bool Update()
    {
        if (rules.Count == 0 || judgedAt == auction.Version) return false;
        judgedAt = auction.Version;
        var (self, before) = (members.Find(members.Self)!, All);
        All = before.SetItems(rules.Select(group => KeyValuePair.Create(group.Key, auction.BidOf(self, group.Value))));
        return !All.SequenceEqual(before);
    }
}
