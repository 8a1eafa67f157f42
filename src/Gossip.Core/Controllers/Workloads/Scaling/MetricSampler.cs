using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Workloads.Scaling;

/// <param name="Measure">Null without a value.</param>
/// <param name="Problem">With a measure, why that is only a lower bound. Null also if no pod has a value yet.</param>
sealed record MetricResult(ScalingMetric Metric, ScalingMeasure? Measure, string? Problem = null)
{
    public bool IsComplete => Measure is not null && Problem is null;
}

/// <summary>
/// Decides which metrics of one autoscaler are due, and what each recommends. Built-in metrics are read in every round. The others are
/// averages over time, so they are read in a full round every 15 s, and their recommendations stand until the next.
/// </summary>
sealed class MetricSampler
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(15), BuiltInPeriod = TimeSpan.FromSeconds(2);

    readonly PodMeter meter = new();
    MetricResult[]? last;
    Instant fullRoundAt;

    public bool IsFullRound { get; private set; }

    /// <inheritdoc cref="PodMeter.IsWarm"/>
    public bool IsWarm => meter.IsWarm;

    public static TimeSpan PeriodOf(ScalingTerms terms) => terms.Metrics.Any(metric => metric.IsBuiltIn) ? BuiltInPeriod : Period;

    /// <summary>The spec has changed, so the next round is a full one.</summary>
    public void Reset() => last = null;

    public UsageCall Begin(ulong number, ScalingTerms terms, ScaledPod[] pods, string podSelector, Instant now)
    {
        IsFullRound = last is null || PeriodOf(terms) == Period || now - fullRoundAt >= Period;
        var due = terms.Metrics.Where(IsDue).ToArray();
        var measured = due.Any(metric => metric.Resource.Length > 0) ? pods : [];
        var queries = due.Select(metric => metric.Query).OfType<MetricQuery>().Distinct();
        return new UsageCall(number, [.. measured.Select(pod => pod.Placed?.Run).OfType<PodRun>()])
        {
            Queries = [.. queries.Select(one => one.Subject.Name == MetricQuery.AllPods ? one with { PodSelector = podSelector } : one)],
        };
    }

    /// <returns>In the order of the spec.</returns>
    public MetricResult[] End(UsageMeasured measured, ScalingTerms terms, int current, ScaledPod[] pods, Now now)
    {
        if (IsFullRound)
        {
            meter.Take(measured, now.Monotonic);
            fullRoundAt = now.Monotonic;
        }
        last = [.. terms.Metrics.Select((metric, at) => !IsDue(metric) && last?.ElementAtOrDefault(at) is { } kept ? kept : Of(metric))];
        return last;

        MetricResult Of(ScalingMetric metric)
        {
            if (ProblemOf(metric, pods) is { } problem) return new MetricResult(metric, null, problem);
            if (metric.Query is not null) return OfQuery(metric, measured, terms, current, pods);
            PodLoad[] loads = [.. pods.Select(pod => meter.Of(pod.Slot.Template, pod.Placed, metric, now.Wall))];
            return new MetricResult(metric, ScalingMeasure.Of(metric, terms, current, loads));
        }
    }

    bool IsDue(ScalingMetric metric) => IsFullRound || metric.IsBuiltIn;

    static MetricResult OfQuery(ScalingMetric metric, UsageMeasured measured, ScalingTerms terms, int current, ScaledPod[] pods)
    {
        var reading = measured.Readings.FirstOrDefault(one => one.Query with { PodSelector = "" } == metric.Query).Reading;
        var problem = reading is { Problem.Length: > 0 } ? $"unable to get {metric.Description}: {reading.Problem}" : null;
        if (reading is not { Values.Length: > 0 }) return new MetricResult(metric, null, problem);
        if (metric.Type != "Pods")
        {
            var measure = ScalingMeasure.OfTotal(metric, terms, current, reading.Total, pods.Length, pods.Count(pod => pod.IsReady));
            return new MetricResult(metric, measure, problem);
        }
        var values = reading.Values.ToLookup(value => value.Pod, value => (long?)value.Milli, StringComparer.Ordinal);
        var loads = pods.Select(pod => new PodLoad(
            values[pod.Slot.NameOf(pod.Placed)].FirstOrDefault(), 0, IsStarting: pod.Placed is not { Phase: PodPhase.Running }));
        return new MetricResult(metric, ScalingMeasure.Of(metric, terms, current, [.. loads]), problem);
    }

    static string? ProblemOf(ScalingMetric metric, ScaledPod[] pods)
    {
        if (metric.Problem is not null) return metric.Problem;
        if (metric.Query is not null)
            return (metric.Total ?? metric.Average) > 0 ? null
                : $"the target of {metric.Description} needs a positive {(metric.Type == "Pods" ? "" : "value or ")}averageValue";
        if (metric is not { Type: "Resource" or "ContainerResource", Resource: "cpu" or "memory" })
            return "only the cpu and memory of pods are measured";
        if (metric.Utilization is null) return metric.Average > 0 ? null : "the metric has neither averageUtilization nor averageValue";
        return (
            from pod in pods
            from container in PodMeter.ContainersOf(pod.Slot.Template, metric)
            where PodMeter.RequestOf(container, metric) == 0
            select $"missing request for {metric.Resource} in container {container.Name} of Pod {pod.Slot.NameOf(pod.Placed)}")
            .FirstOrDefault();
    }
}
