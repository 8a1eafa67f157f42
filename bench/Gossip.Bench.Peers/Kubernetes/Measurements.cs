using System.Diagnostics;
using Gossip.Bench.Peers.Machines;

namespace Gossip.Bench.Peers.Kubernetes;

/// <summary>The rows with running pods, by the same steps for either system. bench/METHODS.md describes them.</summary>
sealed class Measurements(string system, string programs, bool isQuick, Recorder record)
{
    public async Task PodsAsync()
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

    public async Task FailoverAsync(int replicas)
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

    /// <summary>Each system with its own command. A node is uncordoned before the next is drained, as in maintenance.</summary>
    public async Task DrainAsync()
    {
        await using var cluster = await Cluster.StartAsync(system, programs);
        WebApp[] apps = [.. Enumerable.Range(0, 10).Select(index => new WebApp(cluster, $"web-{index}", 1))];
        foreach (var app in apps) await app.CreateAsync();
        var drains = TimeAsync(async () =>
        {
            foreach (var node in (string[])["n1", "n2", "n3"])
            {
                if (system == "gossip") await cluster.RunAsync(programs, "drain", node);
                else await cluster.RunAsync("kubectl", "drain", node);
                await cluster.RunAsync("kubectl", "uncordon", node);
            }
        });
        var tail = drains.ContinueWith(_ => Task.Delay(TimeSpan.FromSeconds(5)), TaskScheduler.Default).Unwrap();
        var loads = apps.Select(app => app.LoadAsync(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2), _ => !tail.IsCompleted));
        Call[] calls = [.. (await Task.WhenAll(loads)).SelectMany(ofApp => ofApp)];
        record("Three nodes with ten single replicas are drained in turn", "s", await drains);
        record("Calls during those drains", "", calls.Length);
        record("Failed calls during those drains", "", calls.Count(call => !call.HasSucceeded));
    }

    static async Task<double> TimeAsync(Func<Task> work)
    {
        var clock = Stopwatch.StartNew();
        await work();
        return clock.Elapsed.TotalSeconds;
    }
}
