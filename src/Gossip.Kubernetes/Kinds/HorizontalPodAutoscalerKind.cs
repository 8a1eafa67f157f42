using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>HorizontalPodAutoscalers: how many copies a workload is to have by what they use.</summary>
[method: SetsRequiredMembers]
sealed class HorizontalPodAutoscalerKind() : StoredKind(typeof(V2HorizontalPodAutoscaler), "hpa")
{
    public static readonly HorizontalPodAutoscalerKind Instance = new();

    public override IReadOnlyList<ManifestRule> Rules { get; } = [new AutoscalerRule()];

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Reference", (one, _) => one.Below("spec", "scaleTargetRef") is { } of
            ? $"{of.Below("kind").AsText()}/{of.Below("name").AsText()}" : "<none>"),
        new("Targets", (one, _) => TargetsOf(one)),
        new("MinPods", (one, _) => one.Below("spec", "minReplicas").AsInteger() ?? 1, Type: "integer"),
        new("MaxPods", (one, _) => Cells.Number(one.Below("spec", "maxReplicas")), Type: "integer"),
        new("Replicas", (one, _) => Cells.Number(one.Below("status", "currentReplicas")), Type: "integer"),
        Column.OfAge,
    ];

    /// <summary>It may have been created in the older version.</summary>
    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        root["apiVersion"] = ApiVersion;
        return root;
    }

    /// <summary>Such as <c>cpu: 20%/50%</c>: what is, and what is to be.</summary>
    static string TargetsOf(JsonObject scaler)
    {
        var current = scaler.Below("status", "currentMetrics") as JsonArray ?? [];
        var wanted = (scaler.Below("spec", "metrics") as JsonArray ?? []).Select((metric, at) =>
        {
            if (metric.Below("type").AsText().ToLowerInvariant() is ("pods" or "object" or "external") and var type)
                return TargetOf(type, metric.Below(type, "target"), current.ElementAtOrDefault(at).Below(type, "current"));
            var resource = ResourceOf(metric);
            var name = resource.Below("name").AsText();
            var known = current.Select(ResourceOf).FirstOrDefault(one => one.Below("name").AsText() == name
                && one.Below("container").AsText() == resource.Below("container").AsText());
            return resource.Below("target", "averageUtilization") is { } share
                ? $"{name}: {(known.Below("current", "averageUtilization") is { } now ? $"{now}%" : "<unknown>")}/{share}%"
                : $"{name}: {(known.Below("current", "averageValue").AsText() is { Length: > 0 } value ? value : "<unknown>")}"
                    + $"/{resource.Below("target", "averageValue")}";
        }).ToArray();
        return wanted.Length switch
        {
            0 => "<none>",
            <= 2 => string.Join(", ", wanted),
            _ => $"{wanted[0]}, {wanted[1]} + {wanted.Length - 2} more...",
        };
    }

    static string TargetOf(string type, JsonNode? target, JsonNode? current)
    {
        var field = target.Below("averageValue") is null ? "value" : "averageValue";
        var suffix = field == "averageValue" && type != "pods" ? " (avg)" : "";
        return $"{current.Below(field)?.ToString() ?? "<unknown>"}/{target.Below(field)}{suffix}";
    }

    static JsonNode? ResourceOf(JsonNode? metric) => metric.Below("resource") ?? metric.Below("containerResource");
}
