using System.CommandLine;
using System.Text.Json;
using Gossip.Cli.Demo;
using Gossip.Tests.Images;

namespace Gossip.Bench.Images;

/// <summary>
/// The resident memory of two nodes: one pulls a large image from a registry, and then serves it to the other.
/// </summary>
static class PullMemoryBench
{
    const int MaxLayerMegabytes = 250;

    /// <summary>A node gives back what its start left over after ten seconds.</summary>
    static readonly TimeSpan Settling = TimeSpan.FromSeconds(15);

    sealed record Row(string Activity, double IdleMegabytes, double PeakMegabytes, double Seconds)
    {
        public double Growth => PeakMegabytes - IdleMegabytes;
    }

    public static Command Create()
    {
        var (megabytes, json) = (Options.Between("--megabytes", "The image's size", 2000, 1, 50_000), Options.Json());
        var command = new Command("memory", "A node's memory while it pulls, and while it serves, a large image") { megabytes, json };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(megabytes), parsed.GetValue(json)));
        return command;
    }

    static async Task<int> RunAsync(int megabytes, bool asJson)
    {
        if ((DebianRegistry.Obstacle ?? (Environment.IsPrivilegedProcess ? null : "it needs root")) is { } obstacle)
        {
            await Console.Error.WriteLineAsync(obstacle);
            return 2;
        }
        var directory = Directory.CreateTempSubdirectory("gossip-pull-");
        try
        {
            var rows = await MeasureAsync(directory.FullName, megabytes);
            Console.WriteLine(asJson ? JsonSerializer.Serialize(new { megabytes, rows }, JsonSerializerOptions.Web)
                : string.Join('\n', rows.Select(row =>
                    $"{row.Activity}: {megabytes} MB in {row.Seconds:F1} s, {row.Growth:F0} MB above the "
                    + $"idle {row.IdleMegabytes:F0} MB")));
            return 0;
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    static async Task<Row[]> MeasureAsync(string directory, int megabytes)
    {
        await using var registry = await DebianRegistry.StartAsync();
        var (image, layers) = await PushAsync(registry, megabytes);
        var ports = FreePorts.Take(2);
        await using var first = PullingNode.Start("a", directory, ports[0], ports[0]);
        await using var second = PullingNode.Start("b", directory, ports[1], ports[0]);
        PullingNode[] nodes = [first, second];
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        foreach (var node in nodes) await node.Process.AgreesAsync(nodes.Length, timeout.Token);
        await Task.Delay(Settling);
        var idle = Resident(nodes);

        var (pulling, pullSeconds) = await PeaksAsync(nodes, first.PullAsync(image));
        var (serving, serveSeconds) = await PeaksAsync(nodes, second.PullAsync(image));

        if (layers.Any(layer => registry.Log.Count(line => line.Contains($"\"GET /v2/bench/blobs/{layer.Descriptor.Digest}")) != 1))
            throw new InvalidOperationException("the second node did not get all layers from the first");
        return
        [
            new Row("pulling from a registry", idle[0], pulling[0], pullSeconds),
            new Row("serving a node", idle[0], serving[0], serveSeconds),
            new Row("pulling from a node", idle[1], serving[1], serveSeconds),
        ];
    }

    /// <summary>One layer at a time, so that the image need not fit in memory.</summary>
    static async Task<(string Image, List<BuiltLayer> Layers)> PushAsync(DebianRegistry registry, int megabytes)
    {
        var layers = new List<BuiltLayer>();
        for (var left = megabytes; left > 0; left -= MaxLayerMegabytes)
        {
            var layer = BuiltLayer.Random(Math.Min(left, MaxLayerMegabytes) * 1_000_000, seed: left);
            await registry.PushBlobAsync("bench", layer.Descriptor.Digest, new ByteArrayContent(layer.Blob));
            layers.Add(layer with { Blob = [] });
        }
        return (await registry.PushAsync("bench", "large", BuiltImage.Of([.. layers])), layers);
    }

    static async Task<(double[] Peaks, double Seconds)> PeaksAsync(PullingNode[] nodes, Task<TimeSpan> pull)
    {
        var peaks = Resident(nodes);
        while (!pull.IsCompleted)
        {
            await Task.Delay(50);
            peaks = [.. peaks.Zip(Resident(nodes), Math.Max)];
        }
        return (peaks, (await pull).TotalSeconds);
    }

    static double[] Resident(PullingNode[] nodes) => [.. nodes.Select(node => node.Process.Read().Resident / 1e6)];
}
