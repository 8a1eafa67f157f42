using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Workloads.Scaling;

/// <summary>A pod of the target, and where it runs; null while it has no node.</summary>
readonly record struct ScaledPod(Slot Slot, Admission? Placed)
{
    public bool IsReady => Placed is { Status: { Phase: PodPhase.Running, Ready: true } };
}

/// <summary>One decision of a HorizontalPodAutoscaler, which it explains in its status with Kubernetes' conditions.</summary>
sealed class ScalingDecision(ScalingTerms terms, ScalingStatus status, ScalingHistory history, Now now)
{
    const string AbleToScale = "AbleToScale", ScalingActive = "ScalingActive";

    /// <summary>What happened, if it is worth an event.</summary>
    public ControllerEvent? Event { get; private set; }

    /// <summary>The first measurement of CPU never has a value, which is not worth an event.</summary>
    public bool IsFirst { get; init; }

    /// <summary>Nor is any missing value just after the target has woken.</summary>
    public bool IsWaking { get; init; }

    public void LeaveAsleep(int current)
    {
        status.SetCondition(ScalingActive, false, "ScalingDisabled", "scaling is disabled while the target sleeps");
        status.SetMetrics([]);
        status.SetReplicas(current, current);
    }

    public void FailToFind() => Fail(AbleToScale, "FailedGetScale",
        $"the HPA controller was unable to get the target's current scale: {terms.Target.Kind} \"{terms.Target.Name}\" "
        + "does not exist, or is not a Deployment, StatefulSet, ReplicaSet or ReplicationController");

    /// <param name="rival">Another autoscaler of the same target, if there is one.</param>
    /// <returns>The replica count that the target is to have.</returns>
    public int Decide(int current, MetricResult[] results, string? rival)
    {
        status.SetCondition(AbleToScale, true, "SucceededGetScale", "the HPA controller was able to get the target's current scale");
        var (next, why) = (current, "");
        if (current == 0)
            status.SetCondition(
                ScalingActive, false, "ScalingDisabled", "scaling is disabled since the replica count of the target is zero");
        else if (current > terms.Max) (next, why) = (terms.Max, "Current number of replicas above Spec.MaxReplicas");
        else if (current < terms.Min) (next, why) = (terms.Min, "Current number of replicas below Spec.MinReplicas");
        else if (rival is not null) Fail(ScalingActive, "AmbiguousSelector", $"the target's pods are also controlled by the HPA {rival}");
        else if (Recommend(current, results) is var (recommendation, metric))
        {
            next = Normalize(current, recommendation);
            why = next > current ? $"{metric} above target" : "All metrics below target";
        }
        status.SetReplicas(current, next);
        if (next == current) return next;
        history.Changed(next - current, now.Monotonic);
        var size = next.ToString(CultureInfo.InvariantCulture);
        status.SetCondition(AbleToScale, true, "SucceededRescale", $"the HPA controller was able to update the target scale to {size}");
        Event = new ControllerEvent(false, "SuccessfulRescale", $"New size: {size}; reason: {why}");
        return next;
    }

    /// <summary>The greatest count that a metric needs. A metric without a value may need more, so it prevents a scale-down.</summary>
    (int Replicas, string Metric)? Recommend(int current, MetricResult[] results)
    {
        status.SetMetrics(results);
        var greatest = results.MaxBy(one => one.Measure?.Replicas ?? -1)!;
        if (results.FirstOrDefault(one => !one.IsComplete) is { } failed && !(greatest.Measure?.Replicas >= current))
        {
            Fail(ScalingActive, $"FailedGet{failed.Metric.Type}Metric", "the HPA was unable to compute the replica count: "
                + (failed.Problem ?? "did not receive metrics for targeted pods (pods might be unready)"));
            if (IsWaking || (IsFirst && failed.Problem is null)) Event = null;
            return null;
        }
        var name = greatest.Metric.Description;
        status.SetCondition(ScalingActive, true, "ValidMetricFound", $"the HPA was able to calculate a replica count from {name}");
        return (greatest.Measure!.Value.Replicas, name);
    }

    int Normalize(int current, int recommendation)
    {
        var stable = history.Stabilize(terms, current, recommendation, now.Monotonic);
        var (reason, message) = stable == recommendation ? ("ReadyForNewScale", "recommended size matches current size")
            : stable > recommendation ? ("ScaleDownStabilized", "recent recommendations were higher than current one")
            : ("ScaleUpStabilized", "recent recommendations were lower than current one");
        status.SetCondition(AbleToScale, true, reason, message);
        var (next, limit) = history.Limit(terms, current, stable, now.Monotonic);
        status.SetCondition("ScalingLimited", limit is not null, limit ?? "DesiredWithinRange", limit switch
        {
            "TooManyReplicas" => "the desired replica count is more than the maximum replica count",
            "TooFewReplicas" => "the desired replica count is less than the minimum replica count",
            "ScaleUpLimit" => "the desired replica count is increasing faster than the maximum scale rate",
            "ScaleDownLimit" => "the desired replica count is decreasing faster than the maximum scale rate",
            _ => "the desired count is within the acceptable range",
        });
        return next;
    }

    void Fail(string condition, string reason, string message)
    {
        status.SetCondition(condition, false, reason, message);
        Event = new ControllerEvent(true, reason, message);
    }
}
