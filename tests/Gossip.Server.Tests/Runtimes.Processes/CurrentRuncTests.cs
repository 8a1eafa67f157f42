using Gossip.Core.Ports;
using Gossip.Tests.Runtimes;

namespace Gossip.Runtimes.Processes.Tests;

/// <summary>All that isolated pods promise, with a current runc instead of the machine's.</summary>
[SystemTest]
public sealed class CurrentRuncTests : IsolatedRuntimeTests
{
    static readonly string CurrentRunc =
        Path.Combine(Environment.GetEnvironmentVariable("GOSSIP_CURRENT_TOOLS") ?? "/opt/gossip-tools/current", "bin", "runc");

    public CurrentRuncTests() =>
        Assert.SkipUnless(File.Exists(CurrentRunc), $"{CurrentRunc} is missing: run scripts/install-test-tools");

    protected override string? Runc => CurrentRunc;

    [Fact]
    public async Task A_container_that_the_machines_runc_started_is_entered_after_an_upgrade_of_runc()
    {
        var launch = Launch(Container("main", Behaviour.RunsUntilAsked));
        await Runtime.DisposeAsync();
        await RunAndKillNodeAsync(launch);
        await RestartRuntimeAsync();

        Assert.Equal(0, await RunInAsync(launch.Pod, "main", $"test \"$(hostname)\" = {launch.Name}"));
        await Runtime.StopAsync(launch.Pod, TimeSpan.Zero, default);
        Assert.Single(Reports.All.OfType<ContainerExited>());
    }
}
