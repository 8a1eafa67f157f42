namespace Gossip.Testing.Tests;

public sealed class HostDrainTests
{
    [Fact]
    public async Task A_drain_waits_for_running_jobs_and_for_the_singleton()
    {
        var mayEnd = new TaskCompletionSource();
        var started = 0;
        await using var cluster = await Clusters.StartAsync(gossip => gossip
            .AddSingleton("leader", (_, stop) => Clusters.Idle(stop))
            .AddQueue<int>("work", (_, _, stop) =>
            {
                Interlocked.Increment(ref started);
                return mayEnd.Task.WaitAsync(stop);
            }, queue => queue.Concurrency = 4));
        await cluster.AdvanceUntilAsync(() => cluster.HostsRunning("leader").Any());
        var retiring = Assert.Single(cluster.HostsRunning("leader"));
        var queues = retiring.Get<IGossipQueues>();
        for (var job = 0; job < 13; job++) await cluster.RunAsync(queues.EnqueueAsync("work", job));
        await cluster.AdvanceUntilAsync(() => started == 12);

        var drain = retiring.Get<IGossipHost>().DrainAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(90));

        Assert.False(drain.IsCompleted);
        mayEnd.SetResult();
        await cluster.RunAsync(drain);
        Assert.NotEqual(retiring, Assert.Single(cluster.HostsRunning("leader")));
        await cluster.AdvanceUntilAsync(() => started == 13);
    }

    [Fact]
    public async Task A_drain_moves_a_workload_and_fails_on_the_last_host_that_can_run_it()
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddWorkload("mailer", 1, Clusters.Idle));
        for (var drained = 0; drained < 2; drained++)
        {
            var retiring = await RunnerAsync();
            await cluster.RunAsync(retiring.Get<IGossipHost>().DrainAsync());
            Assert.DoesNotContain(retiring, cluster.HostsRunning("mailer"));
        }
        var last = await RunnerAsync();

        var failure = await Assert.ThrowsAsync<GossipRefusedException>(() => cluster.RunAsync(last.Get<IGossipHost>().DrainAsync()));

        Assert.Contains("no other node can take it", failure.Message, StringComparison.Ordinal);
        Assert.Equal(last, Assert.Single(cluster.HostsRunning("mailer")));

        async Task<TestHost> RunnerAsync()
        {
            await cluster.AdvanceUntilAsync(() => cluster.HostsRunning("mailer").Any());
            return Assert.Single(cluster.HostsRunning("mailer"));
        }
    }
}
