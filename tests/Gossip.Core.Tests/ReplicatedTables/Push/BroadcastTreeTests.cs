using FsCheck.Xunit;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tests.Replication;

public sealed class BroadcastTreeTests
{
    sealed class MemberList(NodeId self, Member[] ring) : IMemberList
    {
        public NodeId Self => self;
        public ReadOnlySpan<Member> All => ring;
        public ReadOnlySpan<Member> Live => ring;
        public Member? Find(NodeId node) => Array.Find(ring, member => member.Id == node);
    }

    static Member[] Ring(int count) =>
    [
        .. Enumerable.Range(0, count)
            .Select(i => new NodeCard($"node-{i}", NodeAddress.V4(1, (ushort)(1 + i)), Labels.Empty, [], Resources.Zero, [], ""))
            .Select(card => new Member(card, new Incarnation(1, 0), MemberState.Alive, default, Capacity.Unknown))
            .OrderBy(member => member.Id),
    ];

    static List<(NodeId From, NodeId To, int Hops)> Broadcast(NodeId origin, Func<NodeId, Member[]> listOf)
    {
        List<(NodeId From, NodeId To, int Hops)> sent = [];
        var open = new Queue<(NodeId Node, NodeId End, int Hops)>([(origin, origin, 0)]);
        while (open.TryDequeue(out var at))
        {
            List<Branch> branches = [];
            BroadcastTree.Split(new MemberList(at.Node, listOf(at.Node)), at.End, branches);
            foreach (var (child, end) in branches)
            {
                sent.Add((at.Node, child.Id, at.Hops + 1));
                open.Enqueue((child.Id, end, at.Hops + 1));
            }
        }
        return sent;
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    [InlineData(5, 1)]
    [InlineData(16, 2)]
    [InlineData(100, 4)]
    [InlineData(1000, 5)]
    public void Every_other_member_gets_an_update_once_within_a_few_hops(int count, int hops)
    {
        var ring = Ring(count);
        foreach (var origin in (Member[])[ring[0], ring[count / 2], ring[^1]])
        {
            var sent = Broadcast(origin.Id, _ => ring);
            Assert.Equal(ring.Where(member => member != origin).Select(member => member.Id), sent.Select(one => one.To).Order());
            Assert.All(sent, one => Assert.InRange(one.Hops, 1, hops));
        }
    }

    [Fact]
    public void A_node_has_the_same_children_whoever_wrote()
    {
        var ring = Ring(100);
        var links = ring.SelectMany(origin => Broadcast(origin.Id, _ => ring)).Select(one => (one.From, one.To)).Distinct();
        Assert.All(links.CountBy(link => link.From), children => Assert.Equal(10, children.Value));
    }

    [Property(MaxTest = 30)]
    public void Nobody_gets_an_update_twice_when_member_lists_differ(ulong seed)
    {
        var ring = Ring(60);
        Member[] ListOf(NodeId node) =>
            [.. ring.Where(member => StableHash.Mix(StableHash.Mix(seed, node.Value), member.Id.Value) % 4 > 0)];
        var origin = ring[seed % 60].Id;
        var reached = Broadcast(origin, ListOf).Select(one => one.To).Append(origin).ToList();
        Assert.Equal(reached.Distinct(), reached);
    }

    [Fact]
    public void Suspects_get_an_update_and_forward_none()
    {
        Member[] ring = [.. Ring(100).Select((member, i) => i % 3 == 1 ? member with { State = MemberState.Suspect } : member)];
        var sent = Broadcast(ring[0].Id, _ => ring);
        Assert.Equal(ring.Skip(1).Select(member => member.Id), sent.Select(one => one.To).Order());
        Assert.DoesNotContain(sent, one => ring.Single(member => member.Id == one.From).State == MemberState.Suspect);
    }

    [Fact]
    public void A_node_that_has_left_still_reaches_all_members()
    {
        var ring = Ring(20);
        var sent = Broadcast(ring[7].Id, _ => [.. ring.Where(member => member != ring[7])]);
        Assert.Equal(19, sent.DistinctBy(one => one.To).Count());
    }
}
