using Gossip.Node;

namespace Gossip.Testing.Tests;

/// <summary>Singletons and exclusive shards whose process is killed.</summary>
public sealed class FailoverTests
{
    static readonly TimeSpan Settling = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Work_runs_again_with_its_state_as_soon_as_its_host_is_back_on_its_directory(int hosts)
    {
        var runs = 0;
        await using var cluster = await Clusters.StartAsync(gossip => Declare(gossip, isFast: false, count => runs = count), hosts);
        await cluster.AdvanceAsync(Settling);
        var holder = Assert.Single(cluster.HostsRunning("outbox"));

        await holder.KillAsync();
        await holder.RestartAsync();

        await cluster.AdvanceUntilAsync(() => runs == 2 && Shards(cluster) == 6, TimeSpan.FromMilliseconds(500));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [InlineData(null)]
    [InlineData(null, true)]
    public async Task Unless_fast_failover_is_off_work_moves_with_its_state_before_its_lease_has_expired(bool? option, bool waits = false)
    {
        var runs = 0;
        var isFast = option != false && !waits;
        await using var cluster = await Clusters.StartAsync(gossip => Declare(gossip, option, count => runs = count, waits));
        await cluster.AdvanceAsync(Settling);

        await Assert.Single(cluster.HostsRunning("outbox")).KillAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(isFast ? 0.2 : 10));

        Assert.Equal(isFast ? 2 : 1, runs);
        Assert.Equal(isFast ? 6 : 4, Shards(cluster));
    }

    [Fact]
    public async Task Fast_failover_is_rejected_for_shards_that_are_not_exclusive()
    {
        var error = await Assert.ThrowsAnyAsync<Exception>(() => Clusters.StartAsync(
            gossip => gossip.AddShards("parts", 1, (_, stop) => Clusters.Idle(stop), set => set.FastFailover = true), hosts: 1));

        Assert.Contains("FastFailover needs Exclusive", error.Message);
    }

    static int Shards(TestCluster cluster) => cluster.Hosts.Sum(host => host.IndexesOf("parts").Count);

    static void Declare(GossipOptions gossip, bool? isFast, Action<int> onRun, bool waits = false)
    {
        gossip.DataFolder = "data";
        gossip.AddSingleton("outbox", async (run, stop) =>
        {
            var count = await run.State.GetAsync<int>("runs", stop) + 1;
            await run.State.SetAsync("runs", count, stop);
            onRun(count);
            await Clusters.Idle(stop);
        }, singleton =>
        {
            singleton.WaitForLease = waits;
            if (isFast is { } chosen) singleton.FastFailover = chosen;
        });
        gossip.AddShards("parts", 6, (_, stop) => Clusters.Idle(stop), set =>
        {
            set.Exclusive = true;
            set.WaitForLease = waits;
            if (isFast is { } chosen) set.FastFailover = chosen;
        });
    }
}
