using System.Globalization;
using System.Text.Json.Nodes;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Gossip.Kubernetes.Manifests;

/// <summary>The text is no YAML or JSON that we take.</summary>
sealed class BadText(Position at, string message) : Exception(message)
{
    public Position At { get; } = at;
}

/// <summary>
/// Builds JSON trees from YamlDotNet's event stream. Not its object model: that one is silent about duplicate keys,
/// rewrites numbers and expands aliases without bound. Plain scalars resolve as Kubernetes' own reader (go-yaml 2) does.
/// </summary>
sealed class YamlTree
{
    readonly Parser parser;
    readonly Dictionary<JsonNode, Position> positions;
    readonly Dictionary<string, (JsonNode? Node, int Size, int Height)> anchors = new(StringComparer.Ordinal);
    readonly Action<Position, string> twice;
    readonly YamlKeys? keys;
    readonly ExpansionBudget budget;
    int nodes, deepest;

    /// <param name="twice">Hears of each key that appears again; its last value counts.</param>
    /// <param name="keys">If given, the text is YAML 1.2, and the positions and tags of its keys are recorded here.</param>
    /// <param name="budget">Pays for what aliases and merge keys repeat. With <paramref name="keys"/>, it pays for every value.</param>
    public YamlTree(
        TextReader text, Dictionary<JsonNode, Position> positions, Action<Position, string> twice, ExpansionBudget budget,
        YamlKeys? keys = null)
    {
        (this.positions, this.twice, this.budget, this.keys) = (positions, twice, budget, keys);
        parser = new Parser(text);
    }

    /// <summary>Written in all documents together.</summary>
    public int MaxNodes { get; init; } = ManifestLimits.FileNodes;

    /// <summary>The next document, null for an empty one; false at the end.</summary>
    /// <exception cref="BadText"/>
    public bool TryRead(out JsonNode? document, out Position at)
    {
        document = null;
        at = default;
        if (parser.Current is null) Next();
        if (parser.Current is StreamStart) Next();
        if (parser.Current is not DocumentStart) return false;
        Next();
        anchors.Clear();
        nodes = 0;
        at = Here();
        document = Read(0);
        Next();
        return true;
    }

    /// <summary>For some texts the parser throws what it should not (InvalidOperationException): that too is bad text.</summary>
    void Next()
    {
        try
        {
            parser.MoveNext();
        }
        catch (YamlException e)
        {
            throw new BadText(At(e.Start), $"is not YAML: {e.InnerException?.Message ?? e.Message}");
        }
        catch (Exception e) when (e is InvalidOperationException or ArgumentException or IndexOutOfRangeException or OverflowException)
        {
            throw new BadText(Here(), "is not YAML: something after this place cannot be read");
        }
    }

    JsonNode? Read(int depth)
    {
        if (depth > ManifestLimits.Depth) throw Bad($"nests deeper than {ManifestLimits.Depth} levels");
        Count(1);
        var before = nodes;
        var at = Here();
        if (parser.Current is AnchorAlias alias) return Expand(alias, depth);
        var start = parser.Current as NodeEvent ?? throw Bad("is not YAML: a value was expected");
        if (keys is not null && TagOf(start) is ['!', _, ..] and not (YamlKeys.Reset or YamlKeys.Override))
            throw Bad($"the tag {TagOf(start)} is not supported: remove it");
        if (keys is not null) Spend(ExpansionBudget.ValueBytes, at);
        var deepestBefore = deepest;
        deepest = depth;
        JsonNode? node = start switch
        {
            Scalar scalar => ReadScalar(scalar),
            SequenceStart => ReadSequence(depth),
            MappingStart => ReadMapping(depth),
            _ => throw Bad("is not YAML: a value was expected"),
        };
        if (node is not null) positions[node] = at;
        if (!start.Anchor.IsEmpty) anchors[start.Anchor.Value] = (node, nodes - before + 1, deepest - depth);
        deepest = Math.Max(deepest, deepestBefore);
        return node;
    }

    JsonNode? Expand(AnchorAlias alias, int depth)
    {
        if (!anchors.TryGetValue(alias.Value.Value, out var anchor)) throw Bad($"the alias *{alias.Value.Value} has no anchor before it");
        Spend(ExpansionBudget.SizeOf(anchor.Node), Here());
        Count(anchor.Size);
        if (depth + anchor.Height > ManifestLimits.Depth) throw Bad($"nests deeper than {ManifestLimits.Depth} levels");
        deepest = Math.Max(deepest, depth + anchor.Height);
        Next();
        return Copy(anchor.Node);
    }

    JsonNode? Copy(JsonNode? node) => keys is null ? node?.DeepClone() : keys.Copy(node, positions);

    static string TagOf(ParsingEvent? at) => at is NodeEvent { Tag.IsEmpty: false } tagged ? tagged.Tag.Value : "";

    JsonValue? ReadScalar(Scalar scalar)
    {
        var value = Resolve(scalar);
        Next();
        return value;
    }

    JsonArray ReadSequence(int depth)
    {
        Next();
        var items = new JsonArray();
        while (parser.Current is not SequenceEnd) items.Add(Read(depth + 1));
        Next();
        return items;
    }

    JsonObject ReadMapping(int depth)
    {
        Next();
        var fields = new JsonObject();
        List<JsonObject>? merged = null;
        while (parser.Current is not MappingEnd)
        {
            if (parser.Current is not Scalar key) throw Bad("a key must be plain text");
            var at = Here();
            Next();
            if (key is { Value: "<<", Style: ScalarStyle.Plain })
            {
                var (isAlias, value) = (parser.Current is AnchorAlias, Read(depth + 1));
                // An alias has paid already. A mapping that is written here is copied again at each level that merges it.
                if (!isAlias) Spend(ExpansionBudget.SizeOf(value), at);
                (merged ??= []).AddRange(Merged(value, at));
                continue;
            }
            if (fields.ContainsKey(key.Value)) twice(at, key.Value);
            keys?.Add(fields, key.Value, at, TagOf(parser.Current));
            fields[key.Value] = Read(depth + 1);
        }
        Next();
        foreach (var source in merged ?? [])
            foreach (var (name, value) in source)
            {
                if (fields.ContainsKey(name)) continue;
                fields[name] = Copy(value);
                keys?.CopyKey(source, fields, name);
            }
        return fields;
    }

    static IEnumerable<JsonObject> Merged(JsonNode? value, Position at) => value switch
    {
        JsonObject one => [one],
        JsonArray many when many.All(item => item is JsonObject) => many.Select(item => (JsonObject)item!),
        _ => throw new BadText(at, "a merge key (<<) takes a mapping, or a list of mappings"),
    };

    JsonValue? Resolve(Scalar scalar)
    {
        var tag = TagOf(scalar);
        if (keys is not null && tag is YamlKeys.Reset or YamlKeys.Override) tag = "";
        if (tag is "!" or "tag:yaml.org,2002:str") return JsonValue.Create(scalar.Value);
        if (tag.Length > 0
            && tag is not ("tag:yaml.org,2002:int" or "tag:yaml.org,2002:float" or "tag:yaml.org,2002:bool" or "tag:yaml.org,2002:null"))
            throw Bad($"the tag {tag} is not supported: remove it");
        if (tag.Length == 0 && scalar.Style != ScalarStyle.Plain) return JsonValue.Create(scalar.Value);
        if (keys is not null) return YamlScalar.ResolveAs12(scalar.Value);
        return YamlScalar.Resolve(scalar.Value, out var problem) is var value && problem is null ? value : throw Bad(problem);
    }

    void Count(int more)
    {
        nodes += more;
        if (positions.Count > MaxNodes) throw Bad(ManifestLimits.TooManyNodes(MaxNodes));
        if (nodes > ManifestLimits.Nodes)
            throw Bad(
                string.Create(CultureInfo.InvariantCulture, $"has more than {ManifestLimits.Nodes} values after its aliases are expanded"));
    }

    void Spend(long bytes, Position at)
    {
        if (!budget.TrySpend(bytes))
            throw new BadText(at, $"is larger than {budget.Limit} after its aliases are expanded: repeat less, or apply it in parts");
    }

    BadText Bad(string message) => new(Here(), message);
    Position Here() => parser.Current is { } now ? At(now.Start) : default;
    static Position At(Mark mark) => new((int)mark.Line, (int)mark.Column);
}
