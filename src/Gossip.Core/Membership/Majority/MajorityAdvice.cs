using System.Globalization;

namespace Gossip.Core.Membership;

/// <summary>Tells an operator how a node without a majority gets one again.</summary>
static class MajorityAdvice
{
    /// <summary>A pod's status has room for about three long names.</summary>
    const int MaxNames = 3;

    /// <summary>The cause and the remedy, for the status of an object that waits. An auction's summary would cut it at a comma.</summary>
    public static string WhyWaiting(this IMemberList members) => members.Authority switch
    {
        { IsCutOffGuest: true } => $"the node is a guest that is cut off: {members.Remedy()}",
        { State: AuthorityState.Unjoined, Known: 1 } => "the node has reached none of its seeds: start or remove them",
        { AwaitsFirstPeer: true } => "the node has met none of the hosts that it expects: start them or check the network",
        { HasMajority: false } => $"the node {members.DescribeCount()}: {members.Remedy()}",
        _ => "the node is catching up with its peers",
    };

    /// <summary>A node that joins a minority does not count, so the number can even be zero.</summary>
    public static string DescribeCount(this IMemberList members)
    {
        var count = members.Authority;
        var hasNewcomers = !members.ReachesNobody && members.LiveRegular().Length > count.Live;
        var remark = hasNewcomers ? " (new ones do not count yet)" : "";
        return string.Create(CultureInfo.InvariantCulture, $"sees {count.Live} of {count.Known} nodes{remark}");
    }

    public static string Remedy(this IMemberList members)
    {
        if (members.Authority.IsCutOffGuest) return "restore the network or restart it with --guest=false or Guest = false";
        var lost = members.All.ToArray().Concat(members.Former?.Listed ?? [])
            .Where(member => member is { IsLive: false, IsGuest: false, State: not MemberState.Left } && !members.IsDeleted(member.Id))
            .Select(member => member.Name).Order(StringComparer.Ordinal).ToArray();
        var names = lost.Length is 0 or > MaxNames ? "NAME" : string.Join(' ', lost);
        return $"restore the network or remove nodes that are off for good with 'kubectl delete node {names}'";
    }
}
