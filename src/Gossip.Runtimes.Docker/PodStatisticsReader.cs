using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Runtimes.Docker;

/// <summary>Measures all pods for a scrape, with one request to the engine for each container.</summary>
sealed class PodStatisticsReader(ConcurrentDictionary<PodRun, DockerPod> pods, ContainerAccess access)
{
    const int PodsAtOnce = 8;

    public async Task<ImmutableArray<PodStatistics>> ReadAsync(CancellationToken cancel)
    {
        var read = new ConcurrentQueue<PodStatistics>();
        var started = pods.Values.Where(pod => pod.Containers().Length > 0 && !pod.Folder.Rests && !pod.IsSuspended);
        await Parallel.ForEachAsync(
            started, new ParallelOptions { MaxDegreeOfParallelism = PodsAtOnce, CancellationToken = cancel },
            async (pod, token) => read.Enqueue(await ReadAsync(pod, token).ConfigureAwait(false))).ConfigureAwait(false);
        return [.. read];
    }

    async Task<PodStatistics> ReadAsync(DockerPod pod, CancellationToken cancel)
    {
        var containers = ImmutableArray.CreateBuilder<ContainerStatistics>();
        foreach (var container in pod.Containers().Where(container => container.End is null))
            if (await TryMeasureAsync(container, cancel).ConfigureAwait(false) is { } measured) containers.Add(measured);
        var pause = pod.Launch.Template.HostNetwork || pod.Pause.Length == 0
            ? null
            : await TryReadAsync(pod.Pause, cancel).ConfigureAwait(false);
        var networks = pause?["networks"];
        return new PodStatistics(
            pod.Launch, containers.DrainToImmutable(), [.. networks?.Keys.Select(name => Of(name, networks[name])) ?? []],
            pod.Volumes.MeasureClaims());
    }

    async Task<ContainerStatistics?> TryMeasureAsync(DockerContainer container, CancellationToken cancel)
    {
        var stats = await TryReadAsync(container.Id, cancel).ConfigureAwait(false);
        if (stats is null || ContainerAccess.CpuTimeOf(stats) == TimeSpan.Zero) return null;
        try
        {
            return Of(container, stats, await access.MemoryOfAsync(container, stats, cancel).ConfigureAwait(false));
        }
        catch (EngineFault)
        {
            return null;
        }
    }

    async Task<EngineJson?> TryReadAsync(string id, CancellationToken cancel)
    {
        try
        {
            return await access.StatsAsync(id, cancel).ConfigureAwait(false);
        }
        catch (EngineFault)
        {
            return null; // the container has just ended, or the engine is away
        }
    }

    /// <summary>The engine counts no kills inside a container. The node adds those that ended one.</summary>
    static ContainerStatistics Of(DockerContainer container, EngineJson stats, MemoryStat memory)
    {
        var limit = stats["cpu_stats"]["throttling_data"];
        return new ContainerStatistics(ContainerAccess.UsageOf(container.Name, stats, memory), container.StartedAt)
        {
            Memory = stats["memory_stats"]["usage"].Number ?? 0,
            WorkingSet = ContainerAccess.WorkingSetOf(stats, memory),
            Anonymous = memory.Anonymous,
            Cache = memory.Cache,
            OomKills = 0,
            Throttling = limit["periods"].Number is > 0 and var periods
                ? new CpuThrottling(periods, limit["throttled_periods"].Number ?? 0, ContainerAccess.Nanoseconds(limit["throttled_time"]))
                : null,
        };
    }

    /// <summary>Podman 4 counts only bytes, and reports 0 for the rest.</summary>
    static InterfaceStatistics Of(string name, EngineJson stats)
    {
        var hasDetails = Count("rx_packets") + Count("tx_packets") > 0;
        return new(
            name, new(Count("rx_bytes"), Detail("rx_packets"), Detail("rx_errors"), Detail("rx_dropped")),
            new(Count("tx_bytes"), Detail("tx_packets"), Detail("tx_errors"), Detail("tx_dropped")));

        long Count(string field) => stats[field].Number ?? 0;
        long? Detail(string field) => hasDetails ? Count(field) : null;
    }
}
