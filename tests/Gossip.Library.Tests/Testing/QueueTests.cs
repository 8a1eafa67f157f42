using System.Collections.Concurrent;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests;

public sealed class QueueTests
{
    readonly ConcurrentQueue<(int Item, string Node, int Attempt, DateTimeOffset At)> starts = [];

    static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Results_arrive_although_a_host_dies_while_the_items_run(int victim)
    {
        await using var cluster = await Clusters.StartAsync(Square(TimeSpan.FromSeconds(5)));
        var jobs = await EnqueueAsync(cluster, cluster.Hosts[2], 30);

        await cluster.Hosts[victim].KillAsync();

        var results = await cluster.RunAsync(Task.WhenAll(jobs.Select(job => job.ResultAsync(Cancel))));
        Assert.Equal(Enumerable.Range(0, 30).Select(item => item * item), results);
        Assert.All(starts, start => Assert.Equal(1, start.Attempt));
    }

    [Fact]
    public async Task Waiting_items_and_ids_outlive_every_host_of_a_rolling_deploy()
    {
        await using var cluster = await Clusters.StartAsync(Square(TimeSpan.Zero));
        var options = new EnqueueOptions { Id = "report", Delay = TimeSpan.FromHours(6) };
        var enqueuedAt = cluster.Now;
        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipQueues>().EnqueueAsync("square", 7, options, Cancel));

        foreach (var old in cluster.Hosts.ToArray())
        {
            await old.StopAsync();
            await cluster.AddHostAsync();
        }

        var job = await cluster.RunAsync(cluster.Hosts[^1].Get<IGossipQueues>().EnqueueAsync<int, int>("square", 8, options, Cancel));
        Assert.True(job.IsDuplicate);
        Assert.Equal(49, await cluster.RunAsync(job.ResultAsync(Cancel), TimeSpan.FromHours(7)));
        Assert.InRange(Assert.Single(starts).At - enqueuedAt, options.Delay, options.Delay + TimeSpan.FromSeconds(2));
    }

    [Fact]
    public async Task A_shutdown_lets_short_items_finish_and_moves_long_ones_without_using_an_attempt()
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddQueue<int, int>("square", async (item, context, stop) =>
        {
            await WorkAsync(item, context, TimeSpan.FromSeconds(item < 6 ? 20 : 30), stop);
            return item;
        }, queue => queue.MaxAttempts = 1));
        var jobs = await EnqueueAsync(cluster, cluster.Hosts[2], 12);

        await cluster.Hosts[0].StopAsync();
        await cluster.RunAsync(Task.WhenAll(jobs.Select(job => job.ResultAsync(Cancel))));

        var interrupted = starts.Where(start => start.Node == cluster.Hosts[0].Name).Select(start => start.Item).ToArray();
        Assert.Contains(interrupted, item => item < 6);
        Assert.Contains(interrupted, item => item >= 6);
        Assert.All(interrupted, item => Assert.Equal(item < 6 ? 1 : 2, starts.Count(start => start.Item == item)));
    }

    [Fact]
    public async Task An_id_and_its_result_are_forgotten_after_the_retention()
    {
        await using var cluster = await Clusters.StartAsync(Square(TimeSpan.Zero));
        var (queues, options) = (cluster.Hosts[0].Get<IGossipQueues>(), new EnqueueOptions { Id = "report" });
        var first = await cluster.RunAsync(queues.EnqueueAsync<int, int>("square", 2, options, Cancel));

        await cluster.AdvanceAsync(TimeSpan.FromMinutes(59));
        Assert.Equal(4, await cluster.RunAsync(first.ResultAsync(Cancel)));
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2));
        var second = await cluster.RunAsync(queues.EnqueueAsync<int, int>("square", 3, options, Cancel));

        Assert.Equal(9, await cluster.RunAsync(second.ResultAsync(Cancel)));
        var error = await Assert.ThrowsAsync<QueueException>(() => cluster.RunAsync(first.ResultAsync(Cancel)));
        Assert.Equal(QueueError.Expired, error.Error);
    }

    Action<GossipOptions> Square(TimeSpan takes) => gossip => gossip.AddQueue<int, int>("square", async (item, context, stop) =>
    {
        await WorkAsync(item, context, takes, stop);
        return item * item;
    });

    Task WorkAsync(int item, QueueContext context, TimeSpan takes, CancellationToken stop)
    {
        var time = context.Services.GetRequiredService<TimeProvider>();
        starts.Enqueue((item, context.Node, context.Attempt, time.GetUtcNow()));
        return Task.Delay(takes, time, stop);
    }

    static Task<IGossipJob<int>[]> EnqueueAsync(TestCluster cluster, TestHost on, int count) => cluster.RunAsync(
        Task.WhenAll(Enumerable.Range(0, count).Select(item => on.Get<IGossipQueues>().EnqueueAsync<int, int>("square", item, Cancel))));
}
