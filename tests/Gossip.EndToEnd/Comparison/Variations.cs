using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gossip.EndToEnd.Comparison;

/// <summary>One change to one field of a document.</summary>
/// <param name="Path">Keys and indexes.</param>
/// <param name="Value">Null removes the field.</param>
sealed record Variation(object[] Path, string Label, JsonNode? Value)
{
    /// <summary>The path without indexes.</summary>
    public string Field => string.Join('.', Path.OfType<string>());

    /// <summary>How the conformance page names it.</summary>
    public string Subject => Label == "empty" ? $"empty {Field}" : Field;

    /// <summary>A changed copy; null if the document has no such place.</summary>
    public JsonObject? ApplyTo(JsonObject document)
    {
        var copy = document.DeepClone();
        var parent = Path[..^1].Aggregate<object, JsonNode?>(copy, (node, step) => step is int at ? node?[at] : node?[(string)step]);
        if (parent is null) return null;
        if (Path[^1] is int index) parent[index] = Value!.DeepClone();
        else if (Value is null) parent.AsObject().Remove((string)Path[^1]);
        else parent[(string)Path[^1]] = Value.DeepClone();
        return copy.AsObject();
    }
}

/// <summary>Makes valid and invalid objects of a valid one: each field is left out, or set to the values at which rules change.</summary>
static class Variations
{
    static readonly string[] Maps = ["labels", "annotations", "data", "matchLabels", "nodeSelector", "requests", "hard"];

    public static IEnumerable<Variation> Of(JsonObject document) => Below(document, [])
        .Where(one => one.Field is not ("apiVersion" or "kind" or "metadata"));

    static IEnumerable<Variation> Below(JsonNode node, object[] path)
    {
        if (path is [.., string]) yield return new(path, "absent", null);
        var children = node switch
        {
            JsonObject fields => fields.SelectMany(field => Below(field.Value!, [.. path, field.Key])),
            JsonArray items => items.SelectMany((item, at) => Below(item!, [.. path, at]))
                .Append(new(path, "twice", new JsonArray([.. items.Append(items[0]).Select(item => item!.DeepClone())]))),
            _ => ValuesFor(node, path).Select(one => new Variation(path, one.Label, one.Value)),
        };
        foreach (var child in children) yield return child;
        if (node is not JsonObject map || path is not [.., string last] || !Maps.Contains(last)) yield break;
        foreach (var (label, key) in Texts().Append(("long prefix", $"{new string('x', 253)}/a")))
            yield return new(path, $"key {label}", new JsonObject(
                map.Append(new(key, map.First().Value)).Select(pair => KeyValuePair.Create(pair.Key, pair.Value?.DeepClone()))));
    }

    static IEnumerable<(string Label, JsonNode Value)> ValuesFor(JsonNode old, object[] path) => old.GetValueKind() switch
    {
        JsonValueKind.Number => ((int[])[-1, 0, 3, 65_535, 65_536, int.MaxValue]).Select(number => ($"{number}", (JsonNode)number)),
        JsonValueKind.String => (path is ["metadata", "name"] ? Texts().Concat(Names()) : Texts())
            .Select(text => (text.Label, (JsonNode)text.Text)),
        var truth => [("flipped", truth == JsonValueKind.False)],
    };

    static IEnumerable<(string Label, string Text)> Texts() =>
        [("empty", ""), ("odd", "Not valid!"), .. ((int[])[63, 64, 253, 254]).Select(size => ($"{size} long", new string('x', size)))];

    static IEnumerable<(string Label, string Text)> Names() =>
    [
        .. ((string[])["a.b", "1a", "a-", "a..b", "A", "a:b", "a_b"]).Select(name => (name, name)),
        ("53 long", new string('x', 53)), ("dotted 253 long", string.Join('.', Enumerable.Repeat('x', 127))),
    ];
}
