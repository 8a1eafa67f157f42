using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Cel.Values;

/// <summary>Documents as CEL values. Only what an expression reads is converted, and only once.</summary>
static class JsonValues
{
    public static object Of(JsonNode? node) => Of(node, CelSchema.Any);

    public static object Of(JsonNode? node, CelSchema schema) => node switch
    {
        null => CelNull.Value,
        JsonObject fields => new JsonMap(fields, schema),
        JsonArray items => OfArray(items, schema),
        _ => node.GetValueKind() switch
        {
            JsonValueKind.String => OfText(node.AsText(), schema),
            JsonValueKind.Number => OfNumber(node, schema),
            JsonValueKind.Null => CelNull.Value,
            var kind => kind == JsonValueKind.True,
        },
    };

    static CelList OfArray(JsonArray items, CelSchema schema)
    {
        object?[]? converted = null;
        return new(items.Count, at => (converted ??= new object?[items.Count])[at] ??= Of(items[at], schema.Element ?? CelSchema.Any))
        {
            MapKeys = schema.MapKeys,
        };
    }

    static object OfNumber(JsonNode node, CelSchema schema)
    {
        if (schema.Type != CelType.Double && node.AsInteger() is { } known) return known;
        var text = node.ToJsonString();
        if (schema.Type == CelType.Double) return double.Parse(text, CultureInfo.InvariantCulture);
        return long.TryParse(text, CultureInfo.InvariantCulture, out var whole)
            ? whole
            : Equality.Normalize(double.Parse(text, CultureInfo.InvariantCulture));
    }

    static object OfText(string text, CelSchema schema) => schema.Type == CelType.Dyn ? text : schema.Format switch
    {
        "byte" => Base64.TryRead(text),
        "duration" => CelDuration.Parse(text, hasDays: true),
        "date" => CelTimestamp.Parse($"{text}T00:00:00Z"),
        "date-time" => CelTimestamp.Parse(text),
        _ => (object?)text,
    } ?? new CelError($"Invalid {schema.Format} formatted string {text}");

    sealed class JsonMap(JsonObject fields, CelSchema schema) : CelMap
    {
        Dictionary<string, object>? converted;
        object[]? keys;

        public override int Count => schema.Type.Fields is null ? fields.Count : Keys.Count();

        public override IEnumerable<object> Keys => keys ??= [.. fields.Where(one => IsPresent(one.Value)).Select(one => one.Key)];

        public override object? Find(object key)
        {
            if (key is not string field) return null;
            var name = schema.Unescape(field);
            if (!fields.TryGetPropertyValue(name, out var value) || !IsPresent(value)) return null;
            if ((converted ??= []).TryGetValue(name, out var known)) return known;
            return converted[name] = Of(value, schema.Properties.GetValueOrDefault(name) ?? schema.Element ?? CelSchema.Any);
        }

        /// <summary>A null is a value in a map, but in an object it is an absent field.</summary>
        bool IsPresent(JsonNode? value) => value is not null || schema.Type.Fields is null;
    }
}
