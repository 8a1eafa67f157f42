using System.Collections.Concurrent;
using Gossip.Core.Membership;
using Gossip.Fixtures;
using Gossip.Node.Instances;

namespace Gossip.Node.Tests.Hosting;

/// <summary>Real nodes start on the data directories of tests/Fixtures/make-state. The simulator runs the same under faults.</summary>
[SystemTest]
public sealed class RecordedStateTests
{
    const int States = 35; // The singleton, 4 shards, 24 rooms and 6 deleted ones.

    static readonly string[] Rooms = [.. Enumerable.Range(0, 24).Select(room => $"{room}")];
    static readonly string[] Deleted = [.. Enumerable.Range(0, 6).Select(room => $"gone-{room}")];

    [Theory, InlineData("unmigrated"), InlineData("interrupted"), InlineData("migrated")]
    public async Task Every_value_is_there_and_later_writes_outlast_a_restart(string condition)
    {
        using var data = new DataFixture($"release-0.6.0/state-{condition}.tar.gz");

        var first = await ReadAndWriteAsync(data, "later");
        Assert.All(first, state => Assert.Equal(state.Key.Contains("gone", StringComparison.Ordinal) ? null : state.Key, state.Value));

        var second = await ReadAndWriteAsync(data, "last");
        Assert.All(second, state => Assert.Equal("later", state.Value));
    }

    /// <returns>What each singleton, shard and instance had before.</returns>
    static async Task<ConcurrentDictionary<string, string?>> ReadAndWriteAsync(DataFixture data, string value)
    {
        var found = new ConcurrentDictionary<string, string?>();
        var written = new ConcurrentDictionary<string, bool>();
        await using var cluster = new NodeCluster();
        foreach (var name in (string[])["n02", "n01", "n00"])
            await cluster.StartAsync(name, options =>
            {
                options.DataFolder = data[name];
                options.Keyring = DataFixture.Keyring;
                options.Timings = NodeTimings.Local with { LeaseTerm = TimeSpan.FromSeconds(6) };
                options.AddSingleton("leader", (context, stop) => RunAsync("leader", context.State, stop));
                options.AddShards(
                    "tenants", 4, (shard, stop) => RunAsync($"tenant-{shard.Index}", shard.State, stop), set => set.Exclusive = true);
                options.AddInstances<string>(
                    "room", (_, context, stop) => RunAsync($"room-{context.Key}", context.State, stop), room => room.Exclusive = true);
            });

        var instances = new GossipInstances(cluster["n02"]);
        foreach (var room in Rooms.Concat(Deleted)) await instances.StartAsync("room", room, value);
        using var timeout = new CancellationTokenSource(TestTimeout.Hang);
        while (written.Count < States) await Task.Delay(50, timeout.Token);
        return found;

        async Task RunAsync(string name, IDurableState state, CancellationToken stop)
        {
            found.TryAdd(name, await state.GetAsync<string>("key", stop));
            await state.SetAsync("key", value, stop);
            written[name] = true;
            await Task.Delay(Timeout.Infinite, stop);
        }
    }
}
