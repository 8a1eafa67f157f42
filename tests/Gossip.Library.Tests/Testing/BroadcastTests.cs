using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests;

// It counts what every host in the process drops, so it runs alone.
[Collection(nameof(LockTelemetryTests))]
public class BroadcastTests
{
    sealed record Change(int Sender, int Number);

    [Fact]
    public async Task Every_subscriber_gets_the_messages_of_its_topic_in_each_senders_order()
    {
        await using var cluster = await Clusters.StartAsync(_ => { });
        var received = cluster.Hosts.Append(cluster.Hosts[0]).Select(host => Read(Subscribe<Change>(host))).ToArray();
        var other = Read(cluster.Hosts[1].Get<IGossipBroadcast>().Subscribe<Change>("Prices"));
        var disposed = Subscribe<Change>(cluster.Hosts[1]);
        disposed.Dispose();

        await cluster.RunAsync(Task.WhenAll(
            from number in Enumerable.Range(0, 100) from host in cluster.Hosts select PublishAsync(host, new Change(host.Index, number))));
        await cluster.AdvanceUntilAsync(() => received.All(changes => changes.Count == 300));

        Assert.All(received.SelectMany(changes => changes.GroupBy(change => change.Sender, change => change.Number)),
            numbers => Assert.Equal(Enumerable.Range(0, 100), numbers));
        Assert.Empty(other);
        Assert.Empty(await disposed.ReadAllAsync().ToListAsync());
    }

    [Fact]
    public async Task A_message_lost_in_a_partition_is_counted_and_not_repeated()
    {
        await using var cluster = await Clusters.StartAsync(_ => { });
        var subscription = Subscribe<int>(cluster.Hosts[2]);
        var received = Read(subscription);
        await cluster.RunAsync(PublishAsync(cluster.Hosts[0], 1));

        await cluster.PartitionAsync(cluster.Hosts[2]);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await cluster.RunAsync(PublishAsync(cluster.Hosts[0], 2));
        await cluster.HealAsync();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await cluster.RunAsync(PublishAsync(cluster.Hosts[0], 3));

        Assert.Equal([1, 3], received);
        Assert.Equal(1, subscription.Missed);
    }

    [Fact]
    public async Task A_host_is_heard_from_its_first_moment_and_after_a_restart()
    {
        await using var cluster = await TestCluster.StartAsync(
            2, (_, services) => services.AddHostedService<Greeter>().AddGossip(_ => { }));
        var received = Read(Subscribe<string>(cluster.Hosts[0]));

        var added = await cluster.AddHostAsync();
        await cluster.AdvanceUntilAsync(() => received.Count == 1);
        await added.KillAsync();
        await added.RestartAsync();
        await cluster.AdvanceUntilAsync(() => received.Count == 2);

        Assert.Equal(["hello", "hello"], received);
    }

    [Fact]
    public async Task A_full_buffer_or_an_unreadable_message_costs_only_that_subscription()
    {
        var reasons = new ConcurrentQueue<object?>();
        using var meters = new MeterListener();
        meters.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Name == "gossip.broadcast.dropped") listener.EnableMeasurementEvents(instrument);
        };
        meters.SetMeasurementEventCallback<long>((_, _, tags, _) => reasons.Enqueue(tags[0].Value));
        meters.Start();
        await using var cluster = await Clusters.StartAsync(_ => { }, hosts: 2);
        var unread = Subscribe<string>(cluster.Hosts[1]);
        var texts = Read(Subscribe<string>(cluster.Hosts[1]));
        var mistyped = Subscribe<int>(cluster.Hosts[1]);
        var numbers = Read(mistyped);

        var largest = new string('x', (1 << 20) - 2);
        for (var i = 0; i < 17; i++) await cluster.RunAsync(PublishAsync(cluster.Hosts[0], largest));
        await cluster.RunAsync(PublishAsync(cluster.Hosts[0], 7));

        Assert.Equal(17, texts.Count);
        Assert.Equal([7], numbers);
        Assert.Equal(17, mistyped.Missed);
        Assert.Equal(2, unread.Missed);
        Assert.Equal(2, reasons.Count(reason => reason is "full"));
        Assert.Contains("unreadable", reasons);
    }

    [Fact]
    public async Task Bad_input_is_rejected_at_the_call()
    {
        await using var cluster = await Clusters.StartAsync(_ => { }, hosts: 1);
        var broadcast = cluster.Hosts[0].Get<IGossipBroadcast>();

        var error = await Assert.ThrowsAsync<ArgumentException>(() => broadcast.PublishAsync("prices", new string('x', 1 << 20)));

        Assert.Contains("1 MiB", error.Message);
        foreach (var topic in new[] { "", new string('é', 513), "\ud800" })
        {
            Assert.ThrowsAny<ArgumentException>(() => broadcast.Subscribe<int>(topic));
            await Assert.ThrowsAnyAsync<ArgumentException>(() => broadcast.PublishAsync(topic, 1));
        }
    }

    static IGossipSubscription<T> Subscribe<T>(TestHost host) => host.Get<IGossipBroadcast>().Subscribe<T>("prices");

    static Task PublishAsync<T>(TestHost host, T message) => host.Get<IGossipBroadcast>().PublishAsync("prices", message);

    static ConcurrentQueue<T> Read<T>(IGossipSubscription<T> subscription)
    {
        var received = new ConcurrentQueue<T>();
        _ = Task.Run(async () =>
        {
            await foreach (var message in subscription.ReadAllAsync()) received.Enqueue(message);
        });
        return received;
    }

    sealed class Greeter(IGossipBroadcast broadcast) : Microsoft.Extensions.Hosting.BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stop) => broadcast.PublishAsync("prices", "hello", stop);
    }
}
