using Gossip.Core.Membership;

namespace Gossip.Core.Tests.Membership;

public sealed class NewcomerTests
{
    [Theory]
    [InlineData(1), InlineData(3)]
    public void A_newcomer_is_listed_only_once_the_cluster_has_reached_it(int size)
    {
        var net = SwimNet.Joined(size, seed: 7);
        var newcomer = net.Add();
        net.IsAtItsAddress = node => node != newcomer;

        net.Run(TimeSpan.FromSeconds(30));
        Assert.All(net.Nodes[..size], member => Assert.Null(member.View(newcomer)));

        net.IsAtItsAddress = _ => true;
        net.Run(TimeSpan.FromSeconds(5), () => net.Agree(size + 1));
        Assert.True(net.Agree(size + 1));
    }

    [Fact]
    public void A_node_that_has_left_stays_left_while_its_next_join_fails()
    {
        var net = SwimNet.Joined(2, seed: 7);
        var (seed, other) = (net.Nodes[0], net.Nodes[1]);
        other.Leave();
        net.Run(TimeSpan.FromSeconds(1));
        other.Kill();

        net.IsAtItsAddress = node => node != other;
        other.Start(boot: 200);
        net.Run(TimeSpan.FromSeconds(30));

        Assert.Equal(MemberState.Left, seed.View(other)!.State);
    }
}
