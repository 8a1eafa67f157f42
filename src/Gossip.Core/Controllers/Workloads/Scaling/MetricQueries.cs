using System.Text;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Workloads.Scaling;

/// <summary>Finds the source of a <c>Pods</c>, <c>Object</c> or <c>External</c> metric. All but three names are an adapter's.</summary>
static class MetricQueries
{
    public const string Backlog = "gossip_queue_backlog";

    const string Connections = "gossip_open_connections", Requests = "gossip_requests_in_flight";

    /// <returns>Null with a problem.</returns>
    public static MetricQuery? Read(string type, JsonElement metric, JsonElement described, string @namespace, out string? problem)
    {
        var name = JsonTexts.Text(metric, "name") ?? "";
        var json = JsonTexts.Member(metric, "selector", JsonValueKind.Object)?.GetRawText() ?? "{}";
        if (Selector.TryRead(Encoding.UTF8.GetBytes(json), out var invalid) is not { } selector)
        {
            problem = $"the selector of the metric {name} is invalid: {invalid}";
            return null;
        }
        var source = name switch
        {
            Connections => MetricSource.Connections,
            Requests => MetricSource.Requests,
            Backlog => MetricSource.Backlog,
            _ => type == "External" ? MetricSource.ExternalApi : MetricSource.CustomApi,
        };
        var subject = type switch
        {
            "Pods" => new ObjectName(PodKind.Kind, @namespace, MetricQuery.AllPods),
            "Object" => new ObjectName(JsonTexts.Text(described, "kind") ?? "", @namespace, JsonTexts.Text(described, "name") ?? ""),
            _ => new ObjectName("", @namespace, name == Backlog ? selector.Pairs["queue"] ?? "" : ""),
        };
        var group = JsonTexts.Text(described, "apiVersion")?.Split('/') is [var first, _] ? first : "";
        problem = name switch
        {
            "" => $"{type.ToLowerInvariant()}.metric.name is missing",
            Connections or Requests when ObjectKinds.Of(subject) is not ServiceKind || group.Length > 0 || !selector.IsEmpty =>
                $"{name} needs the type Object, a Service as describedObject, and no selector",
            Backlog when type != "External" || !NameGrammar.IsDnsLabel(subject.Name) || selector.Pairs.Count + selector.Terms.Length > 1 =>
                $"{name} needs the type External, and the selector {{matchLabels: {{queue: NAME}}}}",
            _ when type == "Object" && subject.Name is "" or MetricQuery.AllPods => "describedObject must name one object",
            _ => null,
        };
        return problem is null ? new MetricQuery(source, name, subject, group, selector.ToString()) : null;
    }
}
