using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tests.Membership;

/// <summary>What is said of one life of a node, and how the dead come back.</summary>
public class LivesTests
{
    static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory, InlineData(99UL, false), InlineData(100UL, true)]
    public void An_accusation_counts_only_against_the_life_that_it_names(ulong boot, bool counts)
    {
        var net = SwimNet.Joined(3, 1);
        var (accuser, hearer, accused) = (net.Nodes[0], net.Nodes[1], net.Nodes[2]);
        accuser.Say(hearer, new Accusation(accused.Id, hearer.View(accused)!.Incarnation with { Boot = boot }, accuser.Id));
        net.Run(Second);
        Assert.Equal(counts, hearer.Saw.Contains((accused.Id, MemberState.Suspect)));
    }

    [Fact]
    public void A_node_that_hears_of_a_later_life_of_its_own_lives_in_the_next()
    {
        var net = SwimNet.Joined(2, 1);
        var (teller, node) = (net.Nodes[0], net.Nodes[1]);
        teller.Say(node, new CapacityNews(node.Id, new Capacity(500, 1, Resources.Zero, "")));
        net.Run(Second);
        Assert.Equal(501UL, node.Boot);
    }

    [Fact]
    public void Two_sides_that_buried_each_other_meet_again_without_their_seed()
    {
        var net = Split();
        net.Run(TimeSpan.FromMinutes(5), () => net.Agree(4));
        Assert.True(net.Agree(4));
    }

    [Fact]
    public void A_buried_node_that_speaks_is_told_and_refutes_at_once()
    {
        var net = Split();
        var (buried, other) = (net.Nodes[1], net.Nodes[4]);
        var before = buried.View(buried)!.Incarnation;
        buried.Say(other, new CapacityNews(buried.Id, buried.Swim.OwnCapacity));
        net.Run(Second / 10);
        Assert.NotEqual(before, buried.View(buried)!.Incarnation);
    }

    /// <summary>The seed is dead. The others were two against two, and could reach each other again from now on.</summary>
    static SwimNet Split()
    {
        var net = SwimNet.Joined(5, 1);
        net.Nodes[0].Kill();
        net.Reaches = (from, to) => net.Nodes.IndexOf(from) < 3 == net.Nodes.IndexOf(to) < 3;
        net.Run(70 * Second);
        Assert.True(net.Agree(2));
        net.Reaches = (_, _) => true;
        return net;
    }
}
