using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests.Jobs;

public sealed class JobHeaderTests
{
    sealed class Tenant
    {
        readonly AsyncLocal<string?> name = new();

        public string? Name { get => name.Value; set => name.Value = value; }
    }

    readonly ConcurrentQueue<string> runs = [];

    static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_tenant_of_a_caller_travels_through_every_way_to_enqueue()
    {
        await using var cluster = await StartAsync();
        var queues = cluster.Hosts[0].Get<IGossipQueues>();
        var jobs = cluster.Hosts[0].Get<IGossipJobs>();
        await cluster.RunAsync(queues.EnqueueAsync("work", "untagged", Cancel));
        cluster.Hosts[0].Services.GetRequiredService<Tenant>().Name = "acme";

        var batch = await cluster.RunAsync(queues.EnqueueManyAsync("work", ["batch", "parent"], null, Cancel));
        await cluster.RunAsync(queues.EnqueueAsync("work", "after", new() { After = batch }, Cancel));
        await cluster.RunAsync(queues.EnqueueAsync("work", "explicit", new() { Headers = Of("other") }, Cancel));
        var schedule = await cluster.RunAsync(jobs.ScheduleAsync("report", "* * * * *", "work", "tick", Cancel));
        await cluster.RunAsync(cluster.Hosts[1].Get<IGossipJobs>().TriggerScheduleAsync("report", Cancel));
        await cluster.AdvanceToAsync(schedule.NextRun!.Value.AddSeconds(2));

        Assert.Equal(Of("acme"), schedule.Headers);
        Assert.Equal("\"tick\"", schedule.ItemJson);
        Assert.Equal(
            ["after acme", "batch acme", "child acme", "explicit other", "parent acme", "tick acme", "tick acme", "untagged "],
            runs.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_dead_letter_and_a_schedule_keep_their_headers_through_a_backup()
    {
        const string Name = "größe\n\"😀\"\0";
        using var file = new MemoryStream();
        await using (var old = await StartAsync())
        {
            var host = old.Hosts[0];
            await old.RunAsync(host.Get<IGossipQueues>().EnqueueAsync("work", "bad", new() { Id = "7", Headers = Of(Name) }, Cancel));
            await old.RunAsync(host.Get<IGossipJobs>().ScheduleAsync("s", "@daily", "work", "tick", new() { Headers = Of("b") }, Cancel));
            await old.AdvanceAsync(TimeSpan.FromSeconds(1));
            await old.RunAsync(host.Get<IGossipBackup>().WriteAsync(file, Cancel));
        }
        await using var cluster = await StartAsync();
        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipBackup>().RestoreAsync(new MemoryStream(file.ToArray()), Cancel));
        var queues = cluster.Hosts[1].Get<IGossipQueues>();
        var jobs = cluster.Hosts[1].Get<IGossipJobs>();

        var letter = await cluster.RunAsync(queues.GetDeadLettersAsync("work", Cancel).SingleAsync(Cancel).AsTask());
        var found = await cluster.RunAsync(jobs.FindAsync("work", "7", Cancel));
        Assert.Equal(("\"bad\"", Name), (letter.Json, letter.Headers["tenant"]));
        Assert.Equal(("\"bad\"", Name), (found!.ItemJson, found.Headers["tenant"]));
        await cluster.RunAsync(jobs.RetryAsync("work", "7", Cancel));
        await cluster.RunAsync(jobs.TriggerScheduleAsync("s", Cancel));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Equal([$"bad {Name}", $"bad {Name}", "tick b"], runs.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Invalid_or_large_headers_are_rejected_before_a_batch_stores_anything()
    {
        await using var cluster = await StartAsync();
        var queues = cluster.Hosts[0].Get<IGossipQueues>();
        var longest = new string('ü', (8192 - "tenant".Length) / 2);

        var error = await Assert.ThrowsAsync<QueueException>(() => EnqueueAsync("x", "ok", longest + "!"));
        Assert.Equal(QueueError.TooLarge, error.Error);
        Assert.Contains("8193 bytes", error.Message, StringComparison.Ordinal);
        error = await Assert.ThrowsAsync<QueueException>(() => EnqueueAsync(new string('x', 260_000), "ok", longest));
        Assert.Contains("with its headers", error.Message, StringComparison.Ordinal);
        await Assert.ThrowsAnyAsync<ArgumentException>(() => EnqueueAsync("x", "ok", null!));
        await Assert.ThrowsAnyAsync<ArgumentException>(() => EnqueueAsync("x", "ok", "\ud800"));
        await EnqueueAsync("x", longest);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Equal([$"x {longest}"], runs);

        async Task EnqueueAsync(string item, params string[] tenants)
        {
            var next = 0;
            var items = tenants.Select(_ => item);
            await cluster.RunAsync(queues.EnqueueManyAsync("work", items, _ => new() { Headers = Of(tenants[next++]) }, Cancel));
        }
    }

    static Dictionary<string, string> Of(string tenant) => new() { ["tenant"] = tenant };

    Task<TestCluster> StartAsync() => TestCluster.StartAsync(3, (_, services) => services.AddSingleton<Tenant>().AddGossip(gossip => gossip
        .OnEnqueue(job =>
        {
            if (job.Services.GetRequiredService<Tenant>().Name is { } name) job.Headers.TryAdd("tenant", name);
        })
        .UseMiddleware((work, run, _) =>
        {
            work.Services.GetRequiredService<Tenant>().Name = work.Headers.GetValueOrDefault("tenant");
            return run();
        })
        .AddQueue<string>("work", async (item, context, stop) =>
        {
            runs.Enqueue($"{item} {context.Headers.GetValueOrDefault("tenant")}");
            if (item == "bad") throw new PermanentFailureException("no");
            if (item == "parent") await context.Services.GetRequiredService<IGossipQueues>().EnqueueAsync("work", "child", stop);
        })));
}
