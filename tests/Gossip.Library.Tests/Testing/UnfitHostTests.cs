using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Testing.Tests;

/// <summary>Hosts that are still starting, or on which work throws.</summary>
public sealed class UnfitHostTests
{
    readonly ConcurrentQueue<string> runs = [];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Shards_leave_a_faulty_host_and_return_later(bool exclusive)
    {
        string? faulty = null;
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddShards(
            "tenants", 6, (shard, stop) => shard.Node == faulty ? Fail(shard.Node) : Clusters.Idle(stop),
            shards => shards.Exclusive = exclusive));
        var host = cluster.Hosts[0];
        await host.StopAsync();
        faulty = host.Name;
        await host.RestartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(6, cluster.Hosts.Skip(1).Sum(other => other.Running.Count));
        Assert.Equal(2 * 3, runs.Count);

        faulty = null;
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(12));
        await cluster.AdvanceUntilAsync(() => cluster.Hosts.All(one => one.Running.Count == 2));
    }

    [Theory]
    [InlineData(WorkKind.Shard)]
    [InlineData(WorkKind.Schedule)]
    public async Task Work_that_fails_everywhere_is_tried_on_each_host_and_then_stays(WorkKind kind)
    {
        await using var cluster = await Clusters.StartAsync(gossip =>
        {
            if (kind == WorkKind.Shard) gossip.AddShards("tenants", 1, (shard, _) => Fail(shard.Node));
            else gossip.AddSchedule("report", "* * * * *", (tick, _) => Fail(tick.Node));
        });
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(9));
        Assert.Equal(3, runs.Distinct().Count());

        runs.Clear();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(12));
        Assert.Single(runs.Distinct());
    }

    [Fact]
    public async Task A_starting_host_gets_work_only_if_no_other_serves()
    {
        await using var cluster = await TestCluster.StartAsync(1, (host, services) =>
        {
            services.AddGossip(gossip =>
            {
                gossip.Labels["index"] = $"{host.Index}";
                gossip.AddShards("tenants", 2, (shard, stop) => Serve(shard.Node, shard.Services, stop));
                gossip.AddSingleton("leader", (run, stop) => Serve(run.Node, run.Services, stop), one => one.PreferHostsWith("index", "1"));
            });
            services.AddHostedService<WarmUp>();
        });

        var added = await cluster.AddHostAsync();
        await cluster.AdvanceUntilAsync(() => added.Running is ["leader", "tenants"]);

        Assert.Equal(Enumerable.Repeat(cluster.Hosts[0].Name, 3), runs);

        Task Serve(string node, IServiceProvider services, CancellationToken stop)
        {
            if (!services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested) runs.Enqueue(node);
            return Clusters.Idle(stop);
        }
    }

    Task Fail(string node)
    {
        runs.Enqueue(node);
        throw new IOException("no table");
    }

    sealed class WarmUp(TimeProvider time) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.Delay(TimeSpan.FromSeconds(40), time, cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
