using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests;

/// <summary>Every call that stores a payload rejects one that its reader could not create. Only the first host has handlers.</summary>
public sealed class ReadBackTests
{
    static readonly Tagged Unreadable = new(["new"]);

    [Fact]
    public async Task An_item_is_rejected_unless_its_handler_reads_another_type()
    {
        await using var cluster = await StartAsync(gossip => gossip
            .AddQueue<Tagged>("same", (_, _, _) => Task.CompletedTask)
            .AddQueue<Listed, string>("other", (item, _, _) => Task.FromResult(item.Tags[0])));

        foreach (var host in cluster.Hosts)
        {
            var queues = host.Services.GetRequiredService<IGossipQueues>();
            await RejectsAsync(cluster, queues.EnqueueAsync("same", Unreadable));
            await RejectsAsync(cluster, queues.EnqueueManyAsync("same", [new Tagged(null), Unreadable]));
            await RejectsAsync(cluster, host.Services.GetRequiredService<IGossipJobs>().ScheduleAsync("a", "@daily", "same", Unreadable));
            await ArrivesAsync(Unreadable);
            await ArrivesAsync(new { Unreadable.Tags });

            async Task ArrivesAsync<T>(T item)
            {
                var job = await cluster.RunAsync(queues.EnqueueAsync<T, string>("other", item));
                Assert.Equal("new", await cluster.RunAsync(job.ResultAsync()));
            }
        }
    }

    [Fact]
    public async Task A_typed_queue_checks_items_without_any_handler_and_checks_results()
    {
        QueueName<int, Tagged[]> tagging = new("tagging");
        await using var cluster = await StartAsync(gossip => gossip.AddQueue(tagging, (_, _, _) => Task.FromResult(new[] { Unreadable })));
        var queues = cluster.Hosts[1].Services.GetRequiredService<IGossipQueues>();

        await RejectsAsync(cluster, queues.EnqueueAsync(new QueueName<List<Tagged>>("unhandled"), [Unreadable]));
        var job = await cluster.RunAsync(queues.EnqueueAsync(tagging, 1));
        Assert.Contains("read back", (await Assert.ThrowsAsync<QueueException>(() => cluster.RunAsync(job.WaitAsync()))).Message);
    }

    [Fact]
    public async Task Broadcasts_are_checked_too_and_state_may_be_read_as_another_type()
    {
        IDurableState? state = null;
        await using var cluster = await StartAsync(gossip => gossip.AddSingleton("keeper", (context, stop) =>
        {
            state = context.State;
            return Task.Delay(Timeout.Infinite, stop);
        }));
        var broadcast = cluster.Hosts[0].Services.GetRequiredService<IGossipBroadcast>();
        using var same = broadcast.Subscribe<Tagged>("same");
        using var other = broadcast.Subscribe<Listed>("other");

        await RejectsAsync(cluster, broadcast.PublishAsync("same", Unreadable));

        await cluster.RunAsync(state!.SetAsync("key", Unreadable));
        Assert.Equal(["new"], (await cluster.RunAsync(state.GetAsync<Listed>("key")))!.Tags);
        await cluster.RunAsync(broadcast.PublishAsync("other", Unreadable));
        Assert.Equal(["new"], (await cluster.RunAsync(other.ReadAllAsync().FirstAsync().AsTask())).Tags);
    }

    static Task<TestCluster> StartAsync(Action<GossipOptions> first) =>
        TestCluster.StartAsync(hosts: 2, (host, services) => services.AddGossip(host.Index == 0 ? first : _ => { }));

    static async Task RejectsAsync(TestCluster cluster, Task call) =>
        Assert.Contains("could not be read back", (await Assert.ThrowsAsync<NotSupportedException>(() => cluster.RunAsync(call))).Message);

    sealed record Tagged(ConcurrentBag<string>? Tags);

    sealed record Listed(string[] Tags);
}
