using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds;

/// <summary>
/// <c>autoscaling/v1</c> has no fields for most metrics or for the behavior. As in Kubernetes, they travel as JSON in annotations, so
/// that a client which sends back what it read loses nothing. The annotations are never stored.
/// </summary>
static class AutoscalerAnnotations
{
    public const string Metrics = "autoscaling.alpha.kubernetes.io/metrics", Behavior = "autoscaling.alpha.kubernetes.io/behavior";

    public static readonly string[] Keys = [Metrics, Behavior];

    /// <summary>Null if the annotation is absent, or is not the list or object that it should be.</summary>
    public static JsonNode? Read(JsonObject root, string key)
    {
        if (root.Below("metadata", "annotations", key) is not { } text) return null;
        try
        {
            return (key, JsonNode.Parse(text.AsText(), documentOptions: new() { AllowDuplicateProperties = false })) switch
            {
                (Metrics, JsonArray metrics) when metrics.All(metric => metric is JsonObject) =>
                    new JsonArray([.. metrics.Select(metric => Convert(metric, toV1: false))]),
                (Behavior, JsonObject behavior) => WithInitials(behavior, char.ToLowerInvariant),
                _ => null,
            };
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>Both values are in the form of <c>autoscaling/v2</c>.</summary>
    public static void Write(JsonObject root, IEnumerable<JsonNode?> metrics, JsonNode? behavior)
    {
        var converted = new JsonArray([.. metrics.Select(metric => Convert(metric, toV1: true))]);
        Set(root, Metrics, converted.Count == 0 ? null : converted.ToJsonString());
        // Kubernetes writes its internal Go type here, whose fields start with capitals.
        Set(root, Behavior, WithInitials(behavior, char.ToUpperInvariant)?.ToJsonString());
    }

    /// <param name="value">Null removes the annotation.</param>
    public static void Set(JsonObject root, string key, string? value)
    {
        if (root["metadata"] is not JsonObject metadata) return;
        if (value is not null) (metadata["annotations"] ??= new JsonObject())[key] = value;
        else if (metadata["annotations"] is JsonObject all && all.Remove(key) && all.Count == 0) metadata.Remove("annotations");
    }

    /// <summary>Where each version keeps the fields of a metric's source. If v1 has two targets, the first counts.</summary>
    static (string V1, string V2)[] FieldsOf(string source) => source switch
    {
        "pods" => [("metricName", "metric.name"), ("targetAverageValue", "target.averageValue"), ("selector", "metric.selector")],
        "object" =>
        [
            ("target", "describedObject"), ("metricName", "metric.name"), ("selector", "metric.selector"),
            ("averageValue", "target.averageValue"), ("targetValue", "target.value"),
        ],
        "external" =>
        [
            ("metricName", "metric.name"), ("metricSelector", "metric.selector"),
            ("targetValue", "target.value"), ("targetAverageValue", "target.averageValue"),
        ],
        _ =>
        [
            ("name", "name"), ("targetAverageUtilization", "target.averageUtilization"), ("targetAverageValue", "target.averageValue"),
            ("container", "container"),
        ],
    };

    static JsonObject Convert(JsonNode? metric, bool toV1)
    {
        var converted = new JsonObject();
        foreach (var (key, value) in metric as JsonObject ?? [])
            converted[key] = value is not JsonObject source ? value?.DeepClone() : toV1 ? ToV1(key, source) : ToV2(key, source);
        return converted;
    }

    static JsonObject ToV1(string kind, JsonObject source)
    {
        var converted = new JsonObject();
        foreach (var (v1, v2) in FieldsOf(kind))
            if (source.Below(v2.Split('.')) is { } value) converted[v1] = value.DeepClone();
        // v1 has no type of target, so of two values only the one that counts may stay.
        if (kind != "pods" && source.Below("target", "value") is not null && source.Below("target", "averageValue") is not null)
            converted.Remove(source.Below("target", "type").AsText() != "Value" ? "targetValue"
                : kind == "object" ? "averageValue" : "targetAverageValue");
        return converted;
    }

    static JsonObject ToV2(string kind, JsonObject source)
    {
        var converted = new JsonObject();
        foreach (var (v1, v2) in FieldsOf(kind))
        {
            if (source[v1]?.DeepClone() is not { } value) continue;
            if (v2.Split('.') is not [var parent, var field]) converted[v2] = value;
            else if (parent == "target") converted[parent] ??= new JsonObject { ["type"] = TargetType(field), [field] = value };
            else (converted[parent] ??= new JsonObject())[field] = value;
        }
        return converted;
    }

    static string TargetType(string field) => field switch { "value" => "Value", "averageValue" => "AverageValue", _ => "Utilization" };

    /// <summary>A copy with another first letter in each key, and without null fields.</summary>
    static JsonNode? WithInitials(JsonNode? node, Func<char, char> initial)
    {
        if (node is JsonArray items) return new JsonArray([.. items.Select(item => WithInitials(item, initial))]);
        if (node is not JsonObject fields) return node?.DeepClone();
        var copy = new JsonObject();
        foreach (var (key, value) in fields)
            if (key.Length > 0 && value is not null) copy[initial(key[0]) + key[1..]] = WithInitials(value, initial);
        return copy;
    }
}
