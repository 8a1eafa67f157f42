using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Dashboard.Rows;

/// <summary>The JSON that several of the dashboard's documents have.</summary>
static class Json
{
    public static JsonArray Array(IEnumerable<JsonNode?> items) => [.. items];

    public static JsonArray Texts(IEnumerable<string> texts) => [.. texts.Select(text => (JsonNode)text)];

    public static JsonObject Of(Labels labels) => new(labels.Select(label => KeyValuePair.Create(label.Key, (JsonNode?)label.Value)));

    public static JsonNode? Field(ObjectView held, string path) => held[path] is { } json ? JsonNode.Parse(json.Span) : null;

    public static string KeyOf(ObjectName name) => $"{name.Namespace}/{name.Name}";

    /// <summary>Leaves the member out if there is no value.</summary>
    public static JsonObject With(this JsonObject json, string name, JsonNode? value)
    {
        if (value is not null) json[name] = value;
        return json;
    }
}
