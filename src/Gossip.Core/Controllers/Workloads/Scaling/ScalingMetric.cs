using System.Text.Json;
using Gossip.Core.Ports;

namespace Gossip.Core.Workloads.Scaling;

/// <summary>One of an autoscaler's metrics, with its target.</summary>
/// <param name="Resource">Empty for the types <c>Pods</c>, <c>Object</c> and <c>External</c>.</param>
/// <param name="Container">The one that counts; empty for all.</param>
/// <param name="Utilization">In percent of the pods' requests; null for another kind of target.</param>
/// <param name="Average">The target for each pod: in bytes of memory, and otherwise in thousandths.</param>
sealed record ScalingMetric(string Type, string Resource, string Container, int? Utilization, long Average)
{
    /// <summary>A target of the type <c>Value</c>, in thousandths.</summary>
    public long? Total { get; init; }

    /// <summary>Null for a resource, and with a <see cref="Problem"/>.</summary>
    public MetricQuery? Query { get; init; }

    /// <summary>Why its spec makes no query.</summary>
    public string? Problem { get; init; }

    /// <summary>The spec's <c>pods</c>, <c>object</c> or <c>external</c>, parts of which the status repeats.</summary>
    public JsonElement Source { get; init; }

    public bool IsCpu => Resource == "cpu";
    public bool IsBuiltIn => Query is { IsBuiltIn: true };

    /// <summary>For conditions and events.</summary>
    public string Description => Query is null
        ? $"{Resource} resource{(Utilization is null ? "" : " utilization (percentage of request)")}"
        : $"{(Type == "Object" ? Query.Subject.Kind : Type.ToLowerInvariant())} metric {Query.Name}"
            + (Query.Selector.Length > 0 ? $"({Query.Selector})" : "");

    public bool Counts(string container) => Container.Length == 0 || Container == container;
}
