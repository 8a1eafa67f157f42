using Gossip.Core.Images;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Topology;
using Gossip.Core.View;

namespace Gossip.Core.Tests.Images;

public sealed class ImageCopiesTests
{
    const string Repository = "shop/web";

    /// <summary>Best first.</summary>
    static readonly string[] Names =
        [.. Enumerable.Range(0, 6).Select(n => $"n{n}").OrderBy(n => ImageNodes.Rank(NodeId.Of(n), Repository))];

    static NodeView Node(string name, MemberState state = MemberState.Alive, bool cordoned = false, bool hasStore = true)
    {
        var labels = hasStore ? Labels.Of((ImageNodes.Label, "true")) : Labels.Empty;
        var card = new NodeCard(name, NodeAddress.None, labels, [], Resources.Zero, [], "");
        return new NodeView(new Member(card, default, state, default, Capacity.Unknown), labels, [], cordoned, null, 1);
    }

    static ImageCopies Copies(NodeView first, params string[] holders) =>
        new([first, .. Names[1..].Select(n => Node(n))], Repository, holders);

    static NodeView InZone(NodeView node) =>
        node with { Labels = node.Labels.With(Labels.Of((Siblings.ZoneLabel, Names[4..].Contains(node.Member.Name) ? "b" : "a"))) };

    [Fact]
    public void Two_copies_in_one_zone_become_one_in_each()
    {
        NodeView[] nodes = [.. Names.Select(name => InZone(Node(name)))];
        var (before, after) = (new ImageCopies(nodes, Repository, Names[..2]),
            new ImageCopies(nodes, Repository, [.. Names[..2], Names[4]]));

        Assert.Equal([Names[4]], Names.Where(name => before.TakesAfter(name) == TimeSpan.Zero));
        Assert.Equal([Names[1]], Names.Where(name => after.Replacing(name).Count > 0));
        Assert.All(Names, name => Assert.Null(after.TakesAfter(name)));
    }

    [Fact]
    public void Without_zones_a_public_server_gets_one_of_the_copies()
    {
        var nodes = Array.ConvertAll(Names, name => Node(name));
        var server = nodes[5].Member;
        nodes[5] = nodes[5] with { Member = server with { Card = server.Card with { Address = NodeAddress.V4(0xCB00_7105, 7373) } } };

        Assert.NotNull(new ImageCopies(nodes, Repository, Names[..2]).TakesAfter(Names[5]));
    }

    [Fact]
    public void A_guest_is_the_last_to_get_a_copy()
    {
        var best = Node(Names[0]);
        var guest = best with { Member = best.Member with { Card = GuestRole.CardOf(best.Member.Card) } };

        Assert.Equal([.. Names[1..], Names[0]], Copies(guest).Candidates.Select(node => node.Member.Name));
    }

    [Fact]
    public void The_copy_of_a_stopped_node_is_replaced_unless_it_restarts_soon() =>
        Assert.Equal(ImageCopies.Turn, Copies(Node(Names[0], MemberState.Away), Names[0], Names[5]).TakesAfter(Names[1]));

    [Theory]
    [InlineData(MemberState.Alive, false)]
    [InlineData(MemberState.Suspect, false)]
    [InlineData(MemberState.Dead, true)]
    [InlineData(MemberState.Left, true)]
    internal void A_copy_is_replaced_only_when_its_node_is_gone(MemberState state, bool isReplaced) =>
        Assert.Equal(isReplaced ? TimeSpan.Zero : null, Copies(Node(Names[0], state), Names[0], Names[5]).TakesAfter(Names[1]));

    [Fact]
    public void Further_candidates_step_in_one_turn_after_another() => Assert.Equal(
        [0, 1, 2, 3],
        Names[1..5].Select(name => Copies(Node(Names[0], MemberState.Dead), Names[0], Names[5]).TakesAfter(name) / ImageCopies.Turn));

    [Fact]
    public void A_cordoned_node_keeps_its_copy_while_another_is_made()
    {
        Assert.Equal(TimeSpan.Zero, Copies(Node(Names[0], cordoned: true), Names[0], Names[5]).TakesAfter(Names[1]));
        Assert.All(Names, name => Assert.Empty(Copies(Node(Names[0], cordoned: true), Names[0], Names[1], Names[5]).Replacing(name)));
    }

    [Fact]
    public void A_node_that_was_relieved_gives_up_its_copy_once_two_others_have_one()
    {
        Assert.Empty(Copies(Node(Names[0], hasStore: false), Names[..2]).Replacing(Names[0]));
        Assert.Equal(2, Copies(Node(Names[0], hasStore: false), Names[..3]).Replacing(Names[0]).Count);
    }

    [Theory]
    [InlineData(MemberState.Alive, true, true)]
    [InlineData(MemberState.Dead, true, true)]
    [InlineData(MemberState.Left, true, false)]
    [InlineData(MemberState.Alive, false, false)]
    internal void One_copy_is_enough_only_without_another_store(MemberState state, bool hasStore, bool needsSecond) =>
        Assert.Equal(needsSecond, ImageCopies.NeedsSecond([Node("a"), Node("b", state, hasStore: hasStore)], "a"));

    [Fact]
    public void Nodes_that_act_on_stale_and_different_beliefs_never_leave_fewer_than_two_copies_and_settle_at_two()
    {
        for (var seed = 1UL; seed <= 100; seed++)
        {
            var random = new RandomStream(seed);
            List<string[]> history = [[Names[random.Below(3)], Names[3 + random.Below(3)]]];
            for (var step = 0; step < 120; step++)
            {
                var isCalm = step >= 90;
                var self = Names[isCalm ? step % Names.Length : random.Below(Names.Length)];
                var nodes = Names.Select(n => Node(n, n != self && !isCalm && random.Chance(0.3) ? MemberState.Dead : MemberState.Alive))
                    .Select(node => seed % 2 == 0 ? InZone(node) : node);
                // A node has at least seen its own last write.
                var own = history.FindLastIndex(holders => holders.Contains(self) != history[^1].Contains(self)) + 1;
                var copies = new ImageCopies([.. nodes], Repository, history[isCalm ? ^1 : own + random.Below(history.Count - own)]);
                if (copies.TakesAfter(self) == TimeSpan.Zero) history.Add([.. history[^1], self]);
                else if (copies.Replacing(self).Count > 0) history.Add([.. history[^1].Except([self])]);
                Assert.True(history[^1].Length >= ImageCopies.Wanted, $"seed {seed}, step {step}");
            }
            Assert.Equal(ImageCopies.Wanted, history[^1].Length);
        }
    }
}
