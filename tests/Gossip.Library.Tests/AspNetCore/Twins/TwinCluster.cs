using System.Collections.Concurrent;

namespace Gossip.AspNetCore.Tests.Twins;

/// <summary>Two hosts of one app. Only the owner has instances, so the other forwards every request.</summary>
public abstract class TwinCluster(bool hasExplicitRouting) : IAsyncLifetime
{
    public sealed class ImplicitRouting() : TwinCluster(hasExplicitRouting: false);

    public sealed class ExplicitRouting() : TwinCluster(hasExplicitRouting: true);

    readonly WebCluster cluster = new();
    readonly ConcurrentDictionary<string, int> runs = [];
    readonly ConcurrentQueue<string> sleepingKeys = [];
    HttpClient? holder;
    Stream? heldResponse;

    internal TwinHost Owner { get; private set; } = null!;
    internal TwinHost Other { get; private set; } = null!;
    internal string AwakeKey { get; } = NewKey();
    internal string Log => cluster.Log;

    internal static string NewKey() => $"k{Guid.NewGuid():N}";

    internal string TakeSleepingKey() =>
        sleepingKeys.TryDequeue(out var key) ? key : throw new InvalidOperationException("No key is left.");

    internal int RunsOf(string key) => runs.GetValueOrDefault(key);

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(Path.Combine(cluster.Root, "file.txt"), "0123456789");
        Owner = new TwinHost(cluster, "owner", hasExplicitRouting,
            gossip => gossip.AddInstances<int>("room", RunAsync, room => room.IdleTimeout = TimeSpan.FromSeconds(3)));
        await cluster.StartAsync(Owner.App);
        Other = new TwinHost(cluster, "other", hasExplicitRouting, _ => { });
        await cluster.StartAsync(Other.App);

        // An open request keeps its instance awake.
        holder = WebCluster.ClientOf($"http://127.0.0.1:{Owner.Http1Port}");
        heldResponse = await holder.GetStreamAsync($"/rooms/{AwakeKey}/events");
        await WebCluster.UntilAsync(Other.App, "room", AwakeKey, InstanceState.Running);

        // If nothing is forwarded, fail here instead of waiting in every row.
        using var probe = WebCluster.ClientOf($"http://127.0.0.1:{Other.Http1Port}");
        Assert.Equal("GET on owner", await probe.GetStringAsync($"/rooms/{AwakeKey}/text"));
        await PrepareSleepingKeysAsync();
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        heldResponse?.Dispose();
        holder?.Dispose();
        await cluster.DisposeAsync();
    }

    async Task PrepareSleepingKeysAsync()
    {
        var count = 2 * TwinRow.All.Sum(row => row.Versions.Length);
        for (var i = 0; i < count; i++) sleepingKeys.Enqueue(NewKey());
        var instances = WebCluster.InstancesOf(Owner.App);
        await Task.WhenAll(sleepingKeys.Select(key => instances.StartAsync("room", key, 0))).WaitAsync(TestTimeout.Hang);
        foreach (var key in sleepingKeys)
        {
            await WebCluster.UntilAsync(Owner.App, "room", key, InstanceState.Asleep);
            await WebCluster.UntilAsync(Other.App, "room", key, InstanceState.Asleep);
        }
    }

    Task RunAsync(int argument, InstanceContext run, CancellationToken stop)
    {
        runs.AddOrUpdate(run.Key, 1, (_, count) => count + 1);
        return WebCluster.IdleAsync(argument, run, stop);
    }
}
