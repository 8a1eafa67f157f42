using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using Gossip.Cli.Demo;
using Gossip.Tests.Engines;
using Gossip.Tests.Images;

namespace Gossip.Bench.Images;

/// <summary>
/// A node's pull beside <c>docker pull</c>, in turns and from the same registry. Each round has a new image. The node's time includes
/// placing the pod and syncing the layers to disk, which Docker does not do.
/// </summary>
static class PullBench
{
    /// <summary>Percent of the image in each layer: a base, a small one, a runtime, and an application.</summary>
    static readonly int[] LayerShares = [40, 5, 45, 10];

    public static Command Create()
    {
        var megabytes = Options.Between("--megabytes", "The image's unpacked size", 200, 1, 2000);
        var times = Options.Between("--times", "Pulls of each kind", 5, 1, 100);
        var json = Options.Json();
        var command = new Command("pull", "Pulling and unpacking an image beside docker pull") { megabytes, times, json };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(megabytes), parsed.GetValue(times), parsed.GetValue(json)));
        return command;
    }

    static async Task<int> RunAsync(int megabytes, int times, bool asJson)
    {
        if ((DockerEngine.Obstacle ?? DebianRegistry.Obstacle) is { } obstacle)
        {
            await Console.Error.WriteLineAsync(obstacle);
            return 2;
        }
        var directory = Directory.CreateTempSubdirectory("gossip-pull-");
        try
        {
            var (ours, theirs) = await MeasureAsync(directory.FullName, megabytes, times);
            var ratio = Math.Round(ours / theirs, 2);
            Console.WriteLine(asJson
                ? JsonSerializer.Serialize(new { megabytes, nodeSeconds = ours, dockerSeconds = theirs, ratio, times })
                : $"{megabytes} MB: node {ours:F2} s, docker pull {theirs:F2} s (medians of {times}): {ratio:F2} times");
            return 0;
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    static async Task<(double Node, double Docker)> MeasureAsync(string directory, int megabytes, int times)
    {
        await using var registry = await DebianRegistry.StartAsync();
        await using var engine = new DockerEngine();
        await engine.StartAsync();
        var port = FreePorts.Take();
        await using var node = PullingNode.Start("a", directory, port, port);
        await node.UntilReadyAsync(1);
        List<double> ours = [], theirs = [];
        for (var round = 0; round < times; round++)
        {
            var random = new Random(round);
            var layers = LayerShares.Select(share => Layer(random, megabytes * 10_000L * share));
            var image = await registry.PushAsync("bench", $"{round}", BuiltImage.Of([.. layers]));
            await TimeAsync("sync"); // neither pays for what the other left unwritten
            theirs.Add(await TimeAsync("docker", "--host", $"{engine.Endpoint}", "pull", "--quiet", image));
            await TimeAsync("sync");
            ours.Add((await node.PullAsync(image)).TotalSeconds);
        }
        return (ours.Order().ElementAt(times / 2), theirs.Order().ElementAt(times / 2));
    }

    /// <summary>Files from 100 bytes to 400 kB, about 20 to the megabyte, that compress to less than half.</summary>
    static BuiltLayer Layer(Random random, long bytes)
    {
        var words = Enumerable.Range(0, 2000).Select(_ => new byte[random.Next(2, 14)]).ToArray();
        foreach (var word in words) random.NextBytes(word);
        var (tar, top) = (new TarBuilder(), random.Next());
        for (var file = 0; bytes > 0; file++)
        {
            var content = new byte[Math.Min(bytes, (long)(100 * Math.Pow(4000, random.NextDouble())))];
            for (var at = 0; words[random.Next(random.Next(words.Length))] is var word && word.AsSpan().TryCopyTo(content.AsSpan(at));)
                at += word.Length;
            if (file % 12 == 0) tar.Directory($"usr/share/{top}/{file / 12}");
            tar.File($"usr/share/{top}/{file / 12}/{file}", content);
            bytes -= content.Length;
        }
        return BuiltLayer.Of(tar);
    }

    static async Task<double> TimeAsync(string program, params string[] arguments)
    {
        var started = Stopwatch.GetTimestamp();
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
        await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0
            ? Stopwatch.GetElapsedTime(started).TotalSeconds
            : throw new InvalidOperationException($"{program} ended with {process.ExitCode}");
    }
}
