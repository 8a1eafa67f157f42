using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>A node that is down stays listed until it is deleted, and stays deleted until it runs again.</summary>
public sealed class NodeDeletionTests
{
    static Cluster Three() => Cluster.Of(3).Ranges().Pods(4).ExpectOneOwnerPerPod();

    [Fact]
    public void A_dead_node_keeps_its_name_and_labels_after_all_survivors_restart()
    {
        var cluster = Three().LoseMachine(2).For(15.Seconds()).Kill(0).Kill(1).Restart(0).Restart(1).For(5.Seconds());

        var node = cluster.World.Nodes[0];
        var dead = Assert.Single(node.Machine!.View(node.Now).Nodes, listed => !listed.Member.IsLive);
        Assert.Equal(("n02", MemberState.Dead, "hdd"), (dead.Member.Name, dead.Member.State, dead.Labels["disk"]));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_deleted_node_is_gone_everywhere_even_from_a_node_that_was_down_meanwhile(bool isStopped)
    {
        var cluster = Three().Drain(2).For(1.Seconds());
        (isStopped ? cluster.Stop(2) : cluster.LoseMachine(2)).For(15.Seconds()).Kill(1);

        Delete(cluster, "n02").Kill(0).Restart(0).Restart(1).For(10.Seconds());

        foreach (var node in cluster.World.Nodes[..2])
        {
            Assert.Equal(["n00", "n01"], Listed(cluster, node.Index));
            Assert.Null(node.Machine!.Slots.Objects.Find(RangeBook.NameOf("n02")));
            Assert.Null(node.Machine.Slots.Objects.Find(new ObjectName(NodeKind.Kind, "", "n02")));
            Assert.Null(node.Machine.Tables.Peers.StandingOf(NodeId.Of("n02")));
        }
    }

    [Fact]
    public void The_pods_of_a_stopped_node_are_replaced_without_waiting_for_it()
    {
        var cluster = Cluster.Of(3).Copies(3).For(10.Seconds()).Stop(2).For(1.Seconds());
        Assert.NotEmpty(cluster.World.Nodes[2].Runtime.Pods);

        Delete(cluster, "n02").ExpectEveryPodWithin(0..2);

        Assert.True(cluster.Took < 5.Seconds(), $"{cluster.Took}");
    }

    [Fact]
    public void A_restarted_survivor_takes_over_as_soon_as_the_node_it_waits_for_is_deleted()
    {
        var cluster = Cluster.Of(2).Copies(2).For(10.Seconds()).LoseMachine(1).Kill(0).Restart(0).For(10.Seconds());
        Assert.Single(cluster.RunningNow);

        Delete(cluster, "n01").ExpectEveryPodWithin(0..1);

        Assert.True(cluster.Took < 10.Seconds(), $"{cluster.Took}");
        Assert.Equal(["n00"], Listed(cluster, 0));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_deleted_node_that_comes_back_rejoins_and_is_listed_when_it_dies_again(bool wasCutOff)
    {
        var cluster = (wasCutOff ? Three().Partition(2..3) : Three().LoseMachine(2)).For(15.Seconds());
        Delete(cluster, "n02").For(5.Seconds());
        Assert.Equal(["n00", "n01"], Listed(cluster, 1));

        cluster.Heal().Restart(2).ExpectRest();
        Assert.NotNull(cluster.World.Nodes[0].Machine!.Slots.Objects.Find(RangeBook.NameOf("n02")));
        cluster.LoseMachine(2).For(15.Seconds());

        Assert.Equal(["n00", "n01", "n02"], Listed(cluster, 1));
    }

    static string[] Listed(Cluster cluster, int at) =>
        [.. cluster.World.Nodes[at].Machine!.View(cluster.World.Nodes[at].Now).Nodes.Select(node => node.Member.Name)];

    static Cluster Delete(Cluster cluster, string name)
    {
        Reply? reply = null;
        cluster.World.Nodes[0].Ask(new DeleteObject(new ObjectName(NodeKind.Kind, "", name), null), given => reply = given);
        cluster.For(100.Milliseconds());
        Assert.IsType<Deleted>(reply);
        return cluster;
    }
}
