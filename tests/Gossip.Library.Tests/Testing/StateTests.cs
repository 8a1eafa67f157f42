using System.Collections.Concurrent;

namespace Gossip.Testing.Tests;

public sealed class StateTests
{
    readonly ConcurrentQueue<SingletonContext> runs = [];

    static CancellationToken Cancel => TestContext.Current.CancellationToken;

    IDurableState State => runs.Last().State;

    sealed record Order(int Number, string Customer);

    [Fact]
    public async Task Values_are_set_listed_and_deleted()
    {
        await using var cluster = await StartAsync();

        await cluster.RunAsync(State.WriteAsync(
            new StateBatch().Set("order/2", new Order(2, "Bo")).Set("order/1", new Order(1, "Al")).Set("orders", 2).Set("", "é"), Cancel));
        await cluster.RunAsync(State.DeleteAsync("orders", Cancel));

        Assert.Equal(0, await cluster.RunAsync(State.GetAsync<long>("orders", Cancel)));
        Assert.Equal("é", await cluster.RunAsync(State.GetAsync<string>("", Cancel)));
        Assert.Equal(
            [new("order/1", new Order(1, "Al")), new("order/2", new Order(2, "Bo"))],
            await cluster.RunAsync(State.ListAsync<Order>("order", Cancel).ToListAsync(Cancel).AsTask()));
    }

    [Fact]
    public async Task A_state_of_several_pages_follows_its_singleton_through_a_crash_and_a_deploy()
    {
        await using var cluster = await StartAsync();
        var value = new string('x', 200_000);
        for (var key = 0; key < 8; key++) await cluster.RunAsync(State.SetAsync($"{key}", value, Cancel));

        var first = cluster[runs.Last().Node];
        await first.KillAsync();
        await first.RestartAsync(loseDisk: true);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));
        foreach (var old in cluster.Hosts.ToArray())
        {
            await cluster.AddHostAsync();
            await old.StopAsync();
        }
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        var listed = await cluster.RunAsync(State.ListAsync<string>("", Cancel).ToListAsync(Cancel).AsTask());
        Assert.Equal(Enumerable.Range(0, 8).Select(key => KeyValuePair.Create($"{key}", value)), listed);
    }

    [Fact]
    public async Task A_single_host_hands_its_state_to_its_replacement()
    {
        await using var cluster = await StartAsync(hosts: 1);
        await cluster.RunAsync(State.SetAsync("offset", 7, Cancel));

        await cluster.AddHostAsync();
        await cluster.Hosts[0].StopAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.Equal((cluster.Hosts[1].Name, 7), (runs.Last().Node, await cluster.RunAsync(State.GetAsync<int>("offset", Cancel))));
    }

    [Fact]
    public async Task A_former_owner_cannot_write()
    {
        await using var cluster = await StartAsync();
        var former = runs.Last();
        await cluster.RunAsync(former.State.SetAsync("offset", 1, Cancel));
        await cluster.PartitionAsync(cluster[former.Node]);
        await cluster.AdvanceUntilAsync(() => runs.Last() != former);
        await cluster.HealAsync();

        var error = await Assert.ThrowsAsync<StateException>(() => cluster.RunAsync(former.State.SetAsync("offset", 2, Cancel)));

        Assert.Equal(StateError.NotOwner, error.Error);
        Assert.Equal(1, await cluster.RunAsync(State.GetAsync<int>("offset", Cancel)));
    }

    [Fact]
    public async Task A_run_can_save_its_state_while_it_stops()
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddSingleton("importer", async (context, stop) =>
        {
            runs.Enqueue(context);
            await Clusters.Idle(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await context.State.SetAsync("stopped", context.Node, CancellationToken.None);
        }));
        var first = runs.Last().Node;

        await cluster[first].StopAsync();
        await cluster.AdvanceUntilAsync(() => runs.Count == 2);

        Assert.Equal(first, await cluster.RunAsync(State.GetAsync<string>("stopped", Cancel)));
    }

    [Fact]
    public async Task What_exceeds_a_limit_is_rejected_whole()
    {
        await using var cluster = await StartAsync(hosts: 1);
        var large = new string('x', 250_000);
        for (var key = 0; key < 134; key++) await cluster.RunAsync(State.SetAsync($"{key}", large, Cancel));
        StateBatch[] batches =
        [
            new StateBatch().Set(new string('k', 1025), 1), new StateBatch().Set("0", large + large),
            new StateBatch().Set("0", large).Set("1", large).Set("2", large), new StateBatch().Set("one too many", large),
        ];

        foreach (var batch in batches)
        {
            var error = await Assert.ThrowsAsync<StateException>(() => cluster.RunAsync(State.WriteAsync(batch.Set("small", 1), Cancel)));
            Assert.Equal(StateError.TooLarge, error.Error);
        }

        Assert.Equal(0, await cluster.RunAsync(State.GetAsync<int>("small", Cancel)));
        await cluster.RunAsync(State.WriteAsync(new StateBatch().Delete("0").Set("in its place", large), Cancel));
    }

    [Fact]
    public async Task Each_exclusive_shard_keeps_its_own_state_as_it_moves()
    {
        ConcurrentDictionary<int, int> starts = [];
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddShards("tenants", 100, async (shard, stop) =>
        {
            var count = await shard.State.GetAsync<int>("starts", stop) + 1;
            await shard.State.SetAsync("starts", count, stop);
            starts.AddOrUpdate(shard.Index, count, (_, before) => count == before + 1 ? count : -1000);
            await Clusters.Idle(stop);
        }, set => set.Exclusive = true));
        var moved = cluster.Hosts[0].IndexesOf("tenants");
        var before = starts.Values.Sum();

        await cluster.Hosts[0].KillAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));

        Assert.Equal((100, before + moved.Count), (starts.Count(start => start.Value > 0), starts.Values.Sum()));
    }

    [Fact]
    public async Task A_shard_that_is_not_exclusive_has_no_state()
    {
        ShardContext? context = null;
        await using var cluster = await Clusters.StartAsync(
            gossip => gossip.AddShards("tenants", 1, (shard, stop) => Clusters.Idle((context = shard) is null ? default : stop)), hosts: 1);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => context!.State.GetAsync<int>("key", Cancel));

        Assert.Contains("Set Exclusive for 'tenants'", error.Message);
    }

    [Fact]
    public async Task A_context_that_a_test_creates_has_state_in_memory()
    {
        var state = new SingletonContext { Name = "a", FencingToken = 1, Node = "b", Services = null!, Logger = null! }.State;

        await state.WriteAsync(new StateBatch().Set("a1", 1).Set("a2", 2).Set("b", 3).Delete("a1"), Cancel);

        Assert.Equal(3, await state.GetAsync<int>("b", Cancel));
        Assert.Equal([new("a2", 2)], await state.ListAsync<int>("a", Cancel).ToListAsync(Cancel));
    }

    Task<TestCluster> StartAsync(int hosts = 3) => Clusters.StartAsync(gossip => gossip.AddSingleton("importer", (context, stop) =>
    {
        runs.Enqueue(context);
        return Clusters.Idle(stop);
    }), hosts);
}
