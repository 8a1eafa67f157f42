using Gossip.Simulation.Library;

namespace Gossip.Simulation.Tests;

public class InstanceTests
{
    [Fact]
    [SystemTest]
    public void Requests_are_served_and_only_idle_instances_sleep()
    {
        for (var seed = 1UL; seed <= ulong.Parse(Environment.GetEnvironmentVariable("GOSSIP_SEEDS") ?? "4"); seed++)
        {
            var scenario = LibraryScenarios.ByName["instances"](seed);
            scenario.Run();
            Assert.Empty(scenario.World.Violations);
            Assert.True(scenario.World.Sometimes["a request wakes an instance"] > 0);
        }
    }
}
