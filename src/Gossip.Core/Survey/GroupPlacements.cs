using System.Collections.Immutable;
using Gossip.Core.Groups;
using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Queues;
using Gossip.Core.Shards;
using Gossip.Core.State;

namespace Gossip.Core.Survey;

/// <summary>Explains where the singletons, shard sets and queues of the whole cluster are, from this node's view.</summary>
sealed class GroupPlacements(GroupAuction auction, ShardController shards, QueueRouter queues, GroupRecords records)
{
    const string OldHosts = "Some hosts run release 0.2.0, so bids do not count until they are upgraded.";

    public ImmutableArray<GroupInfo> List(ImmutableSortedDictionary<string, HostReport> surveyed)
    {
        var copies = records.Copies().SelectMany(record => record.Value.InSync.Select(holder => (OwnBids.GroupOf(record.Key), holder.Name)))
            .CountBy(copy => copy).ToDictionary();
        var bidders = shards.Reports();
        var queueNames = surveyed.Values.SelectMany(report => report.Queues).Select(queue => queue.Name).Distinct();
        return
        [
            .. bidders.SelectMany(one => one.Report.Bids.Keys).Distinct().Order(StringComparer.Ordinal).Select(OfCode),
            .. queueNames.Order(StringComparer.Ordinal).Select(OfQueue),
        ];

        GroupInfo OfCode(string group)
        {
            var (isSet, name) = (group.StartsWith(LockNames.Shard, StringComparison.Ordinal), group[(group.IndexOf('/') + 1)..]);
            var sets = bidders.SelectMany(one => one.Report.Sets.Where(set => isSet && set.Name == name).Select(set => (one.Host, set)))
                .ToDictionary(one => one.Host.Name, one => one.set);
            var hosts = bidders.Where(one => one.Report.Bids.ContainsKey(group) || sets.ContainsKey(one.Host.Name)).Select(one =>
            {
                var bid = one.Report.IsLeaving
                    ? new GroupBid(BidTier.Leaving, 0, "node is stopping")
                    : one.Report.Bids.GetValueOrDefault(group, GroupBid.Best);
                var owned = isSet
                    ? sets.TryGetValue(one.Host.Name, out var set) ? set.Running.Sum(bits => byte.PopCount(bits)) : 0
                    : surveyed.GetValueOrDefault(one.Host.Name)?.Locks.Count(held => held.IsHeld && held.Name == group) ?? 0;
                return Of(one.Host, bid, owned, copies.GetValueOrDefault((group, one.Host.Name)));
            }).ToList();
            // The second copy of a state can be on a node that does not run the code.
            hosts.AddRange(copies.Where(copy => copy.Key.Item1 == group && !hosts.Exists(host => host.Node == copy.Key.Name))
                .Select(copy => new HostPlacement(
                    copy.Key.Name, "", new GroupBid(BidTier.Rejected, 0, "is down, or does not declare it"), 0, copy.Value)).ToList());
            var hasOld = bidders.Exists(one => sets.ContainsKey(one.Host.Name) && !one.Host.Supports(Protocol.Groups));
            var count = isSet ? sets.Values.Select(set => set.Layout.Count).DefaultIfEmpty().Max() : 1;
            return new GroupInfo(isSet ? GroupKind.Shards : GroupKind.Singleton, name, count, Sorted(hosts), hasOld ? OldHosts : null);
        }
    }

    GroupInfo OfQueue(string name)
    {
        var placement = queues.PlacementOf(name);
        var hosts = placement.Bids.Select(bid => Of(
            bid.Member, bid.Bid, placement.Shards.Count(homes => homes is [var owner, ..] && owner.Id == bid.Member.Id),
            placement.Shards.Count(homes => Array.Exists(homes, home => home.Id == bid.Member.Id))));
        var remark = placement.HasOldHosts ? OldHosts
            : placement.IsShort ? $"Enqueues fail until {placement.Spec.MinCopies} hosts can store it (MinCopies)."
            : null;
        return new GroupInfo(GroupKind.Queue, name, placement.Spec.Shards, Sorted(hosts), remark);
    }

    HostPlacement Of(Member host, GroupBid bid, int owned, int copies) => new(host.Name, auction.ZoneOf(host.Id), bid, owned, copies);

    static HostPlacement[] Sorted(IEnumerable<HostPlacement> hosts) =>
        [.. hosts.OrderBy(host => (-host.Owned, -host.Copies, host.Bid.Order)).ThenBy(host => host.Node, StringComparer.Ordinal)];
}
