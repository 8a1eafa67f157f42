using Gossip.Simulation.Library;

namespace Gossip.Simulation.Tests;

public sealed class QueueScenarioTests
{
    /// <summary>One seed of each fault level.</summary>
    [Fact]
    [SystemTest]
    public void Queues_keep_their_promises_under_deploys_crashes_and_partitions() => Run(1, 3);

    [Fact]
    [SystemTest]
    public void Queues_keep_their_promises_in_more_seeds() => Run(4, 27);

    [Fact]
    [SystemTest]
    public void A_key_may_wait_for_the_retry_of_an_id_that_both_sides_accepted() => Run(84, 3);

    [SystemTest]
    [Fact]
    public void A_last_attempt_that_waits_on_disk_for_another_host_starts_in_the_end()
    {
        var scenario = LibraryScenarios.ByName["queues"](149);
        scenario.Run();
        Assert.Empty(scenario.World.Violations);
    }

    [SystemTest]
    [Fact]
    public void A_new_leader_acknowledges_a_repeated_enqueue_only_when_the_former_one_has_synced_the_job()
    {
        var scenario = LibraryScenarios.ByName["queues"](1000);
        scenario.Run();
        Assert.Empty(scenario.World.Violations);
    }

    static void Run(ulong first, ulong count)
    {
        var seen = new Sometimes();
        for (var seed = first; seed < first + count; seed++)
        {
            var scenario = LibraryScenarios.ByName["queues"](seed);
            scenario.Run();
            Assert.Empty(scenario.World.Violations);
            seen.Add(scenario.World.Sometimes);
        }
        foreach (var end in (string[])["Succeeded", "Dead", "Cancelled"]) Assert.True(seen[$"an item ends as {end}"] > 0, end);
        Assert.True(seen["an id is a duplicate"] > 0 && seen["a running item is cancelled"] > 0 && seen["a disk is lost"] > 0);
    }
}
