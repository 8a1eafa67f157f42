using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>
/// A <see cref="CardOverflow"/> in its Node object. It is among the ordinary labels and taints.
/// Two annotations repeat it, which tells it from the operator's settings.
/// </summary>
static class StoredOverflow
{
    const string LabelsKey = "gossip.dev/own-labels", TaintsKey = "gossip.dev/own-taints", TaintsField = "spec.taints";

    public static CardOverflow Read(CatalogObject node)
    {
        if (JsonTexts.TryParse(node.Json(Fields.Annotations)) is not { } annotations) return CardOverflow.None;
        var labels = new List<(string, string)>();
        foreach (var text in Items(annotations, LabelsKey))
            if (text.Split('=') is [var key, var value]) labels.Add((key, value));
        var taints = ImmutableArray.CreateBuilder<Taint>();
        foreach (var text in Items(annotations, TaintsKey))
            if (TaintReader.TryParse(text, out var taint)) taints.Add(taint);
        return new CardOverflow(Labels.Of([.. labels]), taints.DrainToImmutable());
    }

    /// <summary>The object's labels, without those that the node wrote and nobody has changed.</summary>
    public static Labels OperatorLabels(CatalogObject node, CardOverflow stored) => node.Json(Fields.Labels) is { IsEmpty: false } json
        ? Labels.Of(NodeBook.ReadLabels(json).Where(label => stored.Labels[label.Key] != label.Value))
        : Labels.Empty;

    public static IEnumerable<Taint> OperatorTaints(CatalogObject node, CardOverflow stored) =>
        node.Json(TaintsField) is { IsEmpty: false } json ? TaintReader.Read(json).Except(stored.Taints) : [];

    /// <summary>The fields that must change for the object to hold that overflow. An empty value removes a field.</summary>
    /// <param name="node">Null if there is no such object yet.</param>
    public static List<ObjectField> Changes(CatalogObject? node, CardOverflow desired)
    {
        var stored = node is null ? CardOverflow.None : Read(node);
        var changes = new List<ObjectField>();
        if (stored.IsEmpty && desired.IsEmpty) return changes;

        var labels = Parse(node, Fields.Labels) as JsonObject ?? [];
        foreach (var (key, value) in stored.Labels)
            if (desired.Labels[key] != value && labels[key]?.ToString() == value) labels.Remove(key);
        foreach (var (key, value) in desired.Labels) labels[key] ??= value;
        AddIfChanged(Fields.Labels, labels.Count == 0 ? null : labels);

        var taints = Parse(node, TaintsField) as JsonArray ?? [];
        taints.RemoveAll(item => Parse(item).Except(desired.Taints).Any(stored.Taints.Contains));
        foreach (var taint in desired.Taints.Except([.. taints.SelectMany(item => Parse(item))])) taints.Add(TaintReader.ToJson(taint));
        AddIfChanged(TaintsField, taints.Count == 0 ? null : taints);

        var annotations = Parse(node, Fields.Annotations) as JsonObject ?? [];
        Annotate(annotations, LabelsKey, desired.Labels.ToString());
        Annotate(annotations, TaintsKey, string.Join(',', desired.Taints.Select(taint => $"{taint.Key}={taint.Value}:{taint.Effect}")));
        AddIfChanged(Fields.Annotations, annotations.Count == 0 ? null : annotations);
        return changes;

        void AddIfChanged(string field, JsonNode? value)
        {
            if (JsonNode.DeepEquals(Parse(node, field), value)) return;
            changes.Add(new ObjectField(field, Encoding.UTF8.GetBytes(value?.ToJsonString() ?? "")));
        }
    }

    static string[] Items(JsonElement annotations, string key) => JsonTexts.Text(annotations, key)?.Split(',') ?? [];

    static JsonNode? Parse(CatalogObject? node, string field) =>
        node is not null && JsonTexts.TryParse(node.Json(field)) is { } json ? JsonNode.Parse(json.GetRawText()) : null;

    /// <summary>Empty if the item is no taint.</summary>
    static ImmutableArray<Taint> Parse(JsonNode? item) => TaintReader.Read(Encoding.UTF8.GetBytes($"[{item?.ToJsonString()}]"));

    static void Annotate(JsonObject annotations, string key, string value)
    {
        if (value.Length == 0) annotations.Remove(key);
        else annotations[key] = value;
    }
}
