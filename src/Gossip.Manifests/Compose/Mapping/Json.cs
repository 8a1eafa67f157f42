using System.Text.Json.Nodes;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>Builds manifests in which whatever is null or empty is left out.</summary>
static class Json
{
    public static JsonObject? Map(params IEnumerable<(string Key, JsonNode? Value)> fields)
    {
        var map = new JsonObject();
        foreach (var (key, value) in fields.Where(field => field.Value is not null)) map[key] = value;
        return map.Count == 0 ? null : map;
    }

    public static JsonObject? TextMap(IEnumerable<(string Key, string? Value)> fields) =>
        Map(fields.Select(field => (field.Key, (JsonNode?)field.Value)));

    public static JsonArray? List(params IEnumerable<JsonNode?> items) =>
        items.OfType<JsonNode>().ToArray() is [_, ..] all ? new(all) : null;

    public static JsonArray? TextList(IEnumerable<string> texts) => List(texts.Select(text => (JsonNode?)text));

    /// <summary>For an annotation.</summary>
    public static string? Joined(IEnumerable<string> names) => string.Join(',', names) is { Length: > 0 } text ? text : null;

    public static JsonNode? IfTrue(bool value) => value ? true : null;

    public static JsonObject Set(this JsonObject root, string key, JsonNode? value)
    {
        if (value is not null) root[key] = value;
        return root;
    }
}
