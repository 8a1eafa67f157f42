using System.Collections.Immutable;
using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>One sample of the CPU and memory in use. CPU is the mean since the sample before.</summary>
/// <param name="Size">Of the machine, or of the container that limits the node.</param>
/// <param name="Used">By all programs there, including the pods.</param>
/// <param name="Pods">The latest figure of each pod that has one. In-process pods have none.</param>
sealed record LoadMeasured(Load Size, Load Used, ImmutableArray<PodSample> Pods) : PodReport
{
    /// <summary>The node shows the condition MemoryPressure.</summary>
    public bool IsMemoryLow { get; init; }
}

readonly record struct PodSample(PodRun Pod, Load Used);
