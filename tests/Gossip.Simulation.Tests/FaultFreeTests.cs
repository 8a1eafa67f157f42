using Gossip.Simulation.Scenarios;

namespace Gossip.Simulation.Tests;

/// <summary>Cold starts, joins, scaling and rollouts: replicas end up evenly spread (A13), and none runs twice (A14).</summary>
public sealed class FaultFreeTests
{
    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL), InlineData(4UL)]
    public void Ordinary_use_keeps_replicas_even_and_single(ulong seed) => Run(6, 8, seed);

    [Theory, InlineData(19UL), InlineData(80UL), InlineData(120UL), InlineData(158UL), InlineData(177UL), InlineData(206UL)]
    public void A_host_that_stalls_during_its_start_causes_no_second_copy(ulong seed) => Run(5, 6, seed);

    /// <summary>A node is slow to bid in a rollout. If pods 0 and 1 then share the other node, a scale-down ends unevenly.</summary>
    [Fact]
    public void A_stateful_set_waits_for_the_node_that_keeps_its_ordinals_apart() => Run(2, 6, 112);

    static void Run(int maxNodes, int maxReplicas, ulong seed)
    {
        var scenario = new FaultFreeScenario(maxNodes, maxReplicas, seed);
        scenario.Run();
        Assert.Empty(scenario.World.Violations);
    }
}
