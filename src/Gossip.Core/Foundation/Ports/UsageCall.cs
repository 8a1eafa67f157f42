using System.Collections.Immutable;
using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>Has the driver measure what pods use, on whichever nodes they run. It responds with <see cref="UsageMeasured"/>.</summary>
sealed record UsageCall(ulong Number, ImmutableArray<PodRun> Pods) : HostCall(Number)
{
    /// <summary>Further metrics to read.</summary>
    public ImmutableArray<MetricQuery> Queries { get; init; } = [];
}

/// <param name="Pods">Those whose nodes responded.</param>
sealed record UsageMeasured(ulong Number, ImmutableArray<(PodRun Pod, ImmutableArray<ContainerUsage> Containers)> Pods) : PodReport
{
    public ImmutableArray<(MetricQuery Query, MetricReading Reading)> Readings { get; init; } = [];
}
