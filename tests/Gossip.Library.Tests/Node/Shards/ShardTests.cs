using System.Collections.Concurrent;
using Gossip.Node.Sealing;
using Gossip.Node.Shards;
using Gossip.Node.Tests.Hosting;

namespace Gossip.Node.Tests.Shards;

/// <summary>Shards on real nodes. The simulator tests them under faults.</summary>
public sealed class ShardTests
{
    readonly ConcurrentDictionary<int, ShardContext> running = [];
    readonly ConcurrentQueue<ShardContext> starts = [];
    int overlaps;

    [Theory]
    [InlineData("acme", 64, 32)]
    [InlineData("", 1000, 652)]
    [InlineData("Zoë", 4096, 272)]
    public void The_shard_of_a_key_never_changes(string key, int count, int shard) => Assert.Equal(shard, ShardContext.IndexOf(key, count));

    [Fact]
    public void Bad_values_are_named_at_the_start()
    {
        var options = new GossipOptions { Keyring = Keyring.Generate() }.AddShards("Tenants", 0, ServeAsync);

        Assert.Equal(
            ["Shards: 'Tenants' is not a DNS label (a-z, 0-9 and '-', at most 63)", "Shards: Tenants has 0 shards; must be from 1 to 4096"],
            new GossipOptionsCheck().Validate(null, options).Failures!);
    }

    [SystemTest]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_host_takes_its_share_and_a_stopping_host_hands_over_without_overlap(bool exclusive)
    {
        await using var cluster = new NodeCluster();
        void Declare(GossipOptions options) => options.AddShards("tenants", 12, ServeAsync, shards => shards.Exclusive = exclusive);
        var client = new GossipShards(await cluster.StartAsync("client"));
        await cluster.StartAsync("a", Declare);
        await UntilAsync(() => Counts() == "a=12");
        await cluster.StartAsync("b", Declare);
        await UntilAsync(() => Counts() == "a=6 b=6");
        await cluster.StartAsync("c", Declare);
        await UntilAsync(() => Counts() == "a=4 b=4 c=4");
        Assert.Equal(12 + 6 + 4, starts.Count);

        await cluster.StopAsync("b");

        await UntilAsync(() => Counts() == "a=6 c=6");
        Assert.Equal((12 + 6 + 4 + 4, 0), (starts.Count, overlaps));
        await UntilAsync(() => Enumerable.Range(0, 100).Select(key => $"{key}")
            .All(key => client.OwnerOf("tenants", key) == running[client.ShardOf("tenants", key)!.Value].Node));
        Assert.Null(client.OwnerOf("unknown", "acme"));
        foreach (var tokens in starts.GroupBy(shard => shard.Index, shard => shard.FencingToken))
            Assert.Equal(exclusive ? tokens.Where(token => token > 0).Distinct().Order() : tokens.Select(_ => 0L), tokens);
    }

    async Task ServeAsync(ShardContext shard, CancellationToken stop)
    {
        starts.Enqueue(shard);
        if (!running.TryAdd(shard.Index, shard)) Interlocked.Increment(ref overlaps);
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(50, CancellationToken.None); // A successor that did not wait would start within this.
        running.TryRemove(shard.Index, out _);
    }

    string Counts() => string.Join(' ', running.Values.CountBy(shard => shard.Node).Select(host => $"{host.Key}={host.Value}").Order());

    async Task UntilAsync(Func<bool> condition)
    {
        for (var until = DateTime.UtcNow.AddSeconds(60); !condition(); await Task.Delay(20))
            Assert.True(DateTime.UtcNow < until, $"Timed out with {Counts()}");
    }
}
