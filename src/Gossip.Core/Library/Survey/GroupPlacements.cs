using System.Collections.Immutable;
using Gossip.Core.Groups;
using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Shards;
using Gossip.Core.State;

namespace Gossip.Core.Survey;

/// <summary>Explains where the singletons, shard sets and queues of the whole cluster are, from this node's view.</summary>
sealed class GroupPlacements(IMemberList members, GroupAuction auction, ShardController shards, QueueRouter queues, GroupRecords records)
{
    /// <summary>A host that declares a singleton or a shard set.</summary>
    sealed record Declarer(string Group, string Node, GroupBid Bid, int Owned = 0, int Shards = 1);

    public ImmutableArray<GroupInfo> List(ImmutableSortedDictionary<string, HostReport> surveyed)
    {
        var copies = records.Copies().SelectMany(record => record.Value.InSync, (record, holder) => (record.Key, holder.Name))
            .ToLookup(copy => Partitions.DeclarationOf(copy.Key), copy => copy.Name);
        var queueNames = surveyed.Values.SelectMany(report => report.Queues).Select(queue => queue.Name).Distinct();
        return
        [
            .. Declarers(surveyed).GroupBy(host => host.Group).OrderBy(group => group.Key, StringComparer.Ordinal)
                .Select(group => OfCode(group, [.. copies[group.Key]])),
            .. queueNames.Order(StringComparer.Ordinal).Select(OfQueue),
        ];
    }

    /// <summary>A host may occur twice for a singleton, first with its bid, and then with its lock.</summary>
    IEnumerable<Declarer> Declarers(ImmutableSortedDictionary<string, HostReport> surveyed)
    {
        foreach (var (host, report) in shards.Reports())
        {
            foreach (var set in report.Sets)
            {
                var owned = set.Running.Sum(bits => byte.PopCount(bits));
                yield return Of(LockNames.Shard + set.Name) with { Owned = owned, Shards = set.Layout.Count };
            }
            foreach (var group in report.Bids.Keys.Where(IsSingleton)) yield return Of(group);

            Declarer Of(string group) => new(group, host.Name,
                report.IsLeaving ? new GroupBid(BidTier.Leaving, 0, "node is stopping")
                    : report.Bids.GetValueOrDefault(group, GroupBid.Best));
        }
        foreach (var (node, report) in surveyed)
            foreach (var held in report.Locks.Where(held => IsSingleton(held.Name)))
                yield return new Declarer(held.Name, node, GroupBid.Best, held.IsHeld ? 1 : 0);
    }

    GroupInfo OfCode(IGrouping<string, Declarer> group, string[] copies)
    {
        var declarers = group.GroupBy(host => host.Node)
            .Select(host => Of(host.Key, host.First().Bid, host.Max(one => one.Owned), copies.Count(node => node == host.Key))).ToList();
        // The second copy of a state can be on a node that does not run the code.
        var others = copies.Except(declarers.Select(host => host.Node)).Select(node => Of(
            node, new GroupBid(BidTier.Rejected, 0, Find(node) is { IsLive: true } ? "does not declare it" : "is down"), 0,
            copies.Count(holder => holder == node)));
        return new GroupInfo(
            IsSingleton(group.Key) ? GroupKind.Singleton : GroupKind.Shards, group.Key[(group.Key.IndexOf('/') + 1)..],
            group.Max(host => host.Shards), Sorted(declarers.Concat(others)), Remark: null);
    }

    GroupInfo OfQueue(string name)
    {
        var placement = queues.PlacementOf(name);
        var hosts = placement.Bids.Select(bid => Of(
            bid.Member.Name, bid.Bid, placement.Shards.Count(homes => homes is [var owner, ..] && owner.Id == bid.Member.Id),
            placement.Shards.Count(homes => Array.Exists(homes, home => home.Id == bid.Member.Id))));
        var remark = placement.IsShort ? $"Enqueues fail until {placement.Spec.MinCopies} hosts can store it (MinCopies)." : null;
        return new GroupInfo(GroupKind.Queue, name, placement.Spec.Shards, Sorted(hosts), remark)
        {
            LostHomes = queues.Reach.LostHomes(placement.Spec.Copies),
        };
    }

    HostPlacement Of(string node, GroupBid bid, int owned, int copies) => new(node, auction.ZoneOf(NodeId.Of(node)), bid, owned, copies);

    Member? Find(string node) => members.Find(NodeId.Of(node));

    static bool IsSingleton(string group) => group.StartsWith(LockNames.Singleton, StringComparison.Ordinal);

    static HostPlacement[] Sorted(IEnumerable<HostPlacement> hosts) =>
        [.. hosts.OrderBy(host => (-host.Owned, -host.Copies, host.Bid.Order)).ThenBy(host => host.Node, StringComparer.Ordinal)];
}
