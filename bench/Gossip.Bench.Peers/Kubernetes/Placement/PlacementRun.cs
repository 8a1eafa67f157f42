using System.Collections.Concurrent;
using System.Diagnostics;

namespace Gossip.Bench.Peers.Kubernetes.Placement;

/// <summary>Places one workload on a new cluster, in the same way for either system. bench/METHODS.md describes them.</summary>
sealed class PlacementRun
{
    const int Writers = 16;

    /// <summary>What the cluster does so long after the placement still counts as its cost.</summary>
    static readonly TimeSpan Settling = TimeSpan.FromSeconds(5);

    readonly RunSettings settings;
    readonly Workload workload;
    readonly Cluster cluster;
    readonly Recorder record;
    readonly INodes nodes;
    readonly Probes probes;
    readonly ConcurrentBag<Pod> placed = [];
    int rejectedWrites, probeCount;

    PlacementRun(RunSettings settings, Workload workload, Cluster cluster, Recorder record)
    {
        this.settings = settings;
        this.workload = workload;
        this.cluster = cluster;
        this.record = record;
        nodes = settings.IsGossip ? new GossipNodes(cluster, workload) : new SimulatedKubelets(cluster, workload);
        probes = new Probes(cluster);
    }

    /// <exception cref="IOException">The placement is incomplete, or breaks a rule.</exception>
    public static async Task MeasureAsync(RunSettings settings, Workload workload, Recorder record)
    {
        await using var cluster = await Cluster.StartEmptyAsync(settings, workload.Nodes, workload.PodsPerNode);
        using var stop = new CancellationTokenSource();
        try
        {
            await new PlacementRun(settings, workload, cluster, record).RunAsync(stop.Token);
        }
        finally
        {
            await stop.CancelAsync();
        }
    }

    async Task RunAsync(CancellationToken stop)
    {
        await nodes.StartAsync(stop);
        if (workload.MaxProbes > 0) await probes.StartAsync(stop);
        var watch = WatchAsync(stop);
        await Task.WhenAll(Task.Delay(Cluster.WarmUp, stop), WarmUpAsync(stop));

        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
        timeout.CancelAfter(settings.Timeout);
        try
        {
            await MeasureCostAsync(watch, timeout.Token);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            record("pods placed until the timeout", "", placed.Count);
            using var brief = new CancellationTokenSource(TimeSpan.FromSeconds(30));
            await nodes.ReportAsync(record, brief.Token);
            throw new TimeoutException("the placement did not finish. --timeout gives it longer");
        }
        await CheckAsync(timeout.Token);
    }

    /// <summary>Has this program's requests and parser compiled, so that the compiler takes no core from the placement.</summary>
    async Task WarmUpAsync(CancellationToken stop)
    {
        await cluster.WriteAsync(HttpMethod.Post, $"{Cluster.Deployments}?dryRun=All", workload.Deployments[0].Manifest(), stop);
        await PodList.ReadAsync(cluster, Cluster.Pods, stop);
    }

    async Task MeasureCostAsync(Task<long> watch, CancellationToken cancel)
    {
        string[] manifests = [.. workload.Deployments.Select(deployment => deployment.Manifest())];
        var before = ResourceUse.Read();
        await using var profiler = settings.Profile is { } file ? await Profiler.StartAsync(file, before.CpuByProcess.Keys) : null;
        var ownBefore = Environment.CpuUsage.TotalTime;
        await PlaceAsync(manifests, watch, cancel);
        await nodes.UntilDoneAsync(cancel);
        await Task.Delay(Settling, cancel);

        var own = Environment.CpuUsage.TotalTime - ownBefore;
        var after = ResourceUse.Read();
        var busiest = after.CpuByProcess.Max(process => process.Value - before.CpuByProcess.GetValueOrDefault(process.Key));
        record("CPU time", "s", (after.Cpu - before.Cpu).TotalSeconds);
        record("CPU time of the busiest process", "s", busiest.TotalSeconds);
        record("CPU time of the benchmark itself", "s", own.TotalSeconds);
        record("traffic", "MB", (after.Traffic - before.Traffic) / 1e6);
        record("private memory before", "MB", before.Memory / 1e6);
        record("added private memory", "MB", (after.Memory - before.Memory) / 1e6);
    }

    async Task PlaceAsync(string[] manifests, Task<long> watch, CancellationToken cancel)
    {
        var start = Stopwatch.GetTimestamp();
        var probing = workload.MaxProbes > 0 ? probes.RunAsync(watch, workload.MaxProbes, cancel) : null;
        var writers = new ParallelOptions { MaxDegreeOfParallelism = Writers, CancellationToken = cancel };
        await Parallel.ForEachAsync(manifests, writers, async (manifest, _) =>
            Interlocked.Add(ref rejectedWrites, await cluster.WriteAsync(HttpMethod.Post, Cluster.Deployments, manifest, cancel)));
        var created = Stopwatch.GetElapsedTime(start);
        var took = Stopwatch.GetElapsedTime(start, await watch.WaitAsync(cancel));
        record("rate", "pods/s", workload.Pods / took.TotalSeconds);
        record("until all pods are placed", "s", took.TotalSeconds);
        if (manifests.Length > 1) record("until all Deployments are created", "s", created.TotalSeconds);

        await nodes.UntilAllKnowAsync(cancel);
        record("until every node knows", "s", Stopwatch.GetElapsedTime(start).TotalSeconds);
        if (probing is null) return;
        var delays = await probing;
        probeCount = delays.Length;
        record("single pods", "", probeCount);
        record("a single pod is placed, p50", "s", Row.Percentile(delays, 50));
        record("a single pod is placed, p99", "s", Row.Percentile(delays, 99));
    }

    /// <returns>The timestamp at which the last pod had a node.</returns>
    async Task<long> WatchAsync(CancellationToken stop)
    {
        var left = workload.Pods;
        await foreach (var pod in PodWatch.PlacedAsync(cluster, Cluster.Pods, stop))
        {
            placed.Add(pod);
            if (--left == 0) return Stopwatch.GetTimestamp();
        }
        throw new UnreachableException("a watch has no end");
    }

    async Task CheckAsync(CancellationToken cancel)
    {
        var pods = (await PodList.ReadAsync(cluster, Cluster.Pods, cancel)).Items;
        var staying = pods.Where(pod => pod.Metadata.DeletionTimestamp is null).Select(Placement).ToHashSet();
        record("pods that were evicted or moved", "", placed.Count(pod => !staying.Contains(Placement(pod))));
        record("rejected writes", "", rejectedWrites);

        List<string> problems = [.. PlacementCheck.Problems(workload, pods)];
        var onNodes = await nodes.ReportAsync(record, cancel);
        var expected = workload.Pods + probeCount;
        if (onNodes != expected) problems.Insert(0, $"the nodes have {onNodes} pods together, instead of {expected}");
        if (problems.Count > 0) throw new IOException($"the placement is wrong: {string.Join("; ", problems.Take(5))}");

        static (string Uid, string? Node) Placement(Pod pod) => (pod.Metadata.Uid, pod.Spec.NodeName);
    }
}
