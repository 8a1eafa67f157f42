using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Templates;

namespace Gossip.Core.Workloads.Scaling;

/// <summary>What the pods of one workload use. Runtimes count CPU time since a container's start, so it takes two measurements.</summary>
sealed class PodMeter
{
    /// <summary>So long after its start, a pod's CPU counts only if it was ready throughout the measurement.</summary>
    static readonly TimeSpan CpuInitialization = TimeSpan.FromMinutes(5);

    /// <summary>A pod that is not ready, and has not changed since this long after its start, was never ready.</summary>
    static readonly TimeSpan InitialReadinessDelay = TimeSpan.FromSeconds(30);

    Dictionary<PodRun, ImmutableArray<ContainerUsage>> before = [], latest = []; // looked up only
    Instant latestAt;
    TimeSpan window;

    /// <summary>There are two measurements.</summary>
    public bool IsWarm { get; private set; }

    public void Take(UsageMeasured measured, Instant now)
    {
        (before, latest, window, IsWarm) = (latest, [], now - latestAt, latestAt != default);
        latestAt = now;
        foreach (var (pod, containers) in measured.Pods) latest[pod] = containers;
    }

    /// <summary>The containers whose usage and requests count: those that run as long as the pod does.</summary>
    public static IEnumerable<ContainerSpec> ContainersOf(PodTemplate pod, ScalingMetric metric) =>
        pod.AllContainers.Where(one => one.Role is ContainerRole.Main or ContainerRole.Sidecar && metric.Counts(one.Name));

    public static long RequestOf(ContainerSpec container, ScalingMetric metric) =>
        metric.IsCpu ? container.Requests.Cpu.Value : container.Requests.Memory.Value;

    /// <param name="placed">Null for a pod without a node.</param>
    public PodLoad Of(PodTemplate pod, Admission? placed, ScalingMetric metric, WallTime now)
    {
        var requested = ContainersOf(pod, metric).Sum(container => RequestOf(container, metric));
        if (placed is not { Status: { Phase: PodPhase.Running } status }) return new PodLoad(null, requested, IsStarting: true);
        ContainerUsage[] used = [.. latest.GetValueOrDefault(placed.Run, []).Where(one => metric.Counts(one.Container))];
        if (used.Length == 0) return new PodLoad(null, requested);
        if (!metric.IsCpu) return new PodLoad(used.Sum(one => one.Memory.Value), requested);
        if (!before.TryGetValue(placed.Run, out var earlier) || window <= TimeSpan.Zero) return new PodLoad(null, requested);
        var isStarting = Between(status.StartedAt, now) < CpuInitialization
            ? !status.Ready || Between(status.ReadySince, now) < window
            : !status.Ready && Between(status.StartedAt, status.ReadySince) < InitialReadinessDelay;
        return new PodLoad((long)(1000 * used.Sum(one => CpuSince(one, earlier) / window)), requested, isStarting);
    }

    static TimeSpan Between(WallTime from, WallTime to) => TimeSpan.FromMilliseconds(to.UnixMilliseconds - from.UnixMilliseconds);

    /// <summary>A container that has restarted counts from zero.</summary>
    static TimeSpan CpuSince(ContainerUsage now, ImmutableArray<ContainerUsage> earlier)
    {
        var known = earlier.FirstOrDefault(one => one.Container == now.Container)?.Cpu ?? TimeSpan.Zero;
        return known <= now.Cpu ? now.Cpu - known : now.Cpu;
    }
}
