using System.Text.Json.Nodes;

namespace Gossip.Kubernetes.Manifests;

/// <summary>What a JSON tree cannot hold of a YAML mapping: the position of each key, and the tag of its value.</summary>
sealed class YamlKeys
{
    /// <summary>The tags of Compose. Any other custom tag is an error.</summary>
    public const string Reset = "!reset", Override = "!override";

    readonly Dictionary<(JsonObject Owner, string Key), (Position At, string Tag)> known = [];

    public void Add(JsonObject owner, string key, Position at, string tag) => known[(owner, key)] = (at, tag);

    public Position PositionOf(JsonObject owner, string key) => known.GetValueOrDefault((owner, key)).At;

    /// <summary>Empty for none.</summary>
    public string TagOf(JsonObject owner, string key) => known.GetValueOrDefault((owner, key)).Tag ?? "";

    public void CopyKey(JsonObject from, JsonObject to, string key)
    {
        if (known.TryGetValue((from, key), out var found)) known[(to, key)] = found;
    }

    /// <summary>A deep copy whose keys and values have the positions of the originals.</summary>
    public JsonNode? Copy(JsonNode? node, Dictionary<JsonNode, Position> positions)
    {
        if (node is null) return null;
        var copy = node switch
        {
            JsonObject fields => CopyFields(fields, positions),
            JsonArray items => new JsonArray([.. items.Select(item => Copy(item, positions))]),
            _ => node.DeepClone(),
        };
        if (positions.TryGetValue(node, out var at)) positions[copy] = at;
        return copy;
    }

    JsonObject CopyFields(JsonObject fields, Dictionary<JsonNode, Position> positions)
    {
        var copy = new JsonObject();
        foreach (var (key, value) in fields)
        {
            copy[key] = Copy(value, positions);
            CopyKey(fields, copy, key);
        }
        return copy;
    }
}
