using Gossip.Core.Shards;
using Gossip.Node.Shards;

namespace Gossip.Node.Tests.Shards;

public sealed class StoredShardsTests
{
    [Theory]
    [InlineData("KEY", 4, 8)]
    [InlineData("balance/KEY", 4, 4)]
    [InlineData("KEY:balance", 16, 3)]
    [InlineData("tenants/KEY/balance", 2, 64)]
    [InlineData("KEY", 4096, 4095)]
    public void The_count_follows_from_keys_that_hold_what_is_routed_by(string pattern, int written, int declared)
    {
        var state = new StoredShards();
        foreach (var shard in Enumerable.Range(0, 30).Select(number => $"t{number}").GroupBy(key => ShardContext.IndexOf(key, written)))
            state.Add(shard.Key, ["offset", .. shard.Select(key => pattern.Replace("KEY", key))]);

        Assert.Equal(new ShardCount(written), state.Infer(declared));
    }

    [Theory]
    [InlineData(4, "4")]
    [InlineData(8, "8")] // The other shards may just have written nothing.
    [InlineData(3, ">=4")]
    public void Other_keys_only_show_how_many_shards_there_were_at_least(int declared, string expected)
    {
        var state = new StoredShards();
        for (var shard = 0; shard < 4; shard++) state.Add(shard, [.. Enumerable.Range(0, 50).Select(number => $"job-{shard}-{number}")]);
        state.Add(7, []);

        Assert.Equal(ShardCount.Parse(expected), state.Infer(declared));
    }
}
