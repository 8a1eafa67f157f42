namespace Gossip.Core.Workloads.Scaling;

/// <summary>A pod's part in a metric, in thousandths or bytes.</summary>
/// <param name="Used">Null if it was not measured.</param>
/// <param name="IsStarting">What it uses says nothing yet about the load.</param>
readonly record struct PodLoad(long? Used, long Requested, bool IsStarting = false);

/// <summary>How pods stand to one metric, and how many replicas would meet it.</summary>
/// <param name="Average">Of the pods that were measured. For a target of the type <c>Value</c>, the whole value.</param>
/// <param name="Utilization">In percent of their requests; null for a target that is an amount.</param>
readonly record struct ScalingMeasure(int Replicas, long Average, int? Utilization)
{
    /// <summary>
    /// Kubernetes' algorithm. Pods that are starting or were not measured are assumed to speak against a change: they use nothing on the
    /// way up, and on the way down the unmeasured use all that they request.
    /// </summary>
    /// <param name="current">The target's <c>spec.replicas</c>. During a rollout there are more pods than that.</param>
    /// <returns>Null if no pod was measured.</returns>
    public static ScalingMeasure? Of(ScalingMetric metric, ScalingTerms terms, int current, IReadOnlyCollection<PodLoad> pods)
    {
        List<PodLoad> counted = [.. pods.Where(pod => pod is { IsStarting: false, Used: not null })];
        if (counted.Count == 0) return null;
        var (ratio, utilization) = Ratio(metric, counted);
        var measure = new ScalingMeasure(current, (long)counted.Average(pod => (double)pod.Used!.Value), utilization);
        var measured = counted.Count;
        if (ratio > 1) counted.AddRange(pods.Where(pod => pod.IsStarting || pod.Used is null).Select(pod => pod with { Used = 0 }));
        else if (ratio < 1)
            counted.AddRange(pods.Where(pod => pod is { IsStarting: false, Used: null }).Select(pod => pod with
            {
                Used = metric.Utilization is { } percent ? (long)(pod.Requested * (Math.Max(100, percent) / 100.0)) : metric.Average,
            }));
        var (assumed, _) = Ratio(metric, counted);
        if (IsMet(assumed, terms) || ratio > 1 != assumed > 1) return measure;
        var replicas = RoundUp(assumed * counted.Count);
        var isReversed = counted.Count > measured && (assumed > 1 ? replicas < current : replicas > current);
        return isReversed ? measure : measure with { Replicas = replicas };
    }

    /// <summary>Kubernetes' algorithm for a metric that has one value for the whole workload.</summary>
    /// <param name="pods">How many the target has, ready or not.</param>
    public static ScalingMeasure OfTotal(ScalingMetric metric, ScalingTerms terms, int current, long total, int pods, int ready)
    {
        if (metric.Total is { } target)
        {
            var ratio = (double)total / target;
            return new ScalingMeasure(IsMet(ratio, terms) ? current : RoundUp(ratio * ready), total, null);
        }
        var needed = (double)total / metric.Average;
        var replicas = pods > 0 && IsMet(needed / pods, terms) ? pods : RoundUp(needed);
        return new ScalingMeasure(replicas, (long)Math.Ceiling((double)total / Math.Max(1, pods)), null);
    }

    static bool IsMet(double ratio, ScalingTerms terms) => ratio <= 1 + terms.Up.Tolerance && ratio >= 1 - terms.Down.Tolerance;

    static int RoundUp(double replicas) => (int)Math.Clamp(Math.Ceiling(replicas), 0, int.MaxValue);

    static (double Ratio, int? Utilization) Ratio(ScalingMetric metric, List<PodLoad> pods)
    {
        var used = pods.Sum(pod => (double)pod.Used!.Value);
        if (metric.Utilization is not { } target) return (used / pods.Count / metric.Average, null);
        var percent = (int)Math.Min(int.MaxValue, 100 * used / pods.Sum(pod => (double)pod.Requested));
        return ((double)percent / target, percent);
    }
}
