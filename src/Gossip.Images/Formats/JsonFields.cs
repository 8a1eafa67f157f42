using System.Text.Json;

namespace Gossip.Images.Formats;

/// <summary>Reads JSON as Go writes it: an empty field may be missing or null.</summary>
static class JsonFields
{
    public static JsonElement? Optional(JsonElement json, string name) =>
        json.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

    public static string Text(JsonElement json, string name) => Optional(json, name)?.GetString() ?? "";

    public static List<JsonElement> Items(JsonElement json, string name) =>
        Optional(json, name) is { } list ? [.. list.EnumerateArray()] : [];

    public static IEnumerable<string> Texts(JsonElement json, string name) => Items(json, name).Select(item => item.GetString() ?? "");

    /// <summary>Whether the error means that a document has another shape than was expected.</summary>
    public static bool IsMalformed(Exception error) =>
        error is JsonException or InvalidOperationException or KeyNotFoundException or FormatException;
}
