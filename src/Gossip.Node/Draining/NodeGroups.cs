using Gossip.Core.Groups;
using Gossip.Core.Survey;
using Gossip.Core.View;

namespace Gossip.Node.Draining;

/// <summary>A node's part in a singleton, shard set or queue, or in the jobs of a queue.</summary>
/// <param name="Has">What that part is, as a predicate such as "owns it".</param>
/// <param name="Why">Why it stays despite a cordon; empty otherwise.</param>
sealed record GroupPart(string Kind, string Name, string Has, bool Moving, string Why)
{
    public const string Jobs = "jobs";
}

/// <summary>What a node has of singletons, shard sets, queues and jobs, and whether a cordon is moving that away.</summary>
sealed class NodeGroups(NodeView node, ClusterView cluster, HostsSurveyed found)
{
    /// <summary>False if the node is live and has not reported, so that its parts may be missing.</summary>
    public bool IsKnown => !found.Silent.Contains(node.Member.Name);

    public GroupPart[] List(Func<GroupKind, bool> includes) =>
    [
        .. found.Groups.Where(group => includes(group.Kind)).Select(PartOf).OfType<GroupPart>(),
        .. includes(GroupKind.Queue) ? ListJobs() : [],
    ];

    /// <summary>Whether an owner is silent, or still collects its items. One that does not list the queue has none.</summary>
    public static bool LacksCounts(GroupInfo queue, HostsSurveyed found) => queue.Hosts.Any(host => host.Owned > 0
        && (!found.Reports.TryGetValue(host.Node, out var report) || report.Queues.Any(one => one.Name == queue.Name && !one.IsOwner)));

    /// <summary>Null if the node has no part of the group.</summary>
    GroupPart? PartOf(GroupInfo group)
    {
        if (Array.Find(group.Hosts, one => one.Node == node.Member.Name) is not { } host) return null;
        var isHandingOver = group.Kind == GroupKind.Queue && IsHandingOver(group, host);
        if (host is { Owned: 0, Copies: 0 } && !isHandingOver) return null;
        var stays = !node.Unschedulable ? "" : isHandingOver ? null : WhyItStays(group, host);
        var has = GroupTexts.Has(group, host) is { Length: > 0 } part ? part : "hands over its items";
        return new GroupPart(GroupTexts.KindOf(group.Kind), group.Name, has, Moving: stays is null, stays ?? "");
    }

    /// <summary>A cordoned host finishes its jobs, and gets new ones only if no other host can run them.</summary>
    IEnumerable<GroupPart> ListJobs()
    {
        foreach (var queue in found.Reports.GetValueOrDefault(node.Member.Name)?.Queues ?? [])
        {
            var has = queue.RunningHere switch { 0 => "runs its jobs", 1 => "runs 1 job", var count => $"runs {count} jobs" };
            var stays = node.Unschedulable && queue.HasHandler && !HasOtherWorker(queue.Name);
            if (stays) yield return new GroupPart(GroupPart.Jobs, queue.Name, has, Moving: false, "no other host can run them");
            else if (queue.RunningHere > 0) yield return new GroupPart(GroupPart.Jobs, queue.Name, has, node.Unschedulable, "");
        }
    }

    bool HasOtherWorker(string queue) => cluster.Nodes.Any(other =>
        !other.Unschedulable && found.Reports.TryGetValue(other.Member.Name, out var report)
        && report.Queues.Any(one => one.Name == queue && one.HasHandler));

    /// <summary>A queue's placement changes with the cordon, before its items have moved. Only the hosts' reports show those.</summary>
    bool IsHandingOver(GroupInfo queue, HostPlacement host) =>
        node.Unschedulable && host.Owned == 0 && found.Reports.TryGetValue(host.Node, out var own)
        && own.Queues.Any(one => one.Name == queue.Name && (one.IsOwner || LacksCounts(queue, found)));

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
            : $"no other host is better ({GroupTexts.Names([.. others.Select(one => $"{one.Node}: {one.Bid.Why}")])})";
    }

    /// <summary>State has two copies, which can also be on nodes that do not run the code.</summary>
    int CountStores(HostPlacement[] bidders) => cluster.Nodes.Count(other =>
        other is { Member.IsLive: true, Unschedulable: false }
        && (Array.Find(bidders, one => one.Node == other.Member.Name) is { } bidder
            ? bidder.Bid.Tier == BidTier.Ready || bidder is { Bid.Tier: BidTier.Rejected, Copies: > 0 }
            : !other.Taints.Any()));
}
