using System.Collections.Concurrent;
using System.Collections.Immutable;
using Docker.DotNet.Models;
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
        return new PodStatistics(
            pod.Launch, containers.DrainToImmutable(), [.. pause?.Networks?.Select(one => Of(one.Key, one.Value)) ?? []],
            pod.Volumes.MeasureClaims());
    }

    async Task<ContainerStatistics?> TryMeasureAsync(DockerContainer container, CancellationToken cancel)
    {
        if (await TryReadAsync(container.Id, cancel).ConfigureAwait(false) is not { CPUStats.CPUUsage.TotalUsage: > 0 } stats) return null;
        try
        {
            return Of(container, stats, await access.MemoryOfAsync(container, stats, cancel).ConfigureAwait(false));
        }
        catch (EngineFault)
        {
            return null;
        }
    }

    async Task<ContainerStatsResponse?> TryReadAsync(string id, CancellationToken cancel)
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
    static ContainerStatistics Of(DockerContainer container, ContainerStatsResponse stats, MemoryStat memory)
    {
        return new ContainerStatistics(ContainerAccess.UsageOf(container.Name, stats, memory), container.StartedAt)
        {
            Memory = (long?)stats.MemoryStats?.Usage,
            WorkingSet = ContainerAccess.WorkingSetOf(stats, memory),
            Anonymous = memory.Anonymous,
            Cache = memory.Cache,
            OomKills = 0,
            Throttling = stats.CPUStats?.ThrottlingData is { Periods: > 0 } limit
                ? new CpuThrottling((long)limit.Periods, (long)limit.ThrottledPeriods, TimeSpan.FromTicks((long)limit.ThrottledTime / 100))
                : null,
        };
    }

    /// <summary>Podman 4 counts only bytes, and reports 0 for the rest.</summary>
    static InterfaceStatistics Of(string name, NetworkStats stats) => stats.RxPackets + stats.TxPackets == 0
        ? new(name, new((long)stats.RxBytes, null, null, null), new((long)stats.TxBytes, null, null, null))
        : new(
            name, new((long)stats.RxBytes, (long)stats.RxPackets, (long)stats.RxErrors, (long)stats.RxDropped),
            new((long)stats.TxBytes, (long)stats.TxPackets, (long)stats.TxErrors, (long)stats.TxDropped));
}
