using System.Collections.Concurrent;
using Gossip.Core.Requests;
using Gossip.Core.Shards;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Testing.Tests;

/// <summary>Exclusive shards keep the balances of accounts, and a new version of the app has another count.</summary>
public sealed class ShardCountTests : IAsyncDisposable
{
    static readonly string[] Accounts = [.. Enumerable.Range(0, 20).Select(number => $"account-{number}")];

    readonly ConcurrentDictionary<ShardContext, bool> running = [];
    TestCluster cluster = null!;
    int count = 4;

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Theory]
    [InlineData(8, true)]
    [InlineData(2, true)]
    [InlineData(8, false)]
    [InlineData(2, false)]
    public async Task Another_count_is_rejected_and_the_former_finds_all_state(int other, bool isCountStored)
    {
        await StartAsync(hosts: 1);
        await DepositAsync();
        if (!isCountStored) await ForgetCountAsync();

        await DeployAsync(other);

        Assert.Empty(running);
        Assert.Contains($"ShardCountRejected: the state of accounts was written by 4 shards, and {other} would", await HealthAsync(0));
        await DeployAsync(4);
        Assert.Equal(Accounts.Length, await CountFoundAsync());
        Assert.StartsWith("Healthy", await HealthAsync(0));
    }

    [Fact]
    public async Task A_rolling_deploy_with_another_count_is_not_ready_and_leaves_the_shards_to_the_former_hosts()
    {
        await StartAsync(hosts: 3);
        await DepositAsync();

        await DeployAsync(8, cluster.Hosts[0], cluster.Hosts[1]);

        Assert.Equal(4, cluster.Hosts[2].IndexesOf("accounts").Count);
        Assert.Equal(Accounts.Length, await CountFoundAsync());
        Assert.StartsWith("Unhealthy the state of accounts", await HealthAsync(0, "gossip-ready"));
        Assert.StartsWith("Healthy", await HealthAsync(2, "gossip-ready"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_set_without_state_changes_its_count(bool hadState)
    {
        await StartAsync(hosts: 3);
        if (hadState)
        {
            await DepositAsync();
            await cluster.RunAsync(Task.WhenAll(Accounts.Select(account => StateOf(account).DeleteAsync(account))));
        }

        await DeployAsync(8, cluster.Hosts[0], cluster.Hosts[1]);
        await DepositAsync();

        Assert.Equal(8, running.Count);
        Assert.Equal(Accounts.Length, await CountFoundAsync());
        Assert.StartsWith("Healthy", await HealthAsync(2, "gossip-ready"));
    }

    [Fact]
    public async Task State_that_is_first_written_during_a_deploy_is_not_hidden()
    {
        await StartAsync(hosts: 3);
        Assert.Equal(0, await CountFoundAsync());
        await DeployAsync(8, cluster.Hosts[0]);
        await DepositAsync();

        await DeployAsync(8, cluster.Hosts[1]);

        Assert.Equal(Accounts.Length, await CountFoundAsync());
    }

    [Fact]
    public async Task A_backup_is_restored_only_under_its_own_count()
    {
        await StartAsync(hosts: 1);
        await DepositAsync();
        using var file = new MemoryStream();
        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipBackup>().WriteAsync(file));
        await cluster.DisposeAsync();
        count = 8;
        await StartAsync(hosts: 1);

        var error = await Assert.ThrowsAsync<GossipRefusedException>(RestoreAsync);
        await DeployAsync(4);
        await RestoreAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Contains("the backup has the state of 4 shards, and the hosts declare 8", error.Message);
        Assert.Equal(Accounts.Length, await CountFoundAsync());

        Task RestoreAsync() => cluster.RunAsync(cluster.Hosts[0].Get<IGossipBackup>().RestoreAsync(new MemoryStream(file.ToArray())));
    }

    async Task StartAsync(int hosts)
    {
        cluster = await TestCluster.StartAsync(hosts, (_, services) => services.AddGossip(gossip =>
        {
            gossip.DataFolder = "data";
            if (count > 0) gossip.AddShards("accounts", count, RunAsync, set => set.Exclusive = true);
        }).AddHealthChecks().AddGossip().AddGossipReadiness());
        await cluster.AdvanceUntilAsync(() => running.Count == count);
    }

    async Task RunAsync(ShardContext shard, CancellationToken stop)
    {
        running[shard] = true;
        await Clusters.Idle(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        running.TryRemove(shard, out _);
    }

    async Task DeployAsync(int shards, params TestHost[] hosts)
    {
        count = shards;
        foreach (var host in hosts is [] ? cluster.Hosts : hosts)
        {
            await host.RestartAsync();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        }
    }

    /// <summary>The data is then as a release without stored counts leaves it.</summary>
    async Task ForgetCountAsync()
    {
        count = 0;
        await cluster.Hosts[0].RestartAsync();
        var delete = new DeleteObject(ShardCounts.RegisterOf("accounts"), null);
        Assert.IsType<Deleted>(await cluster.RunAsync(cluster.Hosts[0].Get<GossipNode>().AskAsync(delete, default)));
    }

    IDurableState StateOf(string account) => running.Keys.Single(shard => shard.Contains(account)).State;

    Task DepositAsync() => cluster.RunAsync(Task.WhenAll(Accounts.Select(account => StateOf(account).SetAsync(account, 100))));

    async Task<int> CountFoundAsync() =>
        (await cluster.RunAsync(Task.WhenAll(Accounts.Select(account => StateOf(account).GetAsync<int>(account))))).Sum() / 100;

    async Task<string> HealthAsync(int host, string check = "gossip")
    {
        var health = (await cluster.RunAsync(cluster.Hosts[host].Get<HealthCheckService>().CheckHealthAsync())).Entries[check];
        return $"{health.Status} {health.Description}";
    }
}
