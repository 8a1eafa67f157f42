using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Testing.Tests.Jobs;

/// <summary>Jobs and schedules while their app starts or stops.</summary>
public sealed class JobLifetimeTests
{
    readonly ConcurrentQueue<string> events = [];

    [Theory, InlineData(30, 24, 1), InlineData(30, 26, 2), InlineData(120, 110, 1)]
    public async Task A_running_job_gets_the_shutdown_time_and_keeps_its_lock(int timeout, int takes, int runs)
    {
        await using var cluster = await TestCluster.StartAsync(3, (_, services) => services
            .Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(timeout))
            .AddGossip(gossip => gossip.AddQueue<int>("work", async (seconds, context, stop) =>
            {
                await using var held = await context.Services.GetRequiredService<IGossipLocks>().AcquireAsync("order", stop);
                events.Enqueue(context.Node);
                await DelayAsync(context.Services, seconds, stop);
                held.Lost.ThrowIfCancellationRequested();
            })));
        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipQueues>().EnqueueAsync("work", takes));
        await cluster.AdvanceUntilAsync(() => !events.IsEmpty);

        await cluster[events.Single()].StopAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(runs, events.Count);
    }

    [Fact]
    public async Task A_job_on_the_only_host_gets_the_result_of_another_during_the_shutdown()
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddQueue<string>("work", async (item, context, stop) =>
        {
            await DelayAsync(context.Services, 5, stop);
            var queues = context.Services.GetRequiredService<IGossipQueues>();
            if (item == "parent") await (await queues.EnqueueAsync("work", "child", stop)).WaitAsync(stop);
            events.Enqueue(item);
        }), hosts: 1);
        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipQueues>().EnqueueAsync("work", "parent"));

        await cluster.Hosts[0].StopAsync();

        Assert.Equal(["child", "parent"], events);
    }

    [Theory, InlineData(40), InlineData(1000)]
    public async Task A_key_does_not_move_while_its_handler_outlives_the_node(int takes)
    {
        await using var cluster = await TestCluster.StartAsync(3, (_, services) => services
            .AddHostedService(provider => new Service(() => Task.CompletedTask, () => DelayAsync(provider, 20, CancellationToken.None)))
            .AddGossip(gossip => gossip.AddQueue<int>("work", (seconds, context, _) =>
            {
                events.Enqueue(context.Node);
                return DelayAsync(context.Services, seconds, CancellationToken.None);
            })), new TestClusterOptions { SkipIdleTime = false });
        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipQueues>().EnqueueManyAsync("work", [takes, 1], _ => new() { Key = "key" }));
        await cluster.AdvanceUntilAsync(() => !events.IsEmpty);
        var host = cluster[events.Single()];
        var endsAt = cluster.Now.AddSeconds(takes - 0.1);

        host.Get<IHostApplicationLifetime>().StopApplication();
        await cluster.AdvanceUntilAsync(() => events.Count == 2, TimeSpan.FromSeconds(70));

        Assert.True(cluster.Now >= endsAt || host.State == TestHostState.Stopped);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task An_app_sets_its_schedules_at_its_start_while_its_peers_are_down_or_hang(bool areDown)
    {
        var cron = "0 3 * * *";
        await using var cluster = await TestCluster.StartAsync(3, (_, services) => services
            .AddGossip(gossip =>
            {
                gossip.DataFolder = "data";
                gossip.Timings = gossip.Timings with { SuspicionFactor = 1000 }; // A host that hangs is not declared dead.
            })
            .AddHostedService(provider => new Service(async () =>
            {
                var time = provider.GetRequiredService<TimeProvider>();
                var began = time.GetUtcNow();
                foreach (var name in "abc") await provider.GetRequiredService<IGossipJobs>().ScheduleAsync($"{name}", cron, "work", 1);
                Assert.InRange((time.GetUtcNow() - began).TotalSeconds, 0, 11);
            }, () => Task.CompletedTask)));
        var host = cluster.Hosts[0];
        foreach (var other in cluster.Hosts.Skip(areDown ? 1 : 2)) await (areDown ? other.KillAsync() : other.PauseAsync());
        await host.KillAsync();

        cron = "0 4 * * *";
        await host.RestartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(45));
        if (!areDown) await cluster.Hosts[2].ResumeAsync();

        Assert.Equal(cron, (await cluster.RunAsync(host.Get<IGossipJobs>().FindScheduleAsync("c")))?.Cron);
    }

    static Task DelayAsync(IServiceProvider services, int seconds, CancellationToken stop) =>
        Task.Delay(TimeSpan.FromSeconds(seconds), services.GetRequiredService<TimeProvider>(), stop);

    sealed class Service(Func<Task> start, Func<Task> stop) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => start();

        public Task StopAsync(CancellationToken cancellationToken) => stop();
    }
}
