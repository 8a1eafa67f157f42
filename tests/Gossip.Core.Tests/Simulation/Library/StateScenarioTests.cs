using Gossip.Simulation.Library;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Invariants D1 to D5 of <see cref="StateUsers"/>.</summary>
[SystemTest]
public sealed class StateScenarioTests
{
    [Theory]
    [InlineData("state")]
    [InlineData("partitions")]
    public void State_is_linearizable_under_faults_and_deployments(string name)
    {
        var seen = new Sometimes();
        for (var seed = 1UL; seed <= 16; seed++)
        {
            var scenario = LibraryScenarios.ByName[name](seed);
            scenario.Run();
            Assert.Empty(scenario.World.Violations);
            seen.Add(scenario.World.Sometimes);
        }
        string[] paths =
        [
            "state is written", "a state is imported", "a write of state fails as NotOwner", "a write of state fails as Unavailable",
            "a host is replaced", "a disk is lost", "a process is paused",
        ];
        Assert.DoesNotContain(paths, path => seen[path] == 0);
    }
}
