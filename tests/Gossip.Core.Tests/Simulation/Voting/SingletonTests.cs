using Gossip.Core.Explain;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>A singleton never runs twice (S1 is watched all the time), and runs again once it can.</summary>
public class SingletonTests
{
    static Cluster Five(ulong seed) => Cluster.Of(5).Seed(seed).Pods(5).Singletons(3).ExpectOneOwnerPerPod();

    [SystemTest]
    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL)]
    public void The_side_of_a_partition_with_the_voters_majority_takes_it_over(ulong seed)
    {
        var cluster = Five(seed).Partition(0..1).For(90.Seconds()).Heal().ExpectRest();
        Assert.True(cluster.Sometimes("a singleton runs") >= 3);
    }

    [SystemTest]
    [Fact]
    public void Without_a_majority_on_any_side_it_ends_everywhere_and_comes_back_with_the_heal() =>
        Five(4).LoseMachine(1).Partition(0..1).For(60.Seconds()).Restart(1).Heal().ExpectRest();

    [Fact]
    public void Without_a_majority_why_and_a_rejected_lease_name_the_lost_voters_and_the_remedy()
    {
        const string Remedy = "start or reconnect n00, n01; if that is impossible, run 'gossip voters found NODE'";
        var cluster = Five(4).LoseMachine(0).LoseMachine(1).For(60.Seconds());
        var node = cluster.World.Nodes[4];
        Reply? reply = null;

        node.Ask(new CreateObject(new ObjectName("Lease", "default", "leader"), "coordination.k8s.io/v1", []), given => reply = given);
        cluster.For(6.Seconds());

        Assert.Contains(Remedy, Assert.IsType<Refused>(reply).Message);
        var view = node.Machine!.View(node.Now);
        Assert.Contains(view.Pods, pod => pod.Template.IsSingleton && Why.Explain(pod, view).ToText().Contains(Remedy));
    }

    [SystemTest]
    [Fact]
    public void The_voters_change_one_name_at_a_time_and_only_with_a_majority()
    {
        var cluster = Five(6);
        cluster.For(20.Seconds()).ChangeVoters(3, add: "n03").For(2.Seconds());
        Assert.Equal(["n00", "n01", "n02", "n03"], cluster.VotersOn(4));
        // two at once: one at most is decided
        cluster.For(15.Seconds()).ChangeVoters(0, remove: "n00").ChangeVoters(1, remove: "n01").For(10.Seconds());
        Assert.Equal(3, cluster.VotersOn(2).Count);
        cluster.For(15.Seconds()).Partition(3..5).ChangeVoters(2, remove: "n03").For(20.Seconds());
        // two of three consent, and the third hears of it later
        Assert.Equal((2, 3), (cluster.VotersOn(2).Count, cluster.VotersOn(3).Count));
        cluster.Heal().ExpectRest();
        Assert.Equal(cluster.VotersOn(0), cluster.VotersOn(4));
    }

    [SystemTest]
    [Fact]
    public void A_machine_whose_node_is_paused_or_killed_lets_it_go_in_time()
    {
        var ranOut = 0L;
        for (var machine = 0; machine < 5; machine++)
            ranOut += Five(5).Pause(machine).For(60.Seconds()).Resume(machine).ExpectRest()
                .Sometimes("a lease runs out before its pod is stopped");
        Assert.NotEqual(0, ranOut);
    }
}
