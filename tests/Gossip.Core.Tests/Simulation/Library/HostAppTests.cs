using Gossip.Simulation.Library;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Invariants K1 to K3 of <see cref="LockUsers"/>, and T1 to T4 of <see cref="ScheduleUsers"/>.</summary>
[SystemTest]
public class HostAppTests
{
    [Theory]
    [InlineData("locks", "a lock is held", "a lock is busy", "a lock is lost", "a lock is unavailable")]
    [InlineData("schedules", "a tick runs", "an interrupted tick runs again")]
    public void The_promises_hold_under_faults_and_deployments(string feature, params string[] paths)
    {
        var sometimes = new Sometimes();
        for (var seed = 1UL; seed <= 12; seed++)
        {
            var scenario = LibraryScenarios.ByName[feature](seed);
            scenario.Run();
            Assert.Empty(scenario.World.Violations);
            sometimes.Add(scenario.World.Sometimes);
        }
        Assert.DoesNotContain([.. paths, "a host is replaced", "a disk is lost", "a process is paused"], path => sometimes[path] == 0);
    }
}
