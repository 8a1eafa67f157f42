using System.Collections.Immutable;
using System.Text.Json;

namespace Gossip.Core.Primitives;

/// <summary>Lenient looks into JSON that the API let through: a member of another type than looked for is not there.</summary>
static class JsonTexts
{
    /// <summary>What the reader throws for broken JSON; the last two for texts that are no Unicode.</summary>
    public static bool IsBroken(Exception thrown) => thrown is JsonException or InvalidOperationException or FormatException;

    public static JsonElement? Member(JsonElement of, string name, JsonValueKind kind) =>
        of.ValueKind == JsonValueKind.Object && of.TryGetProperty(name, out var member) && member.ValueKind == kind ? member : null;

    /// <summary>A value that stands by itself; null for none, and for what is no JSON.</summary>
    public static JsonElement? TryParse(ReadOnlyMemory<byte> json)
    {
        if (json.IsEmpty) return null;
        try
        {
            using var document = JsonDocument.Parse(json);
            return document.RootElement.Clone();
        }
        catch (Exception broken) when (IsBroken(broken))
        {
            return null;
        }
    }

    /// <summary>The items of a list that an object has; none where there is none.</summary>
    public static IEnumerable<JsonElement> ItemsOf(ReadOnlyMemory<byte> json, string name) =>
        TryParse(json) is { } read && Member(read, name, JsonValueKind.Array) is { } list ? list.EnumerateArray() : [];

    public static string? Text(JsonElement of, string name) => Member(of, name, JsonValueKind.String) is { } text ? Scalar(text) : null;

    public static bool IsTrue(JsonElement of, string name) => Member(of, name, JsonValueKind.True) is not null;

    public static ImmutableArray<string> Texts(JsonElement of, string name) =>
        Member(of, name, JsonValueKind.Array) is { } items ? [.. items.EnumerateArray().Select(Scalar)] : [];

    public static Labels Labels(JsonElement of, string name) =>
        Member(of, name, JsonValueKind.Object) is { } map && TryReadLabels(map) is { } labels ? labels : Gossip.Labels.Empty;

    /// <summary>A map of texts; null when a value is not a text, number or truth.</summary>
    public static Labels? TryReadLabels(JsonElement map)
    {
        if (map.ValueKind != JsonValueKind.Object) return null;
        var pairs = new List<KeyValuePair<string, string>>();
        foreach (var pair in map.EnumerateObject())
        {
            if (pair.Value.ValueKind is JsonValueKind.Object or JsonValueKind.Array or JsonValueKind.Null) return null;
            pairs.Add(KeyValuePair.Create(pair.Name, Scalar(pair.Value)));
        }
        return Gossip.Labels.Of(pairs);
    }

    /// <summary>A text as it is, a number or truth as it was written: manifests often forget the quotes.</summary>
    public static string Scalar(JsonElement value) =>
        value.ValueKind == JsonValueKind.String ? Decode(value) : value.GetRawText();

    /// <summary>Empty for what is no Unicode: the API refuses it, and no other node may end this one with it.</summary>
    static string Decode(JsonElement text)
    {
        try
        {
            return text.GetString()!;
        }
        catch (InvalidOperationException)
        {
            return "";
        }
    }
}
