using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Testing.Tests;

/// <summary>Health while a singleton, shard or workload cannot run, and after the cause is gone.</summary>
public sealed class WorkHealthTests
{
    [Theory]
    [InlineData(WorkKind.Singleton)]
    [InlineData(WorkKind.Shard)]
    [InlineData(WorkKind.Workload)]
    public async Task Work_that_always_throws_is_reported_until_it_runs(WorkKind kind)
    {
        var isBroken = true;
        await using var cluster = await StartAsync(3, (_, gossip) =>
            gossip.Add(kind, "importer", (_, stop) => isBroken ? throw new FormatException("secret") : Clusters.Idle(stop)));
        for (var i = 0; i < 3; i++)
        {
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(23));
            Assert.Matches("WorkFailing: .*importer.* keeps failing with FormatException", await ProblemsAsync(cluster));
        }

        isBroken = false;
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(3));
        Assert.Equal("", await ProblemsAsync(cluster));
    }

    [Fact]
    public async Task A_schedule_that_always_throws_is_reported_until_it_succeeds()
    {
        var isBroken = true;
        await using var cluster = await StartAsync(3, (_, gossip) =>
            gossip.Add(WorkKind.Schedule, "importer", (_, _) => isBroken ? throw new FormatException() : Task.CompletedTask));
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(3));
        Assert.Matches("ScheduleFailing: .*importer", await ProblemsAsync(cluster));

        isBroken = false;
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2));
        Assert.Equal("", await ProblemsAsync(cluster));
    }

    [Fact]
    public async Task One_failure_is_not_reported()
    {
        var runs = 0;
        await using var cluster = await StartAsync(1, (_, gossip) =>
            gossip.AddSingleton("importer", (_, stop) => ++runs == 1 ? throw new FormatException() : Clusters.Idle(stop)));

        await cluster.AdvanceUntilAsync(() => runs == 2, TimeSpan.FromSeconds(20));
        Assert.Equal("", await ProblemsAsync(cluster));
    }

    [Theory]
    [InlineData(WorkKind.Singleton, "NoMatchingHost")]
    [InlineData(WorkKind.Shard, "NoMatchingHost")]
    [InlineData(WorkKind.Workload, "WorkloadUnplaced")]
    public async Task Work_that_fits_no_host_is_reported_until_one_joins(WorkKind kind, string problem)
    {
        await using var cluster = await StartAsync(2, (host, gossip) =>
        {
            if (host.Index == 2) gossip.Labels["gpu"] = "yes";
            if (kind == WorkKind.Singleton) gossip.AddSingleton("render", (_, stop) => Clusters.Idle(stop), its => its.OnHostsWith("gpu"));
            else if (kind == WorkKind.Shard) gossip.AddShards("render", 1, (_, stop) => Clusters.Idle(stop), its => its.OnHostsWith("gpu"));
            else gossip.AddWorkload("render", 1, (_, stop) => Clusters.Idle(stop), its => its.OnHostsWith("gpu"));
        });
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(25));
        Assert.Matches($"{problem}: .*render.*{problem}: .*render", await ProblemsAsync(cluster));

        await cluster.AddHostAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        Assert.Equal("", await ProblemsAsync(cluster));
    }

    [Fact]
    public async Task A_singleton_without_voters_is_reported_until_there_are_some()
    {
        await using var cluster = await StartAsync(1, (_, gossip) =>
            gossip.AddSingleton("importer", (_, stop) => Clusters.Idle(stop)).ExpectedHosts = 2);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        Assert.Contains("LockUnavailable: singleton/importer cannot start: the cluster has no voters", await ProblemsAsync(cluster));

        await cluster.AddHostAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        Assert.Equal("", await ProblemsAsync(cluster));
    }

    static Task<TestCluster> StartAsync(int hosts, Action<TestHost, GossipOptions> configure) =>
        TestCluster.StartAsync(hosts, (host, services) =>
        {
            services.AddGossip(gossip => configure(host, gossip));
            services.AddHealthChecks().AddGossip();
        });

    static async Task<string> ProblemsAsync(TestCluster cluster)
    {
        var reports = await cluster.RunAsync(Task.WhenAll(cluster.Hosts.Select(host => host.Get<HealthCheckService>().CheckHealthAsync())));
        return string.Concat(reports.Where(one => one.Status != HealthStatus.Healthy).Select(one => one.Entries["gossip"].Description));
    }
}
