using Gossip.Volumes.Replication;

namespace Gossip.Volumes.Tests.Replication;

public sealed class ErrorTrapTests
{
    [Fact]
    public async Task A_QEMU_without_trace_files_runs_without_the_trap_and_says_so() =>
        Assert.False((await StartAsync("option not supported by the selected tracing backends")).IsSet);

    [Theory, InlineData("Address already in use"), InlineData("it did not respond")]
    public Task No_other_failure_drops_the_trap(string error) => Assert.ThrowsAsync<VolumeException>(() => StartAsync(error));

    static Task<(Daemon Daemon, bool IsSet)> StartAsync(string errorWithTrap) =>
        ErrorTrap.StartAsync(trap => trap.Length > 0 ? throw new VolumeException(errorWithTrap) : Task.FromResult<Daemon>(null!));
}
