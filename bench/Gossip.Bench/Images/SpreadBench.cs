using System.CommandLine;
using System.Text.Json;
using Gossip.Cli.Demo;
using Gossip.Tests.Images;

namespace Gossip.Bench.Images;

/// <summary>
/// One image to all nodes of a cluster, beside as many nodes that are each alone, through the same slow link to the registry. The time is
/// that of the last node.
/// </summary>
static class SpreadBench
{
    const int Nodes = 8, Layers = 4, BitsPerSecond = 100_000_000;

    public static Command Create()
    {
        var megabytes = Options.Between("--megabytes", "The image's compressed size", 100, 1, 1000);
        var json = Options.Json();
        var command = new Command("spread", $"One image to {Nodes} nodes, beside {Nodes} separate pulls") { megabytes, json };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(megabytes), parsed.GetValue(json)));
        return command;
    }

    static async Task<int> RunAsync(int megabytes, bool asJson)
    {
        if (DebianRegistry.Obstacle is { } obstacle)
        {
            await Console.Error.WriteLineAsync(obstacle);
            return 2;
        }
        await using var registry = await DebianRegistry.StartAsync();
        var layers = Enumerable.Range(0, Layers).Select(seed => BuiltLayer.Random(megabytes * 1_000_000 / Layers, seed));
        await registry.PushAsync("bench", "1", BuiltImage.Of([.. layers]));
        var (shared, sharedMegabytes) = await MeasureAsync(registry, asCluster: true);
        var (separate, separateMegabytes) = await MeasureAsync(registry, asCluster: false);
        var ratio = Math.Round(shared / separate, 2);
        Console.WriteLine(asJson
            ? JsonSerializer.Serialize(new { megabytes, shared, sharedMegabytes, separate, separateMegabytes, ratio })
            : $"{megabytes} MB to {Nodes} nodes: as a cluster {shared:F1} s and {sharedMegabytes} MB from the registry, "
                + $"separately {separate:F1} s and {separateMegabytes} MB: {ratio:F2} times");
        return 0;
    }

    static async Task<(double Seconds, long Megabytes)> MeasureAsync(DebianRegistry registry, bool asCluster)
    {
        var directory = Directory.CreateTempSubdirectory("gossip-spread-");
        var ports = Enumerable.Range(0, Nodes).Select(_ => FreePorts.Take()).ToArray();
        var nodes = ports.Select((port, index) => PullingNode.Start($"n{index}", directory.FullName, port, asCluster ? ports[0] : port))
            .ToArray();
        try
        {
            using var link = new SlowLink(registry.Host, BitsPerSecond);
            foreach (var node in nodes) await node.UntilReadyAsync(asCluster ? Nodes : 1);
            var times = await Task.WhenAll(nodes.Select(node => node.PullAsync($"{link.Host}/bench:1")));
            return (times.Max().TotalSeconds, link.Bytes / 1_000_000);
        }
        finally
        {
            foreach (var node in nodes) await node.DisposeAsync();
            directory.Delete(recursive: true);
        }
    }
}
