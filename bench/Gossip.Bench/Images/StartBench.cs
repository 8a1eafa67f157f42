using System.CommandLine;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Bench.Idle;
using Gossip.Cli.Demo;
using Gossip.Runtimes.Processes;
using Gossip.Tests.Engines;
using Gossip.Tests.Images;

namespace Gossip.Bench.Images;

/// <summary>
/// A pod's start from a cached image beside <c>docker run -d</c> of the same image, in turns. The pod's time runs from its POST to the
/// watch event that shows it running, so it includes the API and placement.
/// </summary>
static class StartBench
{
    /// <summary>These pull the image, and warm both up.</summary>
    const int Unmeasured = 3;

    public static Command Create()
    {
        var (times, json) = (Options.Between("--times", "Starts of each kind", 21, 1, 1000), Options.Json());
        var command = new Command("start", "A pod's start from a cached image beside docker run") { times, json };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(times), parsed.GetValue(json)));
        return command;
    }

    static async Task<int> RunAsync(int times, bool asJson)
    {
        if ((DockerEngine.Obstacle ?? DebianRegistry.Obstacle) is { } obstacle)
        {
            await Console.Error.WriteLineAsync(obstacle);
            return 2;
        }
        var directory = Directory.CreateTempSubdirectory("gossip-start-");
        try
        {
            var (ours, theirs) = await MeasureAsync(directory.FullName, times);
            var ratio = Math.Round(ours / theirs, 2);
            Console.WriteLine(asJson
                ? JsonSerializer.Serialize(new { podMilliseconds = ours, dockerRunMilliseconds = theirs, ratio, times })
                : $"pod {ours:F0} ms, docker run {theirs:F0} ms (medians of {times}): {ratio:F2} times");
            return 0;
        }
        finally
        {
            await ProcessPodRuntime.EndAllAsync(directory.FullName);
            directory.Delete(recursive: true);
        }
    }

    static async Task<(double Pod, double Docker)> MeasureAsync(string directory, int times)
    {
        await using var registry = await DebianRegistry.StartAsync();
        var layer = BuiltLayer.Of(new TarBuilder().File("sleep", await File.ReadAllBytesAsync("/bin/busybox"), "755"));
        var image = await registry.PushAsync("bench", "1", BuiltImage.Of([layer], """{"Cmd": ["/sleep", "1000"], "StopSignal": "KILL"}"""));
        await using var engine = new DockerEngine();
        await engine.StartAsync();
        var port = FreePorts.Take();
        await using var node = IdleNode.Start("a", directory, port, port, "--docker", "none", "--oci", "on");
        using var http = new HttpClient { BaseAddress = new Uri($"{await node.Api}/api/v1/namespaces/default/") };
        List<double> ours = [], theirs = [];
        for (var round = 0; round < Unmeasured + times; round++)
        {
            ours.Add(await StartPodAsync(http, $"start-{round}", image));
            var started = Stopwatch.GetTimestamp();
            var container = await DockerAsync(engine, "run", "-d", image);
            theirs.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
            await DockerAsync(engine, "rm", "-f", container);
        }
        return (Median(ours), Median(theirs));

        double Median(List<double> values) => Math.Round(values.Skip(Unmeasured).Order().ElementAt(times / 2), 1);
    }

    /// <returns>Milliseconds until it ran. It is gone again by then.</returns>
    static async Task<double> StartPodAsync(HttpClient http, string name, string image)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var watch = new StreamReader(await http.GetStreamAsync($"pods?watch=true&fieldSelector=metadata.name%3D{name}"));
        var started = Stopwatch.GetTimestamp();
        using var created = await http.PostAsync("pods", new StringContent($$$"""
            {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "{{{name}}}"},
             "spec": {"containers": [{"name": "main", "image": "{{{image}}}"}]}}
            """, Encoding.UTF8, "application/json"));
        created.EnsureSuccessStatusCode();
        await UntilAsync(seen => seen["object"]!["status"]?["containerStatuses"]?[0]?["state"]?["running"] is not null);
        var took = Stopwatch.GetElapsedTime(started).TotalMilliseconds;
        (await http.DeleteAsync($"pods/{name}")).Dispose();
        await UntilAsync(seen => (string?)seen["type"] == "DELETED");
        return took;

        async Task UntilAsync(Func<JsonNode, bool> holds)
        {
            while (await watch.ReadLineAsync(timeout.Token) is { } line)
                if (holds(JsonNode.Parse(line)!)) return;
            throw new InvalidOperationException("the node ended the watch");
        }
    }

    static async Task<string> DockerAsync(DockerEngine engine, params string[] arguments)
    {
        var start = new ProcessStartInfo("docker", ["--host", $"{engine.Endpoint}", .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var docker = Process.Start(start)!;
        var (output, error) = (docker.StandardOutput.ReadToEndAsync(), await docker.StandardError.ReadToEndAsync());
        await docker.WaitForExitAsync();
        return docker.ExitCode == 0 ? (await output).Trim() : throw new InvalidOperationException($"docker {arguments[0]}: {error}");
    }
}
