using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tests.Membership;
using Gossip.Core.Turns;

namespace Gossip.Core.Tests.Tables;

public class KeepershipTests
{
    static readonly TimeSpan Enough = TimeSpan.FromSeconds(20);

    [Fact]
    public void A_node_is_doubted_while_it_is_suspected_and_after_its_return_and_no_longer_once_it_refuted()
    {
        var net = SwimNet.Joined(10, 5);
        var (self, other) = (net.Nodes[0], net.Nodes[3]);
        var keepership = new Keepership(new NodeConfig(self.View(self)!.Card, [], net.Timings, 1, 1), self.Swim);
        net.Run(Enough);
        Assert.False(IsDoubted());

        net.Reaches = (from, to) => from == to || (from != other && to != other);
        RunUntil(MemberState.Suspect);
        Assert.True(IsDoubted());
        net.Reaches = (_, _) => true;
        RunUntil(MemberState.Alive);
        Assert.False(IsDoubted());

        other.Kill();
        RunUntil(MemberState.Dead);
        other.Start(boot: 200);
        RunUntil(MemberState.Alive);
        Assert.True(IsDoubted());

        bool IsDoubted() => keepership.IsDoubtful(self.View(other)!, net.Now);

        void RunUntil(MemberState state)
        {
            net.Run(Enough, () => self.View(other)!.State == state);
            Assert.Equal(state, self.View(other)!.State);
        }
    }

    [Fact]
    public void A_node_that_has_just_started_waits_before_it_keeps_anything()
    {
        var cluster = new TestCluster(nodes: 1);
        var keepership = new Keepership(new NodeConfig(cluster.Members.All[0].Card, [], NodeTimings.Lan, 1, 1), cluster.Members);
        keepership.Start(new Turn(cluster.Now, cluster.Effects));
        Assert.False(keepership.Keeps(new Uid(1, 1), cluster.Now.Monotonic));
        Assert.True(keepership.Keeps(new Uid(1, 1), cluster.Now.Monotonic + NodeTimings.Lan.Comeback));
    }
}
