using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Replication;

/// <summary>A member that gets an update, and forwards it to those between itself and <paramref name="End"/> on the ring.</summary>
readonly record struct Branch(Member Child, NodeId End);

/// <summary>
/// A spanning tree that needs no messages to maintain. A node that is responsible for an arc of the ring splits it among the members
/// 1, 2, 3, 4, 8, 12, 16, 32, ... places after itself, and each of them does the same with its part. Arcs never overlap, so nobody gets
/// an update twice even if member lists differ. A node has the same few children whoever wrote the update, which lets updates share
/// datagrams and connections.
/// </summary>
/// <remarks>Source: El-Ansary, Alima, Brand, Haridi, "Efficient broadcast in structured P2P networks", 2003.</remarks>
static class BroadcastTree
{
    /// <summary>Two hops reach 16 nodes and five reach 1,024, from at most 15 children.</summary>
    const int Radix = 4;

    /// <summary>The end of an arc without members.</summary>
    public static NodeId EmptyArcAfter(NodeId node) => new(unchecked(node.Value + 1));

    /// <summary>Adds this node's children for the arc that ends at <paramref name="end"/>. Its own id stands for the whole ring.</summary>
    public static void Split(IMemberList members, NodeId end, List<Branch> branches)
    {
        var arc = new Arc(members, members.Self, end);
        for (int first = 0, size = 1; first < arc.Count; first += size)
        {
            if (first + 1 == size * Radix) size *= Radix;
            Assign(arc, first, Math.Min(first + size, arc.Count), branches);
        }
    }

    /// <summary>Adds the member that takes over the arc of a child which does not respond.</summary>
    public static void Bypass(IMemberList members, NodeId child, NodeId end, List<Branch> branches)
    {
        var arc = new Arc(members, child, end);
        Assign(arc, 0, arc.Count, branches);
    }

    /// <summary>The first healthy member of a part forwards to the rest. Suspects before it get the update as leaves.</summary>
    static void Assign(in Arc arc, int first, int afterLast, List<Branch> branches)
    {
        for (var i = first; i < afterLast; i++)
        {
            var member = arc[i];
            var forwards = member.State == MemberState.Alive && i + 1 < afterLast;
            branches.Add(new Branch(member, forwards ? arc.EndAt(afterLast) : EmptyArcAfter(member.Id)));
            if (forwards) return;
        }
    }

    /// <summary>The live members strictly between two points of the ring.</summary>
    readonly ref struct Arc
    {
        readonly ReadOnlySpan<Member> ring;
        readonly int start;
        readonly NodeId end;

        public Arc(IMemberList members, NodeId after, NodeId end)
        {
            ring = members.Live;
            this.end = end;
            if (ring.IsEmpty) return;
            var first = EmptyArcAfter(after).Value;
            start = members.Successor(first);
            Count = (members.Successor(end.Value) - start + ring.Length) % ring.Length;
            if (Count == 0 && unchecked(ring[start].Id.Value - first < end.Value - first)) Count = ring.Length;
        }

        public int Count { get; }

        public Member this[int index] => ring[(start + index) % ring.Length];

        public NodeId EndAt(int index) => index < Count ? this[index].Id : end;
    }
}
