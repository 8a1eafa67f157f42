using Microsoft.Extensions.Hosting;

namespace Gossip.Testing.Tests.Deploys;

public sealed class StalledHandoverTests
{
    [Fact]
    public async Task A_host_waits_a_minute_after_its_last_progress_even_if_that_came_early()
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
        await hosts.Run.AddAsync(1);
        var stopping = hosts.Cluster.Hosts[0];
        await hosts.SetPausedAsync(2, isPaused: true);
        await hosts.SetPausedAsync(3, isPaused: true);

        // One successor takes its share between the first two counts. The other never does.
        stopping.Get<IHostApplicationLifetime>().StopApplication();
        await hosts.WaitAsync(TimeSpan.FromSeconds(3));
        await hosts.SetPausedAsync(2, isPaused: false);
        await hosts.WaitAsync(TimeSpan.FromSeconds(60));

        Assert.Equal(TestHostState.Running, stopping.State);
        await hosts.Cluster.AdvanceUntilAsync(() => stopping.State == TestHostState.Stopped, TimeSpan.FromSeconds(10));
    }
}
