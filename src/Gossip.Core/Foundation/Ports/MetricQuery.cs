using System.Collections.Immutable;
using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>Where an autoscaler's metric comes from. The numbers are on the wire.</summary>
enum MetricSource : byte
{
    CustomApi,
    ExternalApi,
    Connections,
    Requests,
    Backlog,

    /// <summary>A value for each recent caller of a Service that may sleep: the seconds since its last connection was open.</summary>
    Callers,
}

/// <summary>A metric other than CPU and memory.</summary>
/// <param name="Subject">What it describes, in the autoscaler's namespace: an object, <see cref="AllPods"/>, a queue, or nothing.</param>
/// <param name="Group">The API group of the subject's kind.</param>
/// <param name="Selector">Selects series of the metric, as in a URL.</param>
sealed record MetricQuery(
    MetricSource Source, string Name, ObjectName Subject, string Group = "", string Selector = "", string PodSelector = "")
{
    /// <summary>The subject's name for the pods that <see cref="PodSelector"/> selects.</summary>
    public const string AllPods = "*";

    /// <summary>The nodes count it themselves, so it is always current.</summary>
    public bool IsBuiltIn => Source is not (MetricSource.CustomApi or MetricSource.ExternalApi);
}

/// <param name="Pod">Empty unless the query is for <see cref="MetricQuery.AllPods"/>.</param>
/// <param name="Milli">In thousandths.</param>
readonly record struct MetricValue(string Pod, long Milli);

/// <summary>The result of a <see cref="MetricQuery"/>.</summary>
/// <param name="Problem">Why values are missing; empty if none is. The others are then a lower bound.</param>
sealed record MetricReading(ImmutableArray<MetricValue> Values, string Problem = "")
{
    /// <summary>It goes into the autoscaler's status, and may quote an adapter.</summary>
    public const int MaxProblemBytes = 400;

    /// <summary>In thousandths.</summary>
    public long Total => long.CreateSaturating(Values.Sum(value => (decimal)value.Milli));

    public static MetricReading Of(long count) => new([new MetricValue("", count * 1000)]);

    public static MetricReading Failed(string problem) => new([], problem);
}
