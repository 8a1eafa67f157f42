using System.Collections.Concurrent;
using Gossip.Adapters.Tests.Support;
using Gossip.Node;
using Gossip.Node.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Testing.Tests;

/// <summary>Calls to the node before its start, and during its shutdown.</summary>
public class StartupTests
{
    readonly ConcurrentQueue<string> events = [];

    [Fact]
    public async Task Calls_made_before_the_host_starts_wait_for_it()
    {
        List<Task> calls = [];
        await using var cluster = await TestCluster.StartAsync(1, _ =>
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddGossip(_ => { });
            var host = builder.Build();
            var gossip = host.Services.GetRequiredService<IGossip>();
            calls.AddRange(gossip.JoinedAsync(), gossip.LookAsync(), gossip.WatchAsync().FirstAsync().AsTask());
            Assert.DoesNotContain(calls, call => call.IsCompleted);
            Assert.True(gossip.JoinedAsync(new CancellationToken(canceled: true)).IsCanceled);
            return host;
        });

        Assert.All(calls, call => Assert.True(call.IsCompletedSuccessfully));
    }

    [Fact]
    public async Task An_earlier_hosted_service_can_use_the_cluster_while_it_starts_and_still_precedes_the_workloads()
    {
        await using var cluster = await TestCluster.StartAsync(3, (host, services) => services
            .AddHostedService(provider => new OnStart(async cancel =>
            {
                await provider.GetRequiredService<IGossip>().JoinedAsync(cancel);
                await using var held = await provider.GetRequiredService<IGossipLocks>().AcquireAsync("migration", cancel);
                await Task.Delay(TimeSpan.FromSeconds(10), provider.GetRequiredService<TimeProvider>(), cancel);
                events.Enqueue($"{host} migrated");
            }))
            .AddGossip(gossip => gossip.AddWorkload("mailer", 3, (_, stop) =>
            {
                events.Enqueue($"{host} works");
                return Clusters.Idle(stop);
            }).ExpectedHosts = 3));

        await cluster.AdvanceUntilAsync(() => cluster.HostsRunning("mailer").Count == 3);

        Assert.All(cluster.Hosts, host =>
            Assert.Equal($"{host} migrated", events.First(line => line.StartsWith(host.Name, StringComparison.Ordinal))));
    }

    [Fact]
    public async Task A_waiting_call_fails_when_the_host_is_disposed_without_a_start()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddGossip(gossip => gossip.Keyring = Keyring.Generate());
        var host = builder.Build();
        var joined = host.Services.GetRequiredService<IGossip>().JoinedAsync();

        host.Dispose();

        await Assert.ThrowsAsync<InvalidOperationException>(() => joined);
    }

    [Fact]
    public async Task A_call_that_keeps_waiting_for_the_host_logs_a_warning_and_still_completes()
    {
        var log = new LogCapture();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<ILoggerFactory>(log).AddGossip(Apps.UseLoopback);
        using var host = builder.Build();
        var look = host.Services.GetRequiredService<IGossip>().LookAsync();

        await log.AwaitAsync(line => line.Level == LogLevel.Warning && line.Text.Contains("before Run"));
        await host.StartAsync();

        Assert.Single((await look).Members);
    }

    [Fact]
    public async Task A_workload_can_use_the_cluster_while_its_host_stops()
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddWorkload("mailer", 1, async (context, stop) =>
        {
            await Clusters.Idle(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var state = await context.Services.GetRequiredService<IGossip>().LookAsync(CancellationToken.None);
            await using var held = await context.Services.GetRequiredService<IGossipLocks>().AcquireAsync("flush", CancellationToken.None);
            var queues = context.Services.GetRequiredService<IGossipQueues>();
            await queues.EnqueueAsync("flush", $"flushed among {state.Members.Length}", CancellationToken.None);
        }).AddQueue<string>("flush", (item, _, _) =>
        {
            events.Enqueue(item);
            return Task.CompletedTask;
        }));

        await cluster.HostsRunning("mailer")[0].StopAsync();
        await cluster.AdvanceUntilAsync(() => !events.IsEmpty);

        Assert.Equal(["flushed among 3"], events);
    }

    sealed class OnStart(Func<CancellationToken, Task> start) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => start(cancellationToken);
        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
