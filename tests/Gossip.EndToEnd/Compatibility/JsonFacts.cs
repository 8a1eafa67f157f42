using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Gossip.EndToEnd.Compatibility;

/// <summary>Flattens a JSON document into one fact for each value, so that added fields and items lose no fact.</summary>
static partial class JsonFacts
{
    /// <summary>Text that is not JSON is prose, and has no facts.</summary>
    /// <param name="varies">The paths of which only the type is compared; null for those that vary between any two clusters.</param>
    public static IEnumerable<string> Of(string subject, string text, Regex? varies = null)
    {
        if (text.TrimStart() is not ['{' or '[', ..]) return [];
        List<string> facts = [];
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text), new JsonReaderOptions { AllowMultipleValues = true });
        while (reader.Read()) facts.AddRange(Of($"{subject} ", JsonNode.Parse(ref reader), varies ?? Varies()));
        return facts;
    }

    static IEnumerable<string> Of(string path, JsonNode? node, Regex varies) => node switch
    {
        JsonObject fields => fields.SelectMany(field => Of($"{path}.{field.Key}", field.Value, varies)),
        JsonArray items => items.SelectMany(item => Of($"{path}[{NameOf(item)}]", item, varies)),
        null => [],
        _ when varies.IsMatch(path) || node.ToString() is "" => [$"{path} is a {node.GetValueKind()}"],
        _ => [$"{path} is a {node.GetValueKind()}", $"{path} = {node.ToJsonString()}"],
    };

    static string NameOf(JsonNode? item) =>
        item is JsonObject fields
            && (fields["metadata"]?["name"] ?? fields["name"] ?? fields["type"] ?? fields["service"] ?? fields["check"]) is { } name
            && name.GetValueKind() == JsonValueKind.String ? name.ToString() : "";

    /// <summary>Fields that hold ids, times, addresses, versions, measurements or prose. Only their type is compared.</summary>
    [GeneratedRegex("""
        (uid|ID|[tT]ime|[tT]imestamp|At|IP)$
        | \.(resourceVersion|generation|id|ip|address|apiUrl|incarnation|gitVersion|gitCommit|kubeletVersion|score)$
        | \.(window|milliseconds|usage\.\w+)$ | ^gossip\ top\ .*\.(milliCpu|memory)$ | Pressure\]\.(status|reason)$
        | kubeletEndpoint\.Port$ | members\b.*\]\.version$
        | \.(message|problem|headline|why|remarks\[\]|lines\[\]|outlook\[\])$
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Varies();
}
