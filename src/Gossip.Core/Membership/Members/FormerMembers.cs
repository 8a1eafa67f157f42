using Gossip.Core.Primitives;

namespace Gossip.Core.Membership;

/// <summary>
/// Members of an earlier life of this node that it has not heard of in this one. They are listed as dead, but stay out of the member
/// table: what this node remembers is no evidence to gossip.
/// </summary>
sealed class FormerMembers
{
    readonly SortedDictionary<NodeId, Member> members = [];
    readonly HashSet<NodeId> stopped = []; // looked up only

    /// <summary>Until the node has synced, a member that is missing may just not have been met yet.</summary>
    public bool AreListed { get; set; }

    public IEnumerable<Member> Listed => AreListed ? members.Values : [];

    public IEnumerable<Member> All => members.Values;

    public Member? Find(NodeId node) => members.GetValueOrDefault(node);

    public bool IsEmpty => members.Count == 0;

    /// <summary>Whether it had shut down while this node was still running.</summary>
    public bool HasStopped(NodeId node) => stopped.Contains(node);

    public void Add(Member member) => members[member.Id] = member;

    public void OnStopped(NodeId node) => stopped.Add(node);

    public void Remove(NodeId node)
    {
        members.Remove(node);
        stopped.Remove(node);
    }
}
