using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.Bench.Peers.Machines;

namespace Gossip.Bench.Peers.Kubernetes;

/// <summary>The same steps for either system. docs/reference/benchmarks.md describes them.</summary>
/// <param name="record">Takes what was measured, its unit, and one sample.</param>
sealed class Measurements(string system, string programs, bool isQuick, Action<string, string, double> record)
{
    public const string Plain = "placement", Spread = "spread", AntiAffinity = "anti-affinity";
    public const string Pods = "pods", OneReplica = "failover-1", TwoReplicas = "failover-2";

    public static readonly string[] Rows = [Plain, Spread, AntiAffinity, Pods, OneReplica, TwoReplicas];

    public Task TakeAsync(string row) => row switch
    {
        Pods => PodsAsync(),
        OneReplica or TwoReplicas => FailoverAsync(row == OneReplica ? 1 : 2),
        _ => PlacementAsync(row),
    };

    async Task PlacementAsync(string row)
    {
        var nodes = isQuick ? 5 : 50;
        var replicas = 100 * nodes;
        await using var cluster = await Cluster.StartAsync(system, programs, nodes);
        string[] deployments = row == AntiAffinity
            ? [.. Enumerable.Range(0, 100).Select(n => Manifests.Idle($"web-{n}", nodes, Manifests.OnePerNode($"web-{n}")))]
            : [Manifests.Idle("web", replicas, row == Spread ? Manifests.EvenOverZones("web") : "")];
        var placed = UntilPlacedAsync(cluster, replicas);
        var (start, idle) = (ResourceUse.Read(), TimeSpan.FromSeconds(5));
        await Task.Delay(idle);
        var before = ResourceUse.Read();
        var took = await TimeAsync(async () =>
        {
            await Parallel.ForEachAsync(deployments, async (one, _) => await cluster.SendAsync(HttpMethod.Post, Cluster.Deployments, one));
            await placed.WaitAsync(TimeSpan.FromMinutes(10));
        });
        record($"{replicas:N0} replicas placed on {nodes} nodes{(row == Plain ? "" : $", with {row}")}", "pods/s", replicas / took);
        if (row != Plain) return;
        await Task.Delay(2 * idle); // until every node has every row
        var after = ResourceUse.Read();
        record($"Private memory of those {nodes} nodes, empty", "MB", before.Memory / 1e6);
        record("Their traffic, empty", "kB/s", (before.Traffic - start.Traffic) / idle.TotalSeconds / 1e3);
        record("Private memory that the replicas add", "MB", (after.Memory - before.Memory) / 1e6);
        record("Traffic of the placement", "MB", (after.Traffic - before.Traffic) / 1e6);
        record("CPU time of the placement", "s", (after.Cpu - before.Cpu).TotalSeconds);
    }

    /// <summary>Either API shows a pod's node only once that is on disk. A server may end a watch that falls behind.</summary>
    static async Task UntilPlacedAsync(Cluster cluster, int replicas)
    {
        HashSet<string> names = [];
        for (var version = "0"; names.Count < replicas;)
        {
            var query = $"watch=true&resourceVersion={version}&fieldSelector=spec.nodeName!=";
            using var events = await cluster.WatchAsync($"{Cluster.Pods}?{query}");
            while (names.Count < replicas && await events.ReadLineAsync() is { } line)
            {
                if (line.StartsWith("{\"type\":\"ERROR\"", StringComparison.Ordinal)) version = "0";
                if (!line.StartsWith("{\"type\":\"ADDED\"", StringComparison.Ordinal)) continue;
                var metadata = JsonNode.Parse(line)!["object"]!["metadata"]!;
                names.Add((string)metadata["name"]!);
                version = (string)metadata["resourceVersion"]!;
            }
        }
    }

    async Task PodsAsync()
    {
        await using var cluster = await Cluster.StartAsync(system, programs);
        var warmUp = new WebApp(cluster, "warm-up", 3); // every node unpacks the image
        await warmUp.CreateAsync(Manifests.OnePerNode("warm-up"));
        await warmUp.DeleteAsync();
        for (var i = 0; i < 3; i++)
        {
            var one = new WebApp(cluster, $"one-{i}", 1);
            record("One pod, from apply until the Service answers", "s", await TimeAsync(() => one.CreateAsync()));
            await one.DeleteAsync();
        }
        var count = isQuick ? 10 : 100;
        var many = new WebApp(cluster, "many", count);
        record($"{count} pods, until the Service answers from all", "s", await TimeAsync(() => many.CreateAsync()));

        var idle = TimeSpan.FromSeconds(isQuick ? 2 : 30);
        await Task.Delay(idle / 2);
        var before = ResourceUse.Read();
        await Task.Delay(idle);
        var after = ResourceUse.Read();
        record($"Private memory of three nodes with {count} pods", "MB", after.Memory / 1e6);
        record($"CPU time of three nodes with {count} pods", "ms/s", (after.Cpu - before.Cpu) / idle * 1000);

        var rollout = TimeAsync(many.RollOutAsync);
        var tail = rollout.ContinueWith(_ => Task.Delay(TimeSpan.FromSeconds(8)), TaskScheduler.Default).Unwrap(); // the old pods end
        var calls = await many.LoadAsync(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(10), _ => !tail.IsCompleted);
        record($"Rollout of {count} pods under load", "s", await rollout);
        record("Failed requests in that rollout", "", calls.Count(call => !call.HasSucceeded));
    }

    async Task FailoverAsync(int replicas)
    {
        await using var cluster = await Cluster.StartAsync(system, programs);
        var app = new WebApp(cluster, "web", replicas);
        await app.CreateAsync(Manifests.OnePerNode("web"));
        int[] hosts = [.. (await cluster.ListAsync(Cluster.Pods)).Select(pod => ((string)pod!["spec"]!["nodeName"]!)[1] - '0')];
        app.Entry = Random.Shared.GetItems<int>([.. Enumerable.Range(1, 3).Except(hosts)], 1)[0];
        await Task.Delay(TimeSpan.FromSeconds(3 + Random.Shared.NextDouble())); // out of step with the probes
        await MachineScript.PlugAsync(hosts[Random.Shared.Next(replicas)], isIn: false);

        // At least 15 s, since calls might fail again while the lost replica is replaced. At most 10 minutes.
        var calls = await app.LoadAsync(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(250), started =>
            started.Count < 300
            || started.Count < 12_000 && started[^100..].Exists(call => call is { IsCompleted: true, Result.HasSucceeded: false }));
        var last = Array.FindLastIndex(calls, call => !call.HasSucceeded);
        if (last >= calls.Length - 50) throw new TimeoutException("calls still fail after 10 minutes");
        if (replicas == 1) record("A machine goes silent, until its only replica answers elsewhere", "s", calls[last + 1].End.TotalSeconds);
        else record("The same with two replicas, until the last failed call", "s", last < 0 ? 0 : calls[last].Start.TotalSeconds);
    }

    static async Task<double> TimeAsync(Func<Task> work)
    {
        var clock = Stopwatch.StartNew();
        await work();
        return clock.Elapsed.TotalSeconds;
    }
}
