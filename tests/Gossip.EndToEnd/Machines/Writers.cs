using System.Net;
using System.Net.Http.Json;

namespace Gossip.EndToEnd.Machines;

/// <summary>A client for each machine that keeps creating ConfigMaps there, and remembers those that were acknowledged.</summary>
sealed class Writers : IAsyncDisposable
{
    const string Url = $"http://127.0.0.1:8080/{ConfigMaps.Path}";
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    readonly MachineCluster cluster;
    readonly CancellationTokenSource stop = new();
    readonly List<string>[] acknowledged;
    readonly Task writing;

    public Writers(MachineCluster cluster)
    {
        this.cluster = cluster;
        acknowledged = [.. cluster.Nodes.Select(_ => new List<string>())];
        writing = Task.WhenAll(Enumerable.Range(0, acknowledged.Length).Select(machine => Task.Run(() => WriteAsync(machine))));
    }

    /// <summary>Waits until every node has acknowledged more writes, and then until every node has all acknowledged so far.</summary>
    public async Task UntilReplicatedAsync()
    {
        var before = Snapshot();
        await LocalCluster.UntilAsync("every node takes writes", () =>
            Task.FromResult(Snapshot().Zip(before).All(pair => pair.First.Length >= pair.Second.Length + 5)));
        var names = Snapshot().SelectMany(ofNode => ofNode).ToHashSet();
        for (var machine = 0; machine < acknowledged.Length; machine++)
            await LocalCluster.UntilAsync($"node {machine + 1} has every acknowledged write", async () => names.IsSubsetOf(
                (await cluster.GetAsync(machine, ConfigMaps.Path))["items"]!.AsArray().Select(map => (string)map!["metadata"]!["name"]!)));
    }

    string[][] Snapshot()
    {
        lock (acknowledged) return [.. acknowledged.Select(names => names.ToArray())];
    }

    async Task WriteAsync(int machine)
    {
        for (var number = 0; !stop.IsCancellationRequested; number++, await Task.Delay(Pause))
        {
            var name = $"written-{machine}-{number}";
            try
            {
                using var response = await cluster.Link.Machines[machine].Browser.PostAsJsonAsync(Url, new { metadata = new { name } });
                if (response.StatusCode != HttpStatusCode.Created) continue;
                lock (acknowledged) acknowledged[machine].Add(name);
            }
            catch (Exception down) when (down is HttpRequestException or TaskCanceledException)
            {
                // The node is being upgraded. An unacknowledged write may or may not exist.
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await writing;
        stop.Dispose();
    }
}
