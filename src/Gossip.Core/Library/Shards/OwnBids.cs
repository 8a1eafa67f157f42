using System.Collections.Immutable;
using Gossip.Core.Groups;
using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Shards;

/// <summary>This host's bids for the singletons and shard sets that it declares. They travel in its <see cref="ShardReport"/>.</summary>
sealed class OwnBids(GroupAuction auction, IMemberList members)
{
    /// <summary>Missed labels cost at most 1,000, so a starting host loses to every serving one of its tier.</summary>
    const int StartingPenalty = 2000;

    /// <summary>An app's start may be waiting for a shard of its own, and must not wait for ever.</summary>
    static readonly TimeSpan MaxStartTime = TimeSpan.FromMinutes(5);

    readonly SortedDictionary<string, GroupRules> rules = new(StringComparer.Ordinal);
    ulong? judgedAt;
    Instant? startingUntil;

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

    public void SetServing(bool isServing, Instant now)
    {
        startingUntil = isServing ? null : now + MaxStartTime;
        judgedAt = null;
    }

    /// <returns>Whether a bid has changed.</returns>
    public bool Update(Instant now)
    {
        if (now >= startingUntil) SetServing(true, now);
        if (rules.Count == 0 || judgedAt == auction.Version) return false;
        judgedAt = auction.Version;
        var (self, before) = (members.Find(members.Self)!, All);
        All = before.SetItems(rules.Select(group => KeyValuePair.Create(group.Key, BidOf(self, group.Value))));
        return !All.SequenceEqual(before);
    }

    GroupBid BidOf(Member self, GroupRules placement)
    {
        var bid = auction.BidOf(self, placement);
        if (startingUntil is null || bid.Tier == BidTier.Rejected) return bid;
        return bid with { Penalty = bid.Penalty + StartingPenalty, Why = bid.Why.Length > 0 ? bid.Why : "app is starting" };
    }
}
