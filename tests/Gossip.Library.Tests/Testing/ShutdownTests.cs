using System.Collections.Concurrent;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Testing.Tests;

/// <summary>Hosts whose web server is still finishing requests, so that the node has not been stopped yet.</summary>
public class ShutdownTests
{
    readonly ConcurrentQueue<string> errors = [];

    [Fact]
    public async Task Hosts_that_are_killed_while_they_drain_have_handed_everything_over()
    {
        var done = 0;
        await using var cluster = await StartAsync(3, gossip => gossip
            .AddSingleton("leader", (_, stop) => Clusters.Idle(stop))
            .AddQueue<int>("work", (_, _, _) => Task.FromResult(Interlocked.Increment(ref done))));
        TestHost[] old = [.. cluster.Hosts];
        await cluster.RunAsync(old[0].Get<IGossipQueues>().EnqueueAsync("work", 1, new EnqueueOptions { Delay = TimeSpan.FromHours(1) }));
        for (var i = 0; i < 3; i++) await cluster.AddHostAsync();

        foreach (var host in old) host.Get<IHostApplicationLifetime>().StopApplication();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        Assert.DoesNotContain(Assert.Single(cluster.HostsRunning("leader")), old);
        foreach (var host in old) await host.KillAsync();

        Assert.NotNull(await cluster.RunAsync(cluster.Hosts[^1].Get<IGossipLocks>().TryAcquireAsync("order")));
        await cluster.AdvanceAsync(TimeSpan.FromHours(1));
        Assert.Equal(1, done);
    }

    [Theory, InlineData(1), InlineData(3)]
    public async Task A_request_in_flight_keeps_its_lock_takes_another_and_gets_a_result(int hosts)
    {
        await using var cluster = await StartAsync(hosts, gossip => gossip.AddQueue<int, int>("next", (n, _, _) => Task.FromResult(n + 1)));
        var host = cluster.Hosts[0];
        var held = await cluster.RunAsync(host.Get<IGossipLocks>().AcquireAsync("before"));

        host.Get<IHostApplicationLifetime>().StopApplication();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        Assert.False(held.Lost.IsCancellationRequested);
        Assert.NotNull(await cluster.RunAsync(host.Get<IGossipLocks>().TryAcquireAsync("after")));
        var job = await cluster.RunAsync(host.Get<IGossipQueues>().EnqueueAsync<int, int>("next", 41));
        Assert.Equal(42, await cluster.RunAsync(job.ResultAsync()));
    }

    [Fact]
    public async Task Hosts_that_all_stop_without_a_data_directory_log_how_many_items_are_lost()
    {
        await using var cluster = await StartAsync(2, gossip => gossip.TemporaryData = true);
        for (var item = 0; item < 7; item++) await cluster.RunAsync(cluster.Hosts[0].Get<IGossipQueues>().EnqueueAsync("work", item));

        foreach (var host in cluster.Hosts) host.Get<IHostApplicationLifetime>().StopApplication();
        await cluster.AdvanceUntilAsync(() => cluster.Hosts.All(host => host.State == TestHostState.Stopped));

        Assert.Equal(2, errors.Count(line => line.StartsWith("7 unfinished queue items are lost", StringComparison.Ordinal)));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_handover_outlasts_LeaveWithin_and_ends_with_success_or_an_error(bool successorResumes)
    {
        // The successor stands for a slow link, so it must not be declared dead.
        await using var cluster = await StartAsync(3, gossip => gossip.Timings = gossip.Timings with { SuspicionFactor = 1000 });
        TestHost[] old = [cluster.Hosts[0], cluster.Hosts[1]];
        var successor = cluster.Hosts[2];
        string[] queues = [.. Enumerable.Range(0, 12).Select(index => $"queue-{index}")];
        var options = new EnqueueOptions { Id = "only" };
        foreach (var queue in queues) await cluster.RunAsync(old[0].Get<IGossipQueues>().EnqueueAsync(queue, 1, options));
        await successor.PauseAsync();

        foreach (var host in old) host.Get<IHostApplicationLifetime>().StopApplication();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(45));
        Assert.All(old, host => Assert.Equal(TestHostState.Running, host.State));
        if (successorResumes) await successor.ResumeAsync();
        await cluster.AdvanceUntilAsync(() => old.All(host => host.State == TestHostState.Stopped), TimeSpan.FromMinutes(5));

        Assert.Equal(successorResumes ? 0 : 2, errors.Count);
        Assert.All(errors, line => Assert.Matches("^[1-9][0-9]? unfinished queue items were not handed over", line));
        foreach (var queue in successorResumes ? queues : [])
            Assert.True(await cluster.RunAsync(successor.Get<IGossipQueues>().CancelAsync(queue, "only")));
    }

    Task<TestCluster> StartAsync(int hosts, Action<GossipOptions> configure) => TestCluster.StartAsync(hosts, (_, services) => services
        .AddSingleton<ILoggerProvider>(new ErrorLog(errors)).AddGossip(configure).AddHostedService<OpenResponse>());

    sealed class OpenResponse(TimeProvider time) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;
        public Task StopAsync(CancellationToken cancellationToken) => Task.Delay(TimeSpan.FromSeconds(25), time, CancellationToken.None);
    }

    sealed class ErrorLog(ConcurrentQueue<string> lines) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;
        public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Error;
        public void Dispose() { }

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel)) lines.Enqueue(formatter(state, exception));
        }
    }
}
