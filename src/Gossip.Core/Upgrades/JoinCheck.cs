namespace Gossip.Core.Upgrades;

/// <summary>
/// Decides which releases share a cluster with this one. A node that fails the check never becomes a member, so no other code has to
/// ask what a peer understands. memberlist does the same when two nodes exchange their lists.
/// </summary>
static class JoinCheck
{
    /// <summary>The release before this one.</summary>
    public const string OldestPeer = "0.6.0";

    /// <summary>The cause and the remedy; null if the node may be a member. A release that is no version is rejected.</summary>
    /// <param name="isLive">
    /// A node that is down counts too. While a peer lists it, that peer follows its older rules, and would disagree with this node.
    /// </param>
    public static string? WhyRejected(string node, string release, bool isLive)
    {
        if (Releases.IsAtLeast(release, OldestPeer)) return null;
        var restartAll = $"or stop all nodes and start them all on {Releases.Current}";
        return isLive
            ? $"node {node} runs Gossip {release}, and {Releases.Current} only works beside {OldestPeer} or later: "
                + $"upgrade every node to {OldestPeer} first, {restartAll}"
            : $"node {node} is down and last ran Gossip {release}, so its peers still follow the rules of that release: "
                + $"start it on {OldestPeer}, remove it with 'kubectl delete node {node}', {restartAll}";
    }

    /// <summary>Whether a peer applies this check, or a stricter one. An older peer may list nodes that fail it.</summary>
    public static bool IsAppliedBy(string release) => Releases.IsAtLeast(release, Releases.Current);
}
