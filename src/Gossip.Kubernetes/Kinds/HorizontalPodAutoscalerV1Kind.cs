using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>
/// The same HorizontalPodAutoscalers in their older version, which knows the use of cpu alone. <c>kubectl autoscale</c> writes it.
/// </summary>
[method: SetsRequiredMembers]
sealed class HorizontalPodAutoscalerV1Kind() : StoredKind(typeof(V1HorizontalPodAutoscaler), "hpa")
{
    const string Percentage = "targetCPUUtilizationPercentage";

    public static readonly HorizontalPodAutoscalerV1Kind Instance = new();

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new AutoscalerRule()];

    public override IReadOnlyList<Column> Columns => HorizontalPodAutoscalerKind.Instance.Columns;

    public override JsonObject Normalize(JsonObject root)
    {
        if (root["spec"] is not JsonObject { } spec || spec[Percentage] is not { } percentage) return root;
        var normal = (JsonObject)root.DeepClone();
        spec = (JsonObject)normal["spec"]!;
        spec.Remove(Percentage);
        spec["metrics"] = new JsonArray(new JsonObject
        {
            ["type"] = "Resource",
            ["resource"] = new JsonObject
            {
                ["name"] = "cpu",
                ["target"] = new JsonObject { ["type"] = "Utilization", ["averageUtilization"] = percentage.DeepClone() },
            },
        });
        return normal;
    }

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster) => Denormalize(base.Show(held, cluster));

    protected override JsonObject Denormalize(JsonObject root)
    {
        root["apiVersion"] = ApiVersion;
        if (root["status"] is JsonObject status && status.Remove("conditions") | status.Remove("currentMetrics", out var measured)
            && (measured as JsonArray)?.FirstOrDefault(IsCpu).Below("resource", "current", "averageUtilization") is { } current)
            status["currentCPUUtilizationPercentage"] = current.DeepClone();
        if (root["spec"] is not JsonObject spec || !spec.Remove("metrics", out var metrics)) return root;
        var cpu = (metrics as JsonArray ?? []).FirstOrDefault(IsCpu);
        if (cpu.Below("resource", "target", "averageUtilization") is { } percentage) spec[Percentage] = percentage.DeepClone();
        return root;
    }

    static bool IsCpu(JsonNode? metric) => metric.Below("resource", "name").AsText() == "cpu";
}
