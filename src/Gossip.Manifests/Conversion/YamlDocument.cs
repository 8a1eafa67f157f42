using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats;

/// <summary>A YAML 1.2 document with its aliases and merge keys expanded. Numbers keep their text, if JSON can write it.</summary>
/// <param name="Number">Its number in the file, from 1.</param>
sealed record YamlDocument(SourceFile File, int Number, JsonObject Root, Dictionary<JsonNode, Position> Positions, YamlKeys Keys)
{
    /// <summary>The file's documents, without the empty ones. After an error, those before it.</summary>
    public static List<YamlDocument> ReadAll(SourceFile file, Diagnostics diagnostics, ExpansionBudget budget)
    {
        var (documents, positions, keys) = (new List<YamlDocument>(), new Dictionary<JsonNode, Position>(), new YamlKeys());
        using var text = new StringReader(file.Text);
        var yaml = new YamlTree(
            text, positions, (at, key) => diagnostics.Error(file.Path, at, key, "appears twice: remove one"), budget, keys);
        try
        {
            for (var number = 1; yaml.TryRead(out var document, out var at); number++)
            {
                if (document is JsonObject root) documents.Add(new YamlDocument(file, number, root, positions, keys));
                else if (document is not null) throw new BadText(at, "is not a mapping: write lines of the form 'key: value'");
            }
        }
        catch (BadText bad)
        {
            diagnostics.Error(file.Path, bad.At, "", bad.Message);
        }
        return documents;
    }

    /// <summary>The position of a value, or of the nearest one above it that has a position.</summary>
    public Position Where(JsonNode? node)
    {
        for (; node is not null; node = node.Parent)
            if (Positions.TryGetValue(node, out var at)) return at;
        return default;
    }

    /// <summary>The position of a key, or of its mapping if it is absent.</summary>
    public Position Where(JsonObject owner, string key) => Keys.PositionOf(owner, key) is { IsKnown: true } at ? at : Where(owner);
}
