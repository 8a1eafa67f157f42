using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests.Jobs;

public sealed class NoArgumentJobTests
{
    static readonly QueueName Purge = new("purge"), Count = new("count"), Sweep = new("sweep");

    readonly ConcurrentQueue<string> runs = [];

    static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task It_is_enqueued_delayed_continued_scheduled_and_run_again_from_a_host_without_handlers()
    {
        await using var cluster = await StartAsync();
        var queues = cluster.Hosts[0].Get<IGossipQueues>();
        var jobs = cluster.Hosts[0].Get<IGossipJobs>();

        var first = await cluster.RunAsync(queues.EnqueueAsync(Purge, new() { Delay = TimeSpan.FromSeconds(5) }, Cancel));
        await cluster.RunAsync(queues.EnqueueAsync(Sweep, new() { After = [first] }, Cancel));
        var count = await cluster.RunAsync(queues.EnqueueAsync<int>(Count, Cancel));
        Assert.Equal(7, await cluster.RunAsync(count.ResultAsync(Cancel)));
        Assert.Empty(runs);
        await cluster.AdvanceUntilAsync(() => runs.Count == 2);
        Assert.True(await cluster.RunAsync(jobs.RunAgainAsync(Purge, first.Id, Cancel)));
        await cluster.AdvanceUntilAsync(() => runs.Count == 3);
        await cluster.RunAsync(jobs.ScheduleAsync("often", "* * * * *", Sweep, Cancel));
        await cluster.AdvanceUntilAsync(() => runs.Count == 4);

        Assert.Equal(["purge", "sweep", "purge", "sweep"], runs);
    }

    [Fact]
    public async Task An_argument_is_not_dropped_silently()
    {
        await using var cluster = await StartAsync();
        var job = await cluster.RunAsync(cluster.Hosts[0].Get<IGossipQueues>().EnqueueAsync("purge", 7, Cancel));

        var error = await Assert.ThrowsAsync<QueueException>(() => cluster.RunAsync(job.WaitAsync(Cancel)));

        Assert.Contains("takes none", error.Message, StringComparison.Ordinal);
        Assert.Empty(runs);
    }

    Task<TestCluster> StartAsync() => TestCluster.StartAsync(3, (host, services) => services.AddSingleton(runs).AddGossip(gossip =>
    {
        if (host.Index == 0) return;
        gossip.AddQueue<Sweeper>(Sweep).AddQueue(Count, (_, _) => Task.FromResult(7));
        gossip.AddQueue(Purge, new Sweeper(runs).HandleAsync, queue => queue.KeepPayloads = true);
    }));

    sealed class Sweeper(ConcurrentQueue<string> runs) : IQueueHandler
    {
        public Task HandleAsync(QueueContext context, CancellationToken stop)
        {
            runs.Enqueue(context.Queue);
            return Task.CompletedTask;
        }
    }
}
