using System.CommandLine;
using System.Diagnostics;

namespace Gossip.Bench.Dashboard;

/// <summary>What the dashboard's stream costs on a <see cref="LargeCluster"/>.</summary>
static class StreamBench
{
    const int Changes = 40, RolloutRate = 1000;

    public static Command Create()
    {
        var nodes = Options.Between("--nodes", "Nodes of the cluster", 1000, 5, 9999);
        var pods = Options.Between("--pods", "Pods, all of which are rolled out", 10_000, 1000, 100_000);
        var workloads = Options.Between("--workloads", "Deployments that share the pods", 100, 1, 1000);
        var serve = new Option<bool>("--serve") { Description = "Only print the API's URL, and start a rollout for each line of input" };
        var command = new Command("dashboard", "The dashboard's stream in a large cluster") { nodes, pods, workloads, serve };
        command.SetAction(async (parsed, _) =>
        {
            await using var cluster =
                await LargeCluster.StartAsync(parsed.GetValue(nodes), parsed.GetValue(pods), parsed.GetValue(workloads));
            if (parsed.GetValue(serve))
            {
                Console.WriteLine(cluster.Url);
                while (Console.ReadLine() is not null) await cluster.RollOutAsync(RolloutRate);
            }
            else await RunAsync(cluster);
        });
        return command;
    }

    static async Task RunAsync(LargeCluster cluster)
    {
        var load = (await File.ReadAllTextAsync("/proc/loadavg")).Split(' ')[0];
        Console.WriteLine($"load average {load}, {Environment.ProcessorCount} cores; "
            + $"{cluster.View.Nodes.Length} nodes, {cluster.View.PodIndex.All.Count} pods");
        await IdleAsync(cluster);
        await FirstFrameAsync(cluster);
        await LatencyAsync(cluster);
        await RolloutAsync(cluster, gzip: true);
        await RolloutAsync(cluster, gzip: false);
    }

    /// <summary>This client parses nothing, because it shares the heap with the server.</summary>
    static async Task IdleAsync(LargeCluster cluster)
    {
        var pod = cluster.View.PodIndex.All.First();
        await VisitAsync(["network"]); // The API's routes are built for its first request, whoever sends it.
        var before = await MeasureIdleAsync();
        var took = await VisitAsync(
            ["dashboard/stream", $"dashboard/pods/{pod.Namespace}/{pod.Name}", $"dashboard/nodes/{pod.NodeName}", "dashboard/host",
                $"dashboard/workloads/{pod.Owner}", $"dashboard/services/{pod.Namespace}/{pod.Owner.Name}"]);
        var after = await MeasureIdleAsync();
        var (timers, kilobytes) = (after.Timers - before.Timers, (after.Bytes - before.Bytes) / 1000);
        Print("first frame, cold", $"{took} ms", "with the server's compilation");
        Print("timers when nobody looks", $"{timers}", "after a visit to every page");
        Print("memory when nobody looks", $"{kilobytes} kB", "the heap's growth by that visit");

        async Task<long> VisitAsync(string[] paths)
        {
            using var http = new HttpClient(new SocketsHttpHandler { MaxResponseDrainSize = 0 });
            http.DefaultRequestHeaders.Add("Accept-Encoding", "gzip");
            var (clock, bodies) = (Stopwatch.StartNew(), new List<Stream>());
            foreach (var path in paths)
            {
                bodies.Add(await http.GetStreamAsync(new Uri(cluster.Url, $"/gossip/v1/{path}")));
                clock.Stop(); // A stream's headers are sent once its first frame is made.
            }
            var reading = Task.WhenAll(bodies.Select(body => body.CopyToAsync(Stream.Null, 4096)));
            await reading.WaitAsync(TimeSpan.FromSeconds(3)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var body in bodies) await body.DisposeAsync();
            return clock.ElapsedMilliseconds;
        }
    }

    static async Task<(long Timers, long Bytes)> MeasureIdleAsync()
    {
        await Task.Delay(TimeSpan.FromSeconds(2));
        return (Timer.ActiveCount, GC.GetTotalMemory(forceFullCollection: true));
    }

    static async Task FirstFrameAsync(LargeCluster cluster)
    {
        var clock = Stopwatch.StartNew();
        using var client = await StreamClient.OpenAsync(cluster.Url, gzip: true);
        await client.ReadUntilAsync(() => client.Pods.Count == cluster.View.PodIndex.All.Count);
        var took = clock.ElapsedMilliseconds;
        Print("first frame", $"{took} ms", $"{client.TakeBytes().Total / 1000} kB, parsed");
    }

    static async Task LatencyAsync(LargeCluster cluster)
    {
        using var client = await StreamClient.OpenAsync(cluster.Url, gzip: true);
        await client.ReadUntilAsync(() => client.Pods.Count > 0);
        List<double> delays = [];
        foreach (var pod in cluster.View.PodIndex.All.Take(Changes))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(250));
            var began = Stopwatch.GetTimestamp();
            var node = cluster.Move(pod.Namespace, pod.Name);
            await client.ReadUntilAsync(() => client.Pods[$"{pod.Namespace}/{pod.Name}"].Node == node);
            delays.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        }
        delays.Sort();
        Print("a change to the client", $"max {delays[^1]:F0} ms", $"p50 {delays[Changes / 2]:F1} ms");
    }

    static async Task RolloutAsync(LargeCluster cluster, bool gzip)
    {
        using var client = await StreamClient.OpenAsync(cluster.Url, gzip);
        await client.ReadUntilAsync(() => client.Pods.Count > 0);
        client.TakeBytes();
        var (old, clock) = (client.Pods.Keys.ToHashSet(), Stopwatch.StartNew());
        var reading = client.ReadUntilAsync(() =>
            client.Pods.Count == old.Count && client.Pods.All(pod => pod.Value.State == "ready" && !old.Contains(pod.Key)));
        await cluster.RollOutAsync(RolloutRate);
        var took = clock.Elapsed.TotalSeconds;
        await reading;
        var ((total, peak), seen) = (client.TakeBytes(), clock.Elapsed.TotalSeconds);
        Print(
            $"rollout, {(gzip ? "gzip" : "not compressed")}", $"peak {peak / 1000} kB/s",
            $"mean {total / seen / 1000:F0} kB/s; it took {took:F1} s, and the client saw its end {seen - took:F1} s later");
    }

    static void Print(string what, string found, string more) => Console.WriteLine($"{what,-30} {found,14}   ({more})");
}
