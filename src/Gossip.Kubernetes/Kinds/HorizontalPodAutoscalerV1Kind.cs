using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>
/// The same HorizontalPodAutoscalers in their older version, which has a field only for CPU. <c>kubectl autoscale</c> writes it.
/// </summary>
[method: SetsRequiredMembers]
sealed class HorizontalPodAutoscalerV1Kind() : StoredKind(typeof(V1HorizontalPodAutoscaler), "hpa")
{
    const string Percentage = "targetCPUUtilizationPercentage";

    public static readonly HorizontalPodAutoscalerV1Kind Instance = new();

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new AutoscalerRule(), new AutoscalerAnnotationsRule()];

    public override IReadOnlyList<Column> Columns => HorizontalPodAutoscalerKind.Instance.Columns;

    public override JsonObject Normalize(JsonObject root)
    {
        var normal = (JsonObject)root.DeepClone();
        if (normal["spec"] is not JsonObject spec) return normal;
        var metrics = AutoscalerAnnotations.Read(root, AutoscalerAnnotations.Metrics) as JsonArray ?? [];
        if (spec.Remove(Percentage, out var percentage) && percentage is not null) metrics.Add((JsonNode)CpuMetric(percentage));
        if (metrics.Count > 0) spec["metrics"] = metrics;
        if (AutoscalerAnnotations.Read(root, AutoscalerAnnotations.Behavior) is { } behavior) spec["behavior"] ??= behavior;
        foreach (var key in AutoscalerAnnotations.Keys) AutoscalerAnnotations.Set(normal, key, null);
        return normal;
    }

    static JsonObject CpuMetric(JsonNode percentage) => new()
    {
        ["type"] = "Resource",
        ["resource"] = new JsonObject
        {
            ["name"] = "cpu",
            ["target"] = new JsonObject { ["type"] = "Utilization", ["averageUtilization"] = percentage },
        },
    };

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster) => Denormalize(base.Show(held, cluster));

    protected override JsonObject Denormalize(JsonObject root)
    {
        root["apiVersion"] = ApiVersion;
        if (root["status"] is JsonObject status && status.Remove("conditions") | status.Remove("currentMetrics", out var measured)
            && (measured as JsonArray)?.FirstOrDefault(IsCpu).Below("resource", "current", "averageUtilization") is { } current)
            status["currentCPUUtilizationPercentage"] = current.DeepClone();
        if (root["spec"] is not JsonObject spec) return root;
        spec.Remove("metrics", out var listed);
        spec.Remove("behavior", out var behavior);
        var metrics = listed as JsonArray ?? [];
        var cpu = metrics.LastOrDefault(metric => IsCpu(metric) && UtilizationOf(metric) is not null);
        if (UtilizationOf(cpu) is { } percentage) spec[Percentage] = percentage.DeepClone();
        AutoscalerAnnotations.Write(root, metrics.Where(metric => metric != cpu), behavior);
        return root;
    }

    static JsonNode? UtilizationOf(JsonNode? metric) => metric.Below("resource", "target", "averageUtilization");

    static bool IsCpu(JsonNode? metric) => metric.Below("resource", "name").AsText() == "cpu";
}
