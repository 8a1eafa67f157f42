using Gossip.Simulation.Registers;

namespace Gossip.Simulation.Tests.Registers;

/// <summary>Registers of the voters are one for all, whatever fails: laws C1 to C4 of <see cref="RegisterScenario"/>.</summary>
public class RegisterTests
{
    [SystemTest]
    [Fact]
    public void Registers_are_linearizable_and_two_electors_never_lead_at_once()
    {
        var sometimes = new Sometimes();
        for (var seed = 1UL; seed <= 64; seed++)
        {
            var scenario = new RegisterScenario(seed);
            scenario.Run();
            Assert.Empty(scenario.World.Violations);
            sometimes.Add(scenario.World.Sometimes);
        }
        string[] musts =
        [
            "e0 leads", "e1 leads", "e2 leads", "e3 leads", "a register has no majority", "the network splits", "a disk is lost",
            "a process is killed", "a machine loses power", "a process is given no time", "unsynced bytes are lost",
        ];
        Assert.DoesNotContain(musts, must => sometimes[must] == 0);
    }

    /// <summary>A delete that was decided and forgotten before its proposer heard so was answered with "not found".</summary>
    [Theory, InlineData(1571UL)]
    public void What_was_found_once_stays_away(ulong seed)
    {
        var scenario = new RegisterScenario(seed);
        scenario.Run();
        Assert.Empty(scenario.World.Violations);
    }
}
