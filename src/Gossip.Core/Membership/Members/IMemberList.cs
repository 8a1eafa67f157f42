using Gossip.Core.Primitives;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Membership;

/// <summary>The member list as the other parts of a node read it; tests give them one of their own making.</summary>
interface IMemberList
{
    NodeId Self { get; }
    Member? Find(NodeId node);

    /// <summary>Everybody known, this node included, dead ones too, in order of id.</summary>
    ReadOnlySpan<Member> All { get; }

    /// <summary>The ring: live members (this node included) in order of id, which is a hash of the name.</summary>
    ReadOnlySpan<Member> Live { get; }

    /// <summary>What this node may decide now.</summary>
    Authority Authority => Authority.Count(this);

    AuthorityWatch? AuthorityWatch => null;

    /// <summary>How many regular members of an earlier life of this node have not been heard of in this one.</summary>
    int Missed => 0;

    /// <summary>Whether a node ran pods when this one was migrated from data format 1. It is probably being upgraded as well.</summary>
    bool IsExpected(NodeId node) => false;

    /// <summary>When a direct probe last got no response in time: a sign that the network loses datagrams.</summary>
    Instant? LastMissedAck => null;

    /// <summary>
    /// Nobody has responded for a suspicion timeout, so the others may have declared this node dead, though it still lists them as live.
    /// A change is signalled by a <see cref="MemberChange"/> of this node whose two sides are the same.
    /// </summary>
    bool ReachesNobody => false;

    /// <summary>As measured, or that of other peers if it is not yet. Zero for this node and for one that is not live.</summary>
    TimeSpan RoundTrip(NodeId node) => TimeSpan.Zero;

    /// <summary>Whether a member has responded to a probe in this life of the node, even if it is dead by now.</summary>
    bool HasResponded(NodeId node) => true;

    TimeSpan SlowestRoundTrip => TimeSpan.Zero;

    /// <summary>
    /// How much later a response may come because this node or that one is overloaded: the sum of their lags, up to
    /// <see cref="LagMeter.Max"/>. Zero in a healthy cluster.
    /// </summary>
    TimeSpan LagWith(NodeId node) => TimeSpan.Zero;

    FormerMembers? Former => null;

    ProcessExits? Exits => null;

    Roster? Roster => null;

    RememberedAddresses? Remembered => null;

    /// <summary>Whether an operator has deleted the node, and it has not come back.</summary>
    bool IsDeleted(NodeId node) => false;

    /// <summary>Whether a live member is one of this node's seeds. A node without seeds takes itself for that of the others.</summary>
    bool IsSeed(NodeId node) => false;

    /// <summary>Whether a node has just checked its name here, as it does before it joins.</summary>
    bool ExpectsNewcomer(Instant now) => false;

    /// <summary>Whether a node of this cluster was rejected for its release a moment ago.</summary>
    bool HasRejectedPeer(Instant now) => false;
}

static class MemberListExtensions
{
    /// <summary>The node's name; its id if this node has never known that.</summary>
    public static string NameOf(this IMemberList members, NodeId node) =>
        members.FindListed(node)?.Name ?? node.ToString();

    /// <summary>Also finds a member of this node's earlier lives.</summary>
    public static Member? FindListed(this IMemberList members, NodeId node) => members.Find(node) ?? members.Former?.Find(node);

    /// <summary>The node's <see cref="Authority"/>, if only those of the live members were there.</summary>
    public static Authority CountAmong(this IMemberList members, Func<Member, bool> isPresent) =>
        members.AuthorityWatch?.Count(isPresent) ?? Authority.Of(members.LiveRegular().Count(isPresent), members.Authority.Known);

    /// <summary>Whether something waits for a dead node. It then stays listed, so that an operator can delete it.</summary>
    public static bool IsAwaited(this IMemberList members, NodeId node, Instant now) =>
        members.Roster?.Awaits(node) == true || members.AuthorityWatch?.HoldsRunLocks?.Invoke(node, now) == true;

    /// <summary>Sends by stream, for protocols that rely on the order of their messages.</summary>
    public static void SendInOrder<TMessage>(this IMemberList members, Outbox outbox, NodeId to, in TMessage message, Turn turn)
        where TMessage : IWireMessage<TMessage>
    {
        if (to == members.Self) outbox.Send(outbox.Address, message, turn);
        else if (members.Find(to) is { } member) outbox.SendFrame(member.Address, message, turn);
    }

    /// <summary>Index in <see cref="IMemberList.Live"/> of the first member at or after a point of the ring; wraps. O(log n).</summary>
    public static int Successor(this IMemberList members, ulong point) => Successor(members.Live, point);

    /// <summary>The same among any members that are in order of id.</summary>
    public static int Successor(ReadOnlySpan<Member> live, ulong point)
    {
        int low = 0, high = live.Length;
        while (low < high)
        {
            var middle = (low + high) >>> 1;
            if (live[middle].Id.Value < point) low = middle + 1;
            else high = middle;
        }
        return low == live.Length ? 0 : low;
    }
}
