using Gossip.Simulation.Library;

namespace Gossip.Simulation.Tests;

public sealed class ShardTests
{
    [SystemTest]
    [Fact]
    public void Shards_have_one_owner_at_rest_and_move_no_more_than_needed()
    {
        for (var seed = 1UL; seed <= ulong.Parse(Environment.GetEnvironmentVariable("GOSSIP_SEEDS") ?? "6"); seed++)
        {
            var scenario = LibraryScenarios.ByName["shards"](seed);
            scenario.Run();
            Assert.Empty(scenario.World.Violations);
        }
    }
}
