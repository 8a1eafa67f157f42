using System.Text.Json.Nodes;
using Gossip.Core.Groups;
using Gossip.Kubernetes.Dashboard.Rows;
using static Gossip.Node.Draining.GroupTexts;

namespace Gossip.Kubernetes.Dashboard.Hosts;

/// <summary>Says where a singleton, shard set or queue is, and why it is not on the other hosts.</summary>
static class GroupExplanation
{
    /// <summary>As in roles and paths.</summary>
    public static string ResourceOf(GroupKind kind) =>
        kind switch { GroupKind.Singleton => "singletons", GroupKind.Shards => "shards", _ => "queues" };

    /// <param name="maxHosts">Those that own or store something come first.</param>
    public static JsonObject Of(GroupInfo group, int maxHosts = int.MaxValue) => new()
    {
        ["kind"] = KindOf(group.Kind),
        ["name"] = group.Name,
        ["shards"] = group.Shards,
        ["headline"] = Headline(group),
        ["hosts"] = Json.Array(group.Hosts.Take(maxHosts).Select(host => new JsonObject
        {
            ["node"] = host.Node,
            ["zone"] = host.Zone,
            ["owned"] = host.Owned,
            ["copies"] = host.Copies,
            ["has"] = Has(group, host),
            ["why"] = Why(group, host),
        })),
        ["remarks"] = Json.Texts(Remarks(group, maxHosts)),
    };

    static string Headline(GroupInfo group)
    {
        string[] owners = [.. group.Hosts.Where(host => host.Owned > 0).Select(host => host.Node)];
        string[] copies = [.. group.Hosts.Where(host => host.Copies > 0).Select(host => host.Node)];
        var owned = owners.Length > 0 ? $"is owned by {Names(owners)}"
            : group.Hosts.All(host => host.Bid.Tier == BidTier.Rejected) ? "has no owner: no host meets its placement options"
            : "has no owner at the moment";
        var stored = copies.Length == 0 ? "" : $". Its {(group.Kind == GroupKind.Queue ? "items are" : "state is")} on {Names(copies)}";
        return $"{KindOf(group.Kind)}/{group.Name} {owned}{stored}.";
    }

    static string Why(GroupInfo group, HostPlacement host)
    {
        var (bid, best) = (host.Bid, group.Hosts.Min(one => one.Bid.Order));
        if (bid.Tier == BidTier.Rejected) return $"rejected: {bid.Why}";
        var drawback = bid.Tier != BidTier.Ready || bid.Why.Length > 0 ? $"only a last resort: {bid.Why}"
            : bid.Order != best ? "lacks a preferred label"
            : null;
        if (host.Owned > 0) return bid.Order != best ? $"is handing over; {drawback}" : drawback ?? "no host has a better bid";
        if (drawback is not null) return drawback;
        if (!group.Hosts.Any(one => one.Owned > 0 && one.Bid.Order == best)) return "has the best bid, and waits to take over";
        return group.Kind switch
        {
            GroupKind.Singleton => "has an equal bid, and stands by",
            GroupKind.Shards => "has an equal bid, but no shard is free",
            _ => "has an equal bid; a hash of the names decides among equals",
        };
    }

    static IEnumerable<string> Remarks(GroupInfo group, int maxHosts)
    {
        if (group.Remark is { } remark) yield return remark;
        if (SurveyGaps.OfLostHomes(group.LostHomes) is { } gap) yield return $"{gap}.";
        if (group.Shards - group.Hosts.Sum(host => host.Owned) is > 0 and var free && free < group.Shards)
            yield return $"No host owns {free} of its {group.Shards} shards.";
        if (group.Hosts.Length > maxHosts)
            yield return $"'gossip why {KindOf(group.Kind)}/{group.Name}' lists all {group.Hosts.Length} hosts.";
    }
}
