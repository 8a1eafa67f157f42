using System.Text.Json.Nodes;
using Gossip.Core.Groups;
using Gossip.Core.Survey;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Dashboard.Hosts;

/// <summary>What a node has of singletons, shard sets and queues, and whether a cordon is moving that away.</summary>
sealed class NodeGroups(NodeView node, ClusterView cluster, HostsSurveyed found)
{
    /// <summary>Null if the node has no part of the group.</summary>
    public JsonObject? Of(GroupInfo group)
    {
        if (Array.Find(group.Hosts, one => one.Node == node.Member.Name) is not { } host) return null;
        var isHandingOver = group.Kind == GroupKind.Queue && IsHandingOver(group, host);
        if (host is { Owned: 0, Copies: 0 } && !isHandingOver) return null;
        var stays = !node.Unschedulable ? "" : isHandingOver ? null : WhyItStays(group, host);
        return new JsonObject
        {
            ["kind"] = GroupExplanation.KindOf(group.Kind),
            ["name"] = group.Name,
            ["has"] = GroupExplanation.Has(group, host) is { Length: > 0 } has ? has : "hands over its items",
            ["moving"] = stays is null,
            ["why"] = stays ?? "",
        };
    }

    /// <summary>A queue's placement changes with the cordon, before its items have moved. Only the hosts' reports show those.</summary>
    bool IsHandingOver(GroupInfo queue, HostPlacement host) =>
        node.Unschedulable && host.Owned == 0 && found.Reports.TryGetValue(host.Node, out var own)
        && own.Queues.Any(one => one.Name == queue.Name && (one.IsOwner || HostPage.LacksCounts(queue, found)));

    /// <summary>Null if another host is expected to take it.</summary>
    string? WhyItStays(GroupInfo group, HostPlacement host)
    {
        if (!node.Member.IsLive) return "the node is down";
        var needsVoters = group.Kind == GroupKind.Singleton || (group.Kind == GroupKind.Shards && host.Copies > 0);
        if (needsVoters && found.WhyNoMajority is { } noMajority) return noMajority;
        // The node's own bid may not show the cordon yet.
        var own = host.Bid.Tier == BidTier.Ready ? (BidTier.Reserved, host.Bid.Penalty) : host.Bid.Order;
        HostPlacement[] others = [.. group.Hosts.Where(one => one.Node != host.Node)];
        if (host.Owned > 0 && group.Kind != GroupKind.Queue && others.Any(one => one.Bid.Order.CompareTo(own) < 0)) return null;
        // During a handover nobody owns it for a moment, and its next owner will move the copy.
        var hasOwnerSoon = group.Hosts.Any(one => one.Owned > 0) || others.Any(one => one.Bid.Tier == BidTier.Ready);
        if (group.Kind != GroupKind.Queue && host.Copies > 0 && hasOwnerSoon && CountStores(others) >= 2) return null;
        if (host.Owned == 0) return "no other host can take the copy";
        return others.Length == 0
            ? "no other host can run it"
            : $"no other host is better ({GroupExplanation.Names([.. others.Select(one => $"{one.Node}: {one.Bid.Why}")])})";
    }

    /// <summary>State has two copies, which can also be on nodes that do not run the code.</summary>
    int CountStores(HostPlacement[] bidders) => cluster.Nodes.Count(other =>
        other is { Member.IsLive: true, Unschedulable: false }
        && (Array.Find(bidders, one => one.Node == other.Member.Name) is { } bidder
            ? bidder.Bid.Tier == BidTier.Ready || bidder is { Bid.Tier: BidTier.Rejected, Copies: > 0 }
            : !other.Taints.Any()));
}
