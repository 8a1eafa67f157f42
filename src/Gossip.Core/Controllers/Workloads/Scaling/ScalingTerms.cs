using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Quotas;

namespace Gossip.Core.Workloads.Scaling;

/// <summary>So many pods, or percent of them, may come or go within a period.</summary>
readonly record struct ScalingPolicy(bool IsPercent, int Value, TimeSpan Period);

/// <summary>How fast a workload is scaled in one direction.</summary>
/// <param name="Window">The stabilization window: of the recommendations within it, the most careful counts.</param>
/// <param name="Select">Which policy counts: <c>Max</c>, <c>Min</c>, or <c>Disabled</c> for none at all.</param>
/// <param name="Tolerance">Usage that is within this fraction of the target meets it.</param>
sealed record ScalingRules(TimeSpan Window, string Select, ImmutableArray<ScalingPolicy> Policies, double Tolerance);

/// <summary>A HorizontalPodAutoscaler's spec, with Kubernetes' defaults.</summary>
sealed record ScalingTerms(ObjectName Target, int Min, int Max, ImmutableArray<ScalingMetric> Metrics, ScalingRules Up, ScalingRules Down)
{
    static readonly TimeSpan Period = TimeSpan.FromSeconds(15);

    /// <param name="json">The value of a field; empty when the object does not have it.</param>
    public static ScalingTerms Read(string @namespace, Func<string, ReadOnlyMemory<byte>> json)
    {
        JsonElement Field(string name) => JsonTexts.TryParse(json($"spec.{name}")) ?? default;
        var (target, behavior) = (Field("scaleTargetRef"), Field("behavior"));
        var min = Math.Max(1, Number(Field("minReplicas")) ?? 1);
        return new ScalingTerms(
            new ObjectName(JsonTexts.Text(target, "kind") ?? "", @namespace, JsonTexts.Text(target, "name") ?? ""),
            Math.Min(min, Kinds.WorkloadSpec.ReplicasMax),
            Math.Min(Math.Max(min, Number(Field("maxReplicas")) ?? 1), Kinds.WorkloadSpec.ReplicasMax),
            Field("metrics") is { ValueKind: JsonValueKind.Array } metrics && metrics.GetArrayLength() > 0
                ? [.. metrics.EnumerateArray().Select(metric => ReadMetric(metric, @namespace))]
                : [new ScalingMetric("Resource", "cpu", "", 80, 0)],
            ReadRules(Member(behavior, "scaleUp"), TimeSpan.Zero, [new(true, 100, Period), new(false, 4, Period)]),
            ReadRules(Member(behavior, "scaleDown"), TimeSpan.FromMinutes(5), [new(true, 100, Period)]));
    }

    static ScalingMetric ReadMetric(JsonElement metric, string @namespace)
    {
        var type = JsonTexts.Text(metric, "type") ?? "";
        if (type is "Pods" or "Object" or "External") return ReadQueried(type, Member(metric, type.ToLowerInvariant()), @namespace);
        var source = Member(metric, type == "ContainerResource" ? "containerResource" : "resource");
        var (resource, target) = (JsonTexts.Text(source, "name") ?? "", Member(source, "target"));
        return new ScalingMetric(
            type, resource, JsonTexts.Text(source, "container") ?? "",
            Number(Member(target, "averageUtilization")) is > 0 and var percent ? percent : null,
            ResourceList.Parse(resource, Scalar(Member(target, "averageValue"))) ?? 0);
    }

    static ScalingMetric ReadQueried(string type, JsonElement source, string @namespace)
    {
        var target = Member(source, "target");
        long Milli(string name) => Quantity.TryReadMilli(Scalar(Member(target, name)), out var amount, out _) ? amount : 0;
        var isTotal = type != "Pods" && Milli("value") > 0 && (Milli("averageValue") == 0 || JsonTexts.Text(target, "type") == "Value");
        return new ScalingMetric(type, "", "", null, isTotal ? 0 : Milli("averageValue"))
        {
            Total = isTotal ? Milli("value") : null,
            Source = source,
            Query = MetricQueries.Read(type, Member(source, "metric"), Member(source, "describedObject"), @namespace, out var problem),
            Problem = problem,
        };
    }

    static ScalingRules ReadRules(JsonElement rules, TimeSpan window, ImmutableArray<ScalingPolicy> usual) => new(
        Number(Member(rules, "stabilizationWindowSeconds")) is { } seconds ? TimeSpan.FromSeconds(seconds) : window,
        JsonTexts.Text(rules, "selectPolicy") ?? "Max",
        Member(rules, "policies") is { ValueKind: JsonValueKind.Array } policies && policies.GetArrayLength() > 0
            ? [.. policies.EnumerateArray().Select(policy => new ScalingPolicy(
                JsonTexts.Text(policy, "type") == "Percent", Number(Member(policy, "value")) ?? 0,
                TimeSpan.FromSeconds(Number(Member(policy, "periodSeconds")) ?? 15)))]
            : usual,
        Quantity.TryReadMilli(Scalar(Member(rules, "tolerance")), out var thousandths, out _) ? thousandths / 1000.0 : 0.1);

    static JsonElement Member(JsonElement of, string name) =>
        of.ValueKind == JsonValueKind.Object && of.TryGetProperty(name, out var member) ? member : default;

    static string Scalar(JsonElement value) => value.ValueKind == JsonValueKind.Undefined ? "" : JsonTexts.Scalar(value);

    static int? Number(JsonElement value) =>
        value.ValueKind == JsonValueKind.Number && value.TryGetInt32(out var number) ? Math.Max(0, number) : null;
}
