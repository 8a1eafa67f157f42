using Gossip.Core.Membership;
using Gossip.Core.Pods;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

public sealed class HostControlTests
{
    const string OnWarm = """ "nodeSelector":{"cache":"warm"}, """;

    static readonly SetOwnLabel Cordon = new(CardEdits.CordonLabel, "true"), Uncordon = new(CardEdits.CordonLabel, null);

    readonly LoadedCluster cluster = new([4, 4, 4]);

    [Theory, InlineData(0), InlineData(40)]
    public void A_label_wakes_a_pod_that_has_waited_long_and_ends_with_the_process(int otherLabels)
    {
        AddLabels(1, otherLabels);
        cluster.Deploy("build", spec: OnWarm).Run(130);

        Ask(1, new SetOwnLabel("cache", "warm"));

        Assert.Equal([0, 1, 0], cluster.Run(2).Counts());
        Assert.All(SeenByAll(1), node => Assert.Equal("warm", node.Labels["cache"]));
        Restart(1);
        Assert.All(SeenByAll(1), node => Assert.Null(node.Labels["cache"]));
    }

    [Theory, InlineData(0), InlineData(40)]
    public void A_removed_label_keeps_new_pods_away_and_stops_none(int otherLabels)
    {
        AddLabels(1, otherLabels);
        Ask(1, new SetOwnLabel("cache", "warm"));
        cluster.Deploy("first", spec: OnWarm).Run(3);

        Ask(1, new SetOwnLabel("cache", null));

        Assert.Equal([0, 1, 0], cluster.Deploy("second", spec: OnWarm).Run(5).Counts());
        Assert.Equal([0, 1, 0], cluster.Counts("first"));
    }

    [Fact]
    public void A_lower_offer_stops_no_pod_and_a_higher_one_wakes_those_that_wait()
    {
        cluster.Deploy("old", 3, cpu: 1000, spec: LoadedCluster.On(1)).Run(3);
        var running = cluster.Runs;

        Ask(1, new SetOwnOffer(new MilliCpu(500), new Bytes(0), null));
        cluster.Deploy("new", cpu: 100, spec: LoadedCluster.On(1)).Run(130);

        Assert.Equal(running, cluster.Runs);
        Assert.All(SeenByAll(1), node => Assert.Equal(500, node.Allocatable.Cpu.Value));
        Ask(1, new SetOwnOffer(new MilliCpu(4000), null, null));
        Assert.Equal([0, 4, 0], cluster.Run(2).Counts());
    }

    [Theory, InlineData(0), InlineData(40)]
    public void A_node_that_is_cut_off_cordons_itself_and_all_see_that_later(int otherLabels)
    {
        AddLabels(2, otherLabels);
        cluster.World.Cut(2..);
        cluster.Run(20);

        Ask(2, Cordon);

        Assert.True(SeenByAll(2)[2].Unschedulable);
        cluster.World.Network.Heal();
        cluster.Run(45).Deploy("web", spec: LoadedCluster.On(2)).Run(5);
        Assert.All(SeenByAll(2), node => Assert.True(node.Unschedulable));
        Assert.Empty(cluster.Runs);
        Ask(2, Uncordon);
        Assert.Equal([0, 0, 1], cluster.Run(2).Counts());
    }

    [Fact]
    public void Neither_the_node_nor_an_operator_undoes_the_cordon_of_the_other()
    {
        cluster.Operators.Cordon(1);
        Ask(1, Cordon);
        cluster.Run(2);
        Ask(1, Uncordon);
        cluster.Run(2);
        Assert.All(SeenByAll(1), node => Assert.True(node.Unschedulable));

        Ask(1, Cordon);
        cluster.Operators.TakeBack(1);
        cluster.Run(2);
        Assert.All(SeenByAll(1), node => Assert.True(node.Unschedulable));

        Restart(1);
        Assert.All(SeenByAll(1), node => Assert.False(node.Unschedulable));
    }

    [Fact]
    public void A_label_with_the_longest_name_reaches_every_node()
    {
        var name = $"{string.Join('.', Enumerable.Repeat(new string('a', 60), 4))}/{new string('b', 20)}";

        Ask(1, new SetOwnLabel(name, "c"));

        cluster.Run(3);
        Assert.All(SeenByAll(1), node => Assert.Equal("c", node.Labels[name]));
    }

    [Fact]
    public void What_does_not_fit_is_rejected_and_changes_nothing()
    {
        FillUntilRejected(index => new SetOwnOffer(null, null, new ExtendedResource($"example.com/resource-{index}", 1)));
        FillUntilRejected(index => new SetOwnLabel($"example.com/label-{index}", "value"));

        Assert.IsType<OwnMetadataSet>(Ask(1, Cordon));
        cluster.Run(3);
        Assert.All(SeenByAll(1), node => Assert.True(node.Unschedulable));

        void FillUntilRejected(Func<int, Request> change)
        {
            var node = cluster.World.Nodes[1];
            for (var index = 0; index <= CardOverflow.MaxCount + 20; index++)
            {
                var before = node.Machine!.Members.Find(node.Id)!.Card;
                if (Ask(1, change(index)) is not Refused refused) continue;
                Assert.Equal(RefusedBecause.TooLarge, refused.Because);
                Assert.Same(before, node.Machine.Members.Find(node.Id)!.Card);
                return;
            }
            Assert.Fail("nothing was rejected");
        }
    }

    /// <summary>Forty fill the metadata, so that further ones go to the Node object.</summary>
    void AddLabels(int node, int count)
    {
        for (var index = 0; index < count; index++) Ask(node, new SetOwnLabel($"label-{index}", "value"));
    }

    Reply Ask(int node, Request request)
    {
        Reply? reply = null;
        cluster.World.Nodes[node].Ask(request, given => reply = given);
        Assert.True(cluster.World.RunUntil(() => reply is not null, 1.Seconds(), TimeSpan.FromMilliseconds(1)));
        return reply!;
    }

    void Restart(int node)
    {
        cluster.World.Nodes[node].Kill();
        cluster.World.Nodes[node].Start();
        cluster.Run(8);
    }

    NodeView[] SeenByAll(int node) =>
    [
        .. cluster.World.Nodes.Select(viewer =>
            viewer.Machine!.View(viewer.Now).Nodes.Single(seen => seen.Member.Id == cluster.World.Nodes[node].Id)),
    ];
}
