using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests;

public sealed class ShardSetTests
{
    static readonly TimeSpan Settling = TimeSpan.FromSeconds(30);

    readonly ConcurrentQueue<ShardContext> starts = [];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_side_of_a_partition_owns_all_shards_unless_they_are_exclusive(bool exclusive)
    {
        await using var cluster = await Clusters.StartAsync(gossip =>
            gossip.AddShards("tenants", 12, ServeAsync, shards => shards.Exclusive = exclusive));
        var alone = cluster.Hosts[0];
        Assert.Equal([4, 4, 4], Counts(cluster));

        await cluster.PartitionAsync(alone);
        await cluster.AdvanceAsync(Settling);

        Assert.Equal([exclusive ? 0 : 12, 6, 6], Counts(cluster));
        Assert.Equal(exclusive ? null : alone.Name, alone.Get<IGossipShards>().OwnerOf("tenants", "acme"));

        await cluster.HealAsync();
        await cluster.AdvanceUntilAsync(() => Counts(cluster) is [4, 4, 4]);
        Assert.Equal(Enumerable.Range(0, 12), cluster.Hosts.SelectMany(host => host.IndexesOf("tenants")).Order());
        foreach (var tokens in starts.GroupBy(shard => shard.Index, shard => shard.FencingToken))
            Assert.Equal(exclusive ? tokens.Where(token => token > 0).Distinct().Order() : tokens.Select(_ => 0L), tokens);
    }

    [Fact]
    public async Task A_rolling_deploy_changes_the_count_without_running_both()
    {
        var (count, mixed) = (6, false);
        var running = new ConcurrentDictionary<ShardContext, int>();
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddShards("tenants", count, async (shard, stop) =>
        {
            running[shard] = shard.Count;
            mixed |= running.Values.Distinct().Count() > 1;
            await Clusters.Idle(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(TimeSpan.FromSeconds(2), shard.Services.GetRequiredService<TimeProvider>(), CancellationToken.None);
            running.TryRemove(shard, out _);
        }));

        count = 12;
        foreach (var (host, expected) in cluster.Hosts.Zip((int[][])[[0, 3, 3], [6, 6, 0], [4, 4, 4]]))
        {
            await host.StopAsync();
            await host.RestartAsync();
            await cluster.AdvanceAsync(Settling);
            Assert.Equal(expected, Counts(cluster));
            Assert.Single(cluster.Hosts.Select(one => one.Get<IGossipShards>().ShardOf("tenants", "acme")).Distinct());
        }
        Assert.False(mixed);
    }

    [Fact]
    public async Task A_class_that_throws_is_started_again_ever_later_in_a_new_scope()
    {
        await using var cluster = await TestCluster.StartAsync(1, (_, services) =>
            services.AddSingleton(starts).AddGossip(gossip => gossip.AddShards<Failing>("tenants", 1)));

        await cluster.AdvanceUntilAsync(() => starts.Count == 6);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(6, starts.Count);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

        Assert.Equal(7, starts.Select(shard => shard.Services).Distinct().Count());
    }

    [Fact]
    public async Task A_handler_that_ignores_its_token_delays_the_move_by_its_grace()
    {
        var never = new TaskCompletionSource();
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddShards("tenants", 2, (_, _) => never.Task), hosts: 1);

        var added = await cluster.AddHostAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(25));
        Assert.Empty(added.Running);

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        Assert.Single(added.Running);
    }

    static int[] Counts(TestCluster cluster) => [.. cluster.Hosts.Select(host => host.IndexesOf("tenants").Count)];

    Task ServeAsync(ShardContext shard, CancellationToken stop)
    {
        starts.Enqueue(shard);
        return Clusters.Idle(stop);
    }

    sealed class Failing(ConcurrentQueue<ShardContext> starts) : IShard
    {
        public Task RunAsync(ShardContext shard, CancellationToken stop)
        {
            starts.Enqueue(shard);
            throw new IOException("no table");
        }
    }
}
