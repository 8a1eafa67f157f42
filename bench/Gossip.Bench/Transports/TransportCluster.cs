using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Gossip.Bench.Idle;
using Gossip.Cli.Demo;

namespace Gossip.Bench.Transports;

/// <summary>Real node processes on loopback that use one transport.</summary>
sealed class TransportCluster : IAsyncDisposable
{
    const string ConfigMaps = "api/v1/namespaces/default/configmaps";

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-transports-");
    readonly List<IdleNode> nodes = [];
    readonly List<StreamReader> watches = [];
    readonly HttpClient http = new();
    int writes;

    public async Task StartAsync(string transport, int count, CancellationToken cancel)
    {
        var ports = FreePorts.Take(count);
        for (var i = 0; i < count; i++)
            nodes.Add(IdleNode.Start($"node-{i + 1}", folder.FullName, ports[i], ports[0], "--transport", transport, "--docker", "none"));
        foreach (var node in nodes) await node.AgreesAsync(count, cancel);
    }

    /// <returns>Per node: the percentage of a core, and resident megabytes.</returns>
    public async Task<(double Cpu, double Resident)> IdleAsync(TimeSpan window, CancellationToken cancel)
    {
        var (before, start) = (nodes.Sum(node => node.Read().Cpu.TotalSeconds), Stopwatch.GetTimestamp());
        await Task.Delay(window, cancel);
        var after = nodes.ConvertAll(node => node.Read());
        var used = after.Sum(reading => reading.Cpu.TotalSeconds) - before;
        return (100 * used / nodes.Count / Stopwatch.GetElapsedTime(start).TotalSeconds, after.Average(reading => reading.Resident) / 1e6);
    }

    public async Task WatchAsync(CancellationToken cancel)
    {
        foreach (var node in nodes)
            watches.Add(new StreamReader(await http.GetStreamAsync($"{await node.Api}/{ConfigMaps}?watch=true", cancel)));
    }

    /// <returns>The milliseconds from a write at one node until the watch on every node has shown it.</returns>
    public async Task<double> WriteAsync(int bytes, CancellationToken cancel)
    {
        var name = $"write-{++writes}";
        var map = new JsonObject
        {
            ["metadata"] = new JsonObject { ["name"] = name },
            ["data"] = new JsonObject { ["value"] = new string('x', bytes) },
        };
        var start = Stopwatch.GetTimestamp();
        using var written = await http.PostAsJsonAsync($"{await nodes[writes % nodes.Count].Api}/{ConfigMaps}", map, cancel);
        written.EnsureSuccessStatusCode();
        foreach (var watch in watches)
            while (true)
            {
                var line = await watch.ReadLineAsync(cancel) ?? throw new EndOfStreamException("a watch has ended");
                if (line.Contains($"\"{name}\"", StringComparison.Ordinal)) break;
            }
        return Stopwatch.GetElapsedTime(start).TotalMilliseconds;
    }

    public async ValueTask DisposeAsync()
    {
        http.Dispose();
        foreach (var node in nodes) await node.DisposeAsync();
        folder.Delete(recursive: true);
    }
}
