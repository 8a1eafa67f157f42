using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Scaling;

/// <summary>What a HorizontalPodAutoscaler tells of itself, in Kubernetes' words.</summary>
static class ScalingStatus
{
    /// <summary>A condition; its time is that of its last change.</summary>
    public static void Say(JsonObject status, string type, bool holds, string reason, string message, DateTimeOffset now)
    {
        if (status["conditions"] is not JsonArray conditions) status["conditions"] = conditions = [];
        var word = holds ? "True" : "False";
        var known = conditions.FirstOrDefault(one => one.Below("type").AsText() == type);
        var since = known.Below("status").AsText() == word ? known.Below("lastTransitionTime").AsText()
            : ShownTime.Of(now.ToUnixTimeMilliseconds());
        var said = new JsonObject
        {
            ["type"] = type, ["status"] = word, ["lastTransitionTime"] = since, ["reason"] = reason, ["message"] = message,
        };
        if (known is null) conditions.Add((JsonNode)said);
        else conditions[conditions.IndexOf(known)] = said;
    }

    public static void Measured(
        JsonObject status, IReadOnlyCollection<(ScalingMetric Metric, ScalingMeasure? Measure)> measures, int replicas, DateTimeOffset now)
    {
        status["currentMetrics"] = new JsonArray([.. measures.Where(one => one.Measure is not null)
            .Select(one => (JsonNode)Show(one.Metric, one.Measure!.Value))]);
        if (replicas == 0) Say(status, "ScalingActive", false, "ScalingDisabled", "scaling is off while the workload has no replicas", now);
        else if (measures.FirstOrDefault(one => one.Measure is null).Metric is { } unknown)
            Say(
                status, "ScalingActive", false, "FailedGetResourceMetric",
                $"the usage of {unknown.Resource} is unknown" + (unknown.Utilization is null ? "" : ", or its pods request none"), now);
        else if (measures.Count == 0)
            Say(status, "ScalingActive", false, "InvalidMetricSourceType", "only cpu and memory are measured", now);
        else Say(status, "ScalingActive", true, "ValidMetricFound", "pod metrics are available", now);
    }

    static JsonObject Show(ScalingMetric metric, ScalingMeasure measure)
    {
        var current = new JsonObject
        {
            ["averageValue"] = metric.Resource == "cpu" ? $"{measure.Average}m" : $"{measure.Average >> 10}Ki",
        };
        if (measure.Utilization is { } share) current["averageUtilization"] = share;
        var source = new JsonObject { ["name"] = metric.Resource, ["current"] = current };
        if (metric.Container.Length == 0) return new JsonObject { ["type"] = "Resource", ["resource"] = source };
        source["container"] = metric.Container;
        return new JsonObject { ["type"] = "ContainerResource", ["containerResource"] = source };
    }
}
