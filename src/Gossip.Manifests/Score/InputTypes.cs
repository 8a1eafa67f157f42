using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

/// <summary>The types of a component's inputs.</summary>
static class InputTypes
{
    public const string Port = "port", Path = "path";

    public static string[] All => ["string", "integer", "number", "boolean", "list", "map", Port, Path];

    public static string Of(Field input) => input["type"].Exists ? input["type"].Text : "string";

    /// <summary>
    /// A copy of the value in that type; null if it is of another. Strings are parsed, since placeholders often give them.
    /// </summary>
    public static JsonNode? Convert(JsonNode value, string type)
    {
        if (value is not JsonValue) return (type, value) is ("list", JsonArray) or ("map", JsonObject) ? value.DeepClone() : null;
        var text = value.GetValueKind() == JsonValueKind.String ? value.AsText() : value.ToJsonString();
        var isInteger = long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var integer);
        return type switch
        {
            "string" => text,
            Path when text.StartsWith('/') => text,
            "boolean" when text is "true" or "false" => text == "true",
            "integer" or "number" when isInteger => Number(integer),
            "number" when decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) => Number(number),
            Port when isInteger => integer is >= 1 and <= 65535 ? Number(integer) : null,
            Port when Names.Label(text) is null => text,
            _ => null,
        };
    }

    /// <summary>As if it was read from a file, so that it can be read back as any numeric type.</summary>
    public static JsonNode Number(decimal value) => JsonNode.Parse(value.ToString(CultureInfo.InvariantCulture))!;

    public static string Describe(string type) => type switch
    {
        "integer" => "an integer",
        "boolean" => "true or false",
        "map" => "a mapping",
        Port => "the name or number of a port",
        Path => "a path that starts with /",
        _ => $"a {type}",
    };
}
