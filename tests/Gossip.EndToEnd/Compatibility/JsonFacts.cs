using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Gossip.EndToEnd.Compatibility;

/// <summary>Flattens a JSON document into one fact for each value, so that added fields and items lose no fact.</summary>
static partial class JsonFacts
{
    /// <summary>Text that is not JSON is prose, and has no facts.</summary>
    public static IEnumerable<string> Of(string subject, string text) => Of($"{subject} ", Parse(text));

    /// <summary>For runs on the same data, where null, empty text and empty lists must stay too.</summary>
    /// <param name="varies">The paths that only have to be there, with the same type.</param>
    public static IEnumerable<string> Exactly(string subject, string text, Regex varies) =>
        Parse(text) is { } document ? Exactly($"{subject} ", document, varies) : [];

    static JsonNode? Parse(string text) => text.TrimStart() is ['{' or '[', ..] ? JsonNode.Parse(text) : null;

    static IEnumerable<string> Exactly(string path, JsonNode? node, Regex varies) => node switch
    {
        _ when varies.IsMatch(path) => [$"{path} is a {TypeOf(node?.GetValueKind())}"],
        JsonObject fields => fields.SelectMany(field => Exactly($"{path}.{field.Key}", field.Value, varies)),
        JsonArray { Count: > 0 } items => items.SelectMany(item => Exactly($"{path}[{NameOf(item)}]", item, varies)),
        _ => [$"{path} = {node?.ToJsonString() ?? "null"}"],
    };

    static IEnumerable<string> Of(string path, JsonNode? node) => node switch
    {
        JsonObject fields => fields.SelectMany(field => Of($"{path}.{field.Key}", field.Value)),
        JsonArray items => items.SelectMany(item => Of($"{path}[{NameOf(item)}]", item)),
        null => [],
        _ when Varies().IsMatch(path) || node.ToString() is "" => [$"{path} is a {node.GetValueKind()}"],
        _ => [$"{path} is a {node.GetValueKind()}", $"{path} = {node.ToJsonString()}"],
    };

    static string TypeOf(JsonValueKind? kind) => kind is JsonValueKind.True or JsonValueKind.False ? "Boolean" : $"{kind}";

    static string NameOf(JsonNode? item) =>
        item is JsonObject fields
            && (fields["metadata"]?["name"] ?? fields["name"] ?? fields["type"] ?? fields["service"] ?? fields["check"]) is { } name
            && name.GetValueKind() == JsonValueKind.String ? name.ToString() : "";

    /// <summary>Fields that hold ids, times, addresses, versions, measurements or prose. Only their type is compared.</summary>
    [GeneratedRegex("""
        (uid|ID|[tT]ime|[tT]imestamp|At|IP)$
        | \.(resourceVersion|generation|id|ip|address|apiUrl|incarnation|gitVersion|goVersion|gitCommit|kubeletVersion|score)$
        | \.(window|milliseconds|usage\.\w+|used\.(milliCpu|memory))$ | ^gossip\ top\ .*\.(milliCpu|memory)$ | Pressure\]\.(status|reason)$
        | kubeletEndpoint\.Port$ | members\b.*\]\.version$
        | \.(message|problem|headline|why|remarks\[\]|lines\[\]|outlook\[\])$
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Varies();
}
