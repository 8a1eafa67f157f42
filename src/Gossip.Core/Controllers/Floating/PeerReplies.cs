using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Floating;

/// <summary>
/// Which members reply to this node's reports. That shows a cut or a heal within seconds. The member list takes far longer on the smaller
/// side, where the failure detector rightly doubts itself.
/// </summary>
sealed class PeerReplies(IMemberList members)
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    readonly SortedDictionary<NodeId, Instant> unansweredSince = [], repliedAt = [];

    /// <summary>A live member owes a reply, so this node has to go on asking.</summary>
    public bool IsWaiting => unansweredSince.Count > 0;

    public bool HasWaitedSince(Instant time) => unansweredSince.Values.Any(asked => asked <= time);

    public void OnSent(NodeId to, Instant now) => unansweredSince.TryAdd(to, now);

    public void OnReply(NodeId from, Instant now)
    {
        unansweredSince.Remove(from);
        repliedAt[from] = now;
    }

    /// <summary>Only the members that are asked now can owe a reply.</summary>
    public void KeepOnly(HashSet<NodeId> asked)
    {
        foreach (var node in unansweredSince.Keys.Where(node => !asked.Contains(node)).ToArray()) unansweredSince.Remove(node);
    }

    public void Expire(Instant now)
    {
        foreach (var node in repliedAt.Where(one => now - one.Value >= Timeout).Select(one => one.Key).ToArray()) repliedAt.Remove(node);
    }

    /// <summary>Whether this node can probably connect to that one's machine.</summary>
    public bool Reaches(NodeId node, Instant now)
    {
        if (node == members.Self || repliedAt.ContainsKey(node)) return true;
        if (members.Find(node) is not { HasPods: true, State: not MemberState.Suspect } member) return false;
        if (unansweredSince.TryGetValue(node, out var since)) return !member.IsLive || now - since < Timeout;

        // In a large cluster most members are not asked. They are out of reach too if none of the others replies.
        return !member.IsLive || repliedAt.Count > 0 || !HasWaitedSince(now - Timeout);
    }
}
