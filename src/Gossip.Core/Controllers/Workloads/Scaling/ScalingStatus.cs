using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Quotas;

namespace Gossip.Core.Workloads.Scaling;

/// <summary>The status of a HorizontalPodAutoscaler, as the API shows it.</summary>
/// <param name="stored">The status so far; empty for none.</param>
sealed class ScalingStatus(ReadOnlyMemory<byte> stored, WallTime now)
{
    public const string Field = "status";

    readonly JsonObject status =
        JsonTexts.TryParse(stored) is { ValueKind: JsonValueKind.Object } known ? JsonObject.Create(known)! : [];

    string Now => now.ToDateTimeOffset().ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);

    /// <summary>Null if nothing has changed, because a write goes to every node.</summary>
    public byte[]? ToBytes() =>
        Encoding.UTF8.GetBytes(status.ToJsonString()) is var bytes && !stored.Span.SequenceEqual(bytes) ? bytes : null;

    public void SetCondition(string type, bool holds, string reason, string message)
    {
        if (status["conditions"] is not JsonArray conditions) status["conditions"] = conditions = [];
        var word = holds ? "True" : "False";
        var condition = conditions.OfType<JsonObject>().FirstOrDefault(one => one["type"]?.ToString() == type);
        if (condition is null) conditions.Add((JsonNode)(condition = new JsonObject { ["type"] = type }));
        if (condition["status"]?.ToString() != word) (condition["status"], condition["lastTransitionTime"]) = (word, Now);
        (condition["reason"], condition["message"]) = (reason, message);
    }

    public void SetReplicas(int current, int desired)
    {
        (status["currentReplicas"], status["desiredReplicas"]) = (current, desired);
        if (desired != current) status["lastScaleTime"] = Now;
    }

    /// <summary>kubectl pairs the entries with the spec's by position, so a metric without a value has an empty one.</summary>
    public void SetMetrics(IEnumerable<MetricResult> metrics) =>
        status["currentMetrics"] = new JsonArray([.. metrics.Select(one => (JsonNode)Show(one.Metric, one.Measure))]);

    static JsonObject Show(ScalingMetric metric, ScalingMeasure? value)
    {
        if (value is not { } measure) return new JsonObject { ["type"] = "" };
        if (metric.Query is not null) return ShowQueried(metric, measure);
        var average = metric.IsCpu ? measure.Average : measure.Average >> 10 << 10;
        var current = new JsonObject { ["averageValue"] = ResourceList.Format(metric.Resource, average) };
        if (measure.Utilization is { } percent) current["averageUtilization"] = percent;
        var source = new JsonObject { ["name"] = metric.Resource, ["current"] = current };
        if (metric.Container.Length > 0) source["container"] = metric.Container;
        return new JsonObject { ["type"] = metric.Type, [metric.Container.Length > 0 ? "containerResource" : "resource"] = source };
    }

    static JsonObject ShowQueried(ScalingMetric metric, ScalingMeasure measure)
    {
        var source = JsonObject.Create(metric.Source)!;
        source.Remove("target");
        source["current"] = new JsonObject { [metric.Total is null ? "averageValue" : "value"] = FormatMilli(measure.Average) };
        return new JsonObject { ["type"] = metric.Type, [metric.Type.ToLowerInvariant()] = source };
    }

    /// <summary>A quantity in its canonical form, with the largest suffix that keeps it whole.</summary>
    static string FormatMilli(long amount)
    {
        if (amount == 0) return "0";
        ReadOnlySpan<string> suffixes = ["m", "", "k", "M", "G", "T", "P"];
        var step = 0;
        for (; amount % 1000 == 0; step++) amount /= 1000;
        return string.Create(CultureInfo.InvariantCulture, $"{amount}{suffixes[step]}");
    }
}
