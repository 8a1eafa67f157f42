using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Bursts of alike pods, which share their rounds.</summary>
[SystemTest]
public class BatchTests
{
    /// <summary>A bidder's count of a zone lags the awards. If it judged the skew itself, most requests would be rejected.</summary>
    [Fact]
    public void A_burst_with_a_hard_spread_is_placed_evenly_without_rejections()
    {
        const string Spec = $$"""
            {"replicas": 120, "template": {"metadata": {"labels": {"app": "even"} }, "spec": {"runtimeClassName": "process",
             "containers": [{"name": "main", "image": "i"}],
             "topologySpreadConstraints": [{"maxSkew": 1, "topologyKey": "{{Neighbours.Zone}}", "whenUnsatisfiable": "DoNotSchedule",
               "labelSelector": {"matchLabels": {"app": "even"} } }] } } }
            """;
        var cluster = Cluster.Of(12).Seed(1).ExpectAllMembersAgree().For(10.Seconds()).Apply("Deployment/even", Spec);
        Assert.Equal(120, cluster.RunsWithin(15.Seconds()));
        Assert.Equal(120 / 3, cluster.Rounds); // each gives every zone a pod
        var zones = cluster.World.Nodes.GroupBy(node => Neighbours.ZoneOf(node.Index), node => node.Runtime.Pods.Count);
        Assert.All(zones, zone => Assert.Equal(120 / zones.Count(), zone.Sum()));
    }

    /// <summary>As on machines that are short of CPU: a third of the datagrams take up to 600 ms.</summary>
    [Fact]
    public void A_burst_among_slow_nodes_wastes_few_rounds()
    {
        var cluster = Cluster.Of(20).Seed(1).ExpectAllMembersAgree().For(10.Seconds()).Stragglers(0.3, 600.Milliseconds());
        var start = cluster.Elapsed;
        cluster.Apply("Deployment/many", Workloads.Spec("\"replicas\":200")).Until(() => cluster.Launches().Count() == 200);
        Assert.All(cluster.World.Nodes, node => Assert.InRange(node.Runtime.Pods.Count, 9, 11));
        Assert.InRange(cluster.Elapsed - start, TimeSpan.Zero, 12.Seconds());
        Assert.InRange(cluster.Rounds, 1, 3);
    }

    /// <summary>There is room for them and no more, so that the last rounds have fewer bids than pods.</summary>
    [Theory, InlineData(2UL), InlineData(3UL)]
    public void The_last_places_of_a_full_cluster_are_found(ulong seed) =>
        Cluster.Of(24).Seed(seed).ExpectAllMembersAgree().Crowd(24 * 4).ExpectRuns("crowd");

    [Fact]
    public void Batches_survive_loss_and_the_death_of_nodes_that_bid() =>
        Cluster.Of(32).Seed(4).Pods(64).ExpectAllMembersAgree().Loss(0.1).Crowd(64).For(TimeSpan.FromMilliseconds(150))
            .LoseMachineAndDisk(5).LoseMachineAndDisk(9)
            .For(10.Seconds()).Heal().Restart(5).Restart(9).ExpectRuns("crowd").ExpectRest();

    [Fact]
    public void Pods_that_want_room_of_others_are_called_together_too()
    {
        var cluster = Cluster.Of(24).Seed(5).ExpectAllMembersAgree().Crowd(24 * 4).ExpectRuns("crowd").Urgent(16).ExpectRuns("urgent");
        Assert.True(cluster.Sometimes("a pod is evicted for one of greater priority") > 0);
    }
}
