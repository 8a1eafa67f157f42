using System.Collections.Immutable;
using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>A runtime that can measure more of its pods than <see cref="IPodRuntime.UsageAsync"/> returns.</summary>
interface IPodStatistics
{
    /// <summary>Of all its pods. What cannot be measured now, as while an engine is away, is left out.</summary>
    Task<ImmutableArray<PodStatistics>> ReadStatisticsAsync(CancellationToken cancel);
}

/// <param name="Containers">Those that run.</param>
/// <param name="Interfaces">Empty for a pod that shares the machine's network.</param>
sealed record PodStatistics(
    PodLaunch Launch, ImmutableArray<ContainerStatistics> Containers, ImmutableArray<InterfaceStatistics> Interfaces,
    ImmutableArray<ClaimStatistics> Claims);

/// <summary>Of one attempt of a container, since its start. Null is what the runtime cannot measure. Memory is in bytes.</summary>
sealed record ContainerStatistics(ContainerUsage Usage, WallTime? StartedAt)
{
    /// <summary>With all of its file cache.</summary>
    public long? Memory { get; init; }

    /// <summary>As the kubelet has it: without the inactive files.</summary>
    public long? WorkingSet { get; init; }

    public long? Anonymous { get; init; }
    public long? Cache { get; init; }

    /// <summary>Processes that the kernel killed for lack of memory, while the container went on.</summary>
    public long? OomKills { get; init; }

    /// <summary>Null without an enforced CPU limit.</summary>
    public CpuThrottling? Throttling { get; init; }
}

/// <param name="Periods">Of the CPU quota, in which the container wanted to run.</param>
readonly record struct CpuThrottling(long Periods, long ThrottledPeriods, TimeSpan Throttled);

sealed record InterfaceStatistics(string Name, InterfaceTraffic Received, InterfaceTraffic Transmitted);

readonly record struct InterfaceTraffic(long Bytes, long? Packets, long? Errors, long? Dropped);

/// <summary>The file system that holds a claim's files, in bytes.</summary>
sealed record ClaimStatistics(string Claim, long Capacity, long Used, long Available);
