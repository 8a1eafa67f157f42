using System.Collections.Concurrent;
using System.Diagnostics;

namespace Gossip.Bench.Peers.Kubernetes.Placement;

/// <summary>Single pods in a namespace of their own, each timed from its request until a watch shows its node.</summary>
sealed class Probes(Cluster cluster)
{
    const string Namespace = "api/v1/namespaces/probes", Pods = $"{Namespace}/pods";

    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    readonly ConcurrentDictionary<string, TaskCompletionSource<long>> placedAt = [];
    Task watch = Task.CompletedTask;

    public async Task StartAsync(CancellationToken stop)
    {
        await cluster.SendAsync(HttpMethod.Post, "api/v1/namespaces", """{"metadata": {"name": "probes"}}""");
        await Cluster.UntilAsync("the namespace has its service account", async () =>
            (await cluster.ListAsync($"{Namespace}/serviceaccounts")).Count > 0);
        watch = WatchAsync(stop);
    }

    /// <summary>Creates a pod at each interval until the burst is placed, whether or not the earlier ones have a node.</summary>
    /// <returns>The seconds that each took.</returns>
    public async Task<double[]> RunAsync(Task burst, int max, CancellationToken cancel)
    {
        List<Task<double>> probes = [];
        using var timer = new PeriodicTimer(Interval);
        do probes.Add(TimeAsync($"probe-{probes.Count}", cancel));
        while (await timer.WaitForNextTickAsync(cancel) && !burst.IsCompleted && probes.Count < max);
        return await Task.WhenAll(probes);
    }

    async Task<double> TimeAsync(string name, CancellationToken cancel)
    {
        var placed = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        placedAt[name] = placed;
        var start = Stopwatch.GetTimestamp();
        await cluster.WriteAsync(HttpMethod.Post, Pods, Manifests.IdlePod(name), cancel);
        await Task.WhenAny(placed.Task, watch).Unwrap().WaitAsync(cancel);
        return Stopwatch.GetElapsedTime(start, await placed.Task).TotalSeconds;
    }

    async Task WatchAsync(CancellationToken stop)
    {
        await foreach (var pod in PodWatch.PlacedAsync(cluster, Pods, stop))
            placedAt[pod.Metadata.Name].SetResult(Stopwatch.GetTimestamp());
    }
}
