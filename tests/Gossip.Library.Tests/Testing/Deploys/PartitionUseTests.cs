using System.Collections.Concurrent;
using Gossip.Core.Instances;
using Gossip.Core.Ports;
using Gossip.Core.Tables.Instances;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests.Deploys;

/// <summary>Keys that share a partition, and hosts that do not run them, must not change what happens to a key.</summary>
[SystemTest]
public sealed class PartitionUseTests
{
    const int Keys = 30;

    readonly ConcurrentDictionary<string, (IDurableState State, CancellationToken Stop)> runs = [];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task State_stays_on_the_hosts_that_may_run_its_instances(bool othersHaveTheCode)
    {
        await using var cluster = await TestCluster.StartAsync(7, (host, services) => services.AddGossip(gossip =>
        {
            var isWorker = host.Index < 3;
            if (isWorker) gossip.Labels["region"] = "eu";
            if (isWorker || othersHaveTheCode) Declare(gossip, options => options.OnHostsWith("region", "eu"));
        }));
        await StartAllAsync(cluster);
        await WriteAllAsync(cluster, 1);

        foreach (var host in cluster.Hosts.Skip(3)) await host.KillAsync();
        foreach (var host in cluster.Hosts.Skip(3)) await host.RestartAsync(loseDisk: true);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(90));

        Assert.Equal(Enumerable.Repeat(1, Keys), await ReadAllAsync(cluster));
    }

    [Fact]
    public async Task A_backup_has_the_states_that_were_first_written_a_moment_ago()
    {
        await using var cluster = await TestCluster.StartAsync(5, (_, services) => services.AddGossip(gossip => Declare(gossip)));
        await StartAllAsync(cluster);

        var summary = await cluster.RunAsync(WriteAndBackUpAsync());

        Assert.Equal(Keys, summary.States);

        async Task<BackupSummary> WriteAndBackUpAsync()
        {
            await Task.WhenAll(runs.Values.Select(run => run.State.SetAsync("value", 1)));
            return await cluster.Hosts[0].Get<IGossipBackup>().WriteAsync(Stream.Null);
        }
    }

    [Fact]
    public async Task A_restore_repairs_all_lost_partitions_and_restarts_their_runs()
    {
        await using var cluster = await TestCluster.StartAsync(5, (_, services) => services.AddGossip(gossip => Declare(gossip)));
        await StartAllAsync(cluster);
        var backups = cluster.Hosts[0].Get<IGossipBackup>();
        var saved = runs.Keys.Take(Keys / 2).ToArray();
        await cluster.RunAsync(Task.WhenAll(saved.Select(key => runs[key].State.SetAsync("value", 1))));
        using var file = new MemoryStream();
        await cluster.RunAsync(backups.WriteAsync(file));
        await WriteAllAsync(cluster, 2);
        var writers = saved.Select(key => runs[key].Stop).ToArray();

        // One of the older hosts, and one of the newer.
        await cluster.Hosts[1].KillAsync();
        await cluster.Hosts[4].KillAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));
        Assert.Contains("StateLost", await ProblemsAsync(cluster));
        var check = new GossipHealthCheck(cluster.Hosts[0].Get<GossipNode>());
        var health = await cluster.RunAsync(check.CheckHealthAsync(new() { Registration = new("gossip", check, null, null) }));
        Assert.Equal(2, health.Description!.Split("StateLost: ").Length);
        var survivors = saved.Select(key => runs[key].Stop).Intersect(writers).ToArray();
        file.Position = 0;
        await cluster.RunAsync(backups.RestoreAsync(file));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.NotEmpty(survivors);
        Assert.All(survivors, stop => Assert.True(stop.IsCancellationRequested));
        Assert.DoesNotContain("StateLost", await ProblemsAsync(cluster));
        foreach (var key in saved) Assert.Equal(1, await cluster.RunAsync(runs[key].State.GetAsync<int>("value")));
        await cluster.RunAsync(backups.WriteAsync(Stream.Null));
    }

    [Fact]
    public async Task The_keys_of_instances_without_state_are_resolved_without_the_partitions()
    {
        await using var cluster = await TestCluster.StartAsync(5, (_, services) => services.AddGossip(gossip =>
        {
            Declare(gossip);
            gossip.AddInstances<int>("room", (_, _, stop) => Task.Delay(Timeout.Infinite, stop));
        }));
        await StartAllAsync(cluster);
        await WriteAllAsync(cluster, 1);
        await cluster.PartitionAsync(cluster.Hosts[0]);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        var request = new LocateInstance("room", $"{Guid.NewGuid()}", KeyFormat.Guid);
        var location = await cluster.RunAsync(cluster.Hosts[0].Get<GossipNode>().AskAsync(request, default));

        Assert.IsType<InstanceLocation>(location);
    }

    void Declare(GossipOptions gossip, Action<InstanceOptions>? configure = null) => gossip.AddInstances<int>("account", (_, run, stop) =>
    {
        runs[run.Key] = (run.State, stop);
        return Task.Delay(Timeout.Infinite, stop);
    }, options =>
    {
        options.Exclusive = true;
        configure?.Invoke(options);
    });

    async Task StartAllAsync(TestCluster cluster)
    {
        var instances = cluster.Hosts[0].Get<IGossipInstances>();
        await cluster.RunAsync(Task.WhenAll(Enumerable.Range(0, Keys).Select(key => instances.StartAsync("account", $"{key}", 0))));
        await cluster.AdvanceUntilAsync(() => runs.Count == Keys);
    }

    async Task WriteAllAsync(TestCluster cluster, int value)
    {
        await cluster.RunAsync(Task.WhenAll(runs.Values.Select(run => run.State.SetAsync("value", value))));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
    }

    Task<int[]> ReadAllAsync(TestCluster cluster) =>
        cluster.RunAsync(Task.WhenAll(runs.Values.Select(run => run.State.GetAsync<int>("value"))));

    static async Task<List<string>> ProblemsAsync(TestCluster cluster)
    {
        List<string> types = [];
        foreach (var host in cluster.Hosts.Where(host => host.State == TestHostState.Running))
        {
            var health = (HealthProblems)await cluster.RunAsync(host.Get<GossipNode>().AskAsync(new ReadHealth(), default));
            types.AddRange(health.All.Select(problem => problem.Type));
        }

        return types;
    }
}
