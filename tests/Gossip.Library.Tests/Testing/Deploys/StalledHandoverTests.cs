using Microsoft.Extensions.Hosting;

namespace Gossip.Testing.Tests.Deploys;

public sealed class StalledHandoverTests
{
    [Fact]
    public async Task A_host_waits_a_minute_after_its_last_progress()
    {
        await using var hosts = new VirtualHosts(VirtualHosts.Small, "sleepers")
        {
            Configure = gossip =>
            {
                gossip.LeaveWithin = TimeSpan.FromSeconds(1);
                gossip.Timings = gossip.Timings with { SuspicionFactor = 1000 }; // Paused hosts stand for slow links.
            },
        };
        await hosts.Run.FillAsync();
        var stopping = hosts.Cluster.Hosts[0];
        await hosts.SetPausedAsync(2, isPaused: true);

        // One successor takes its share. The other never does.
        stopping.Get<IHostApplicationLifetime>().StopApplication();
        await hosts.WaitAsync(TimeSpan.FromSeconds(63));

        Assert.Equal(TestHostState.Running, stopping.State);
        await hosts.Cluster.AdvanceUntilAsync(() => stopping.State == TestHostState.Stopped, TimeSpan.FromSeconds(20));
    }
}
