using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Gossip.Bench.Idle;
using Gossip.Cli.Demo;

namespace Gossip.Bench.Api;

/// <summary>
/// What the API of one real node does for its clients: requests a second, how soon a crowd of watchers hears of a change, and whether a
/// write costs more in a full cluster.
/// </summary>
static class ApiBench
{
    const string Core = "/api/v1/namespaces/default", Maps = $"{Core}/configmaps", Json = "Content-Type: application/json\r\n";
    const string MergePatch = "Content-Type: application/merge-patch+json\r\n", Gzip = "Accept-Encoding: gzip\r\n";
    const int Clients = 8, Turns = 5, Changes = 20, Writes = 200;
    static readonly TimeSpan Turn = TimeSpan.FromSeconds(1), Patience = TimeSpan.FromMinutes(2);

    public static Command Create()
    {
        var watchers = new Option<int>("--watchers")
        {
            Description = "At once; a node takes 2,176 requests", DefaultValueFactory = _ => 1000,
        };
        var objects = new Option<int>("--objects")
        {
            Description = "Pods, and as many ConfigMaps, of the full cluster", DefaultValueFactory = _ => 10_000,
        };
        var command = new Command("api", "What the API of a node does a second, for how many, and among how much") { watchers, objects };
        command.SetAction((parsed, _) => RunAsync(parsed.GetValue(watchers), parsed.GetValue(objects)));
        return command;
    }

    static async Task<int> RunAsync(int watchers, int objects)
    {
        var load = (await File.ReadAllTextAsync("/proc/loadavg")).Split(' ')[0];
        Console.WriteLine($"load average {load}, {Environment.ProcessorCount} cores");
        var folder = Directory.CreateTempSubdirectory("gossip-api-").FullName;
        var ports = FreePorts.Take(2);
        var small = IdleNode.Start("small", folder, ports[0], ports[0], "--docker", "none");
        var full = IdleNode.Start("full", folder, ports[1], ports[1], "--docker", "none");
        try
        {
            var (few, many) = (new Uri(await small.Api.WaitAsync(Patience)), new Uri(await full.Api.WaitAsync(Patience)));
            await FillAsync(few, pods: 100, maps: 100);
            await RateAsync("GET of one object", small, few, $"{Maps}/map-0", "");
            await WatchAsync(small, few, watchers);

            await AddPodsAsync(many, "many", 1000);
            await RateAsync("LIST of 1,000 pods", full, many, $"{Core}/pods", "");
            await FillAsync(many, pods: objects - 1000, maps: objects);
            await RateAsync($"LIST of {objects} pods", full, many, $"{Core}/pods", Gzip);
            await WriteAsync(few, many);
            return 0;
        }
        finally
        {
            await small.DisposeAsync();
            await full.DisposeAsync();
            Directory.Delete(folder, recursive: true);
        }
    }

    static async Task FillAsync(Uri server, int pods, int maps)
    {
        await AddPodsAsync(server, "more", pods);
        var value = new string('x', 300);
        var next = -1;
        await Task.WhenAll(Enumerable.Range(0, Clients).Select(async _ =>
        {
            using var client = await RawClient.ConnectAsync(server);
            while (Interlocked.Increment(ref next) is var i && i < maps)
                await client.AskAsync(RawClient.Request(
                    server, "POST", Maps, Json, $$$"""{"metadata": {"name": "map-{{{i}}}"}, "data": {"value": "{{{value}}}"}}"""));
        }));
    }

    /// <summary>Pods that nobody runs.</summary>
    static async Task AddPodsAsync(Uri server, string name, int pods)
    {
        var labels = $$"""{"app": "{{name}}"}""";
        using var client = await RawClient.ConnectAsync(server);
        await client.AskAsync(RawClient.Request(server, "POST", "/apis/apps/v1/namespaces/default/replicasets", Json, $$"""
            {"metadata": {"name": "{{name}}"},
             "spec": {"replicas": {{pods}}, "selector": {"matchLabels": {{labels}} }, "template": {"metadata": {"labels": {{labels}} },
              "spec": {"runtimeClassName": "process", "schedulingGates": [{"name": "bench"}],
               "containers": [{"name": "main", "command": ["sleep", "1000"]}]} } } }
            """));
    }

    /// <summary>Also what a request costs the node: that says something on a machine with other work, too.</summary>
    static async Task RateAsync(string what, IdleNode node, Uri server, string path, string headers)
    {
        var request = RawClient.Request(server, "GET", path, headers);
        var rates = new List<double>();
        var (size, asked, before) = (0L, 0, TimeSpan.Zero);
        for (var turn = -2; turn < Turns; turn++) // the first two pay for compilation
        {
            if (turn == 0) before = node.Read().Cpu;
            var clock = Stopwatch.StartNew();
            var counts = await Task.WhenAll(Enumerable.Range(0, Clients).Select(async _ =>
            {
                using var client = await RawClient.ConnectAsync(server);
                var count = 0;
                for (; clock.Elapsed < Turn; count++) size = await client.AskAsync(request);
                return count;
            }));
            if (turn < 0) continue;
            rates.Add(counts.Sum() / clock.Elapsed.TotalSeconds);
            asked += counts.Sum();
        }
        var cost = (node.Read().Cpu - before).TotalMicroseconds / asked;
        Print(what, $"{Middle(rates):F0}/s", $"{size / 1024.0:F0} kB each, for {cost:F0} us of the node's processors");
    }

    static async Task WatchAsync(IdleNode node, Uri server, int watchers)
    {
        var before = node.Read().Private;
        using var crowd = await WatchCrowd.OpenAsync(server, Maps, watchers);
        using var writer = await RawClient.ConnectAsync(server);
        using var patience = new CancellationTokenSource(Patience);
        for (var i = 0; i < Changes; i++)
        {
            await writer.AskAsync(Change(server, "at", WatchCrowd.Stamp()));
            await crowd.AllToldAsync(patience.Token);
        }
        var kilobytes = (node.Read().Private - before) / 1024.0 / watchers;
        var sorted = crowd.Delays.Order().ToArray();
        var (half, most) = (sorted[sorted.Length / 2], sorted[sorted.Length * 99 / 100]);
        Print($"a change to {watchers} watchers", $"p99 {most:F0} ms", $"p50 {half:F0} ms");
        Print("memory a watcher", $"{kilobytes:F0} kB", "private memory of the node");
    }

    static async Task WriteAsync(Uri few, Uri many)
    {
        await WriteAsync(
            "a change in the full cluster", few, many, (server, i) => Change(server, "count", i.ToString(CultureInfo.InvariantCulture)));
        await WriteAsync("a new object there", few, many, (server, i) => RawClient.Request(
            server, "POST", Maps, Json, $$"""{"metadata": {"name": "new-{{Writes + i}}"} }"""));
    }

    /// <summary>In turns, so that both meet the same machine.</summary>
    static async Task WriteAsync(string what, Uri few, Uri many, Func<Uri, int, byte[]> request)
    {
        using var one = await RawClient.ConnectAsync(few);
        using var other = await RawClient.ConnectAsync(many);
        List<double> among = [], alone = [];
        for (var i = -20; i < Writes; i++)
            foreach (var (client, server, times) in ((RawClient, Uri, List<double>)[])[(one, few, alone), (other, many, among)])
            {
                var began = Stopwatch.GetTimestamp();
                await client.AskAsync(request(server, i));
                if (i >= 0) times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            }
        var ratio = Middle(among) / Middle(alone);
        Print(what, $"{ratio:F1} times", $"p50 {Middle(among):F1} ms beside {Middle(alone):F1} ms among 100");
    }

    static byte[] Change(Uri server, string key, string value) =>
        RawClient.Request(server, "PATCH", $"{Maps}/map-1", MergePatch, $$$"""{"data": {"{{{key}}}": "{{{value}}}"}}""");

    static void Print(string what, string found, string more) => Console.WriteLine($"{what,-30} {found,12}   ({more})");

    static double Middle(List<double> values) => values.Order().ElementAt(values.Count / 2);
}
