using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Cold starts, joins, scaling and rollouts: replicas end up evenly spread (A13), and none runs twice (A14).</summary>
public sealed class FaultFreeTests
{
    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL), InlineData(4UL)]
    public void Ordinary_use_keeps_replicas_even_and_single(ulong seed) => Run(6, 8, seed);

    [SystemTest]
    [Theory, InlineData(19UL), InlineData(80UL), InlineData(120UL), InlineData(158UL), InlineData(177UL), InlineData(206UL)]
    public void A_host_that_stalls_during_its_start_causes_no_second_copy(ulong seed) => Run(5, 6, seed);

    /// <summary>A node is slow to bid in a rollout. If pods 0 and 1 then share the other node, a scale-down ends unevenly.</summary>
    [Fact]
    public void A_stateful_set_waits_for_the_node_that_keeps_its_ordinals_apart() => Run(2, 6, 112);

    [Fact]
    public void A_scale_down_leaves_a_pod_on_each_node_although_the_oldest_share_one()
    {
        var cluster = Cluster.Of(3).Pods(15).For(5.Seconds()).Scale(0, 0).Taint(1).Taint(2).For(10.Seconds()).Scale(0, 3).For(10.Seconds());
        Assert.Equal([3, 0, 0], Counts());
        cluster.TakeBack(1).TakeBack(2).For(5.Seconds()).Scale(0, 9).For(10.Seconds());
        Assert.Equal([3, 3, 3], Counts());

        cluster.Scale(0, 3).For(10.Seconds());

        Assert.Equal([1, 1, 1], Counts());

        IEnumerable<int> Counts() => cluster.World.Nodes.Select(node => node.Runtime.Pods.Keys
            .Count(run => node.Machine!.Slots.Find(run.Pod)?.Workload.Name == "web-0"));
    }

    static void Run(int maxNodes, int maxReplicas, ulong seed)
    {
        var scenario = new FaultFreeScenario(maxNodes, maxReplicas, seed);
        scenario.Run();
        Assert.Empty(scenario.World.Violations);
    }
}
