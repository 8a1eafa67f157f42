using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

/// <summary>Where a component comes from, in the order in which it is looked for.</summary>
enum Origin : byte
{
    Input,
    Namespace,
    Cluster,
    BuiltIn,

    /// <summary>It is no longer published, and a workload that uses it has kept a copy.</summary>
    Deleted,
}

/// <summary>A template of Kubernetes objects with declared inputs and outputs, which provides one type of resource.</summary>
/// <param name="Namespace">Where it is published. Empty for a built-in one.</param>
/// <param name="Text">As it is stored.</param>
sealed record Component(Field Root, string Namespace, Origin Origin, string Text)
{
    /// <summary>The key of <see cref="Text"/> in the record of a published component.</summary>
    public const string RecordKey = "component";

    public const int MaxLength = 128 << 10;

    public string Name => Root["metadata"]["name"].Text;

    public Field Spec => Root["spec"];

    public string Type => Spec["type"].Exists ? Spec["type"].Text.ToLowerInvariant() : Name;

    /// <summary>Empty for any.</summary>
    public string Class => Spec["class"].Text.ToLowerInvariant();

    public string[] Secrets => [.. Spec["secrets"].Children.Select(key => key.Text).Distinct().Order(StringComparer.Ordinal)];

    public Resource[] Needs => Resource.AllOf(Spec["resources"], Name);

    public string Checksum => ObjectMeta.HashOf(JsonValue.Create(Text));

    /// <summary>A component of the input. Null if its keys are invalid.</summary>
    /// <param name="namespace">Of <c>--namespace</c>.</param>
    public static Component? Read(Field root, string? @namespace)
    {
        if (!ComponentKeys.Schema.Check(root)) return null;
        var text = YamlText.Of(root.Value!).ReplaceLineEndings("\n");
        if (text.Length > MaxLength) root.Error($"is larger than {MaxLength >> 10} KiB: split it into components that need each other");
        if (text.Length > MaxLength || !ComponentCheck.Run(root["spec"])) return null;
        var own = root["metadata"]["namespace"];
        return new Component(root, own.Exists ? own.Text : @namespace ?? Inventory.ComponentsNamespace, Origin.Input, text);
    }

    /// <summary>A stored component. Null if it is invalid, as one that a later release has published may be.</summary>
    /// <param name="diagnostics">Gets the errors that come up when it is used.</param>
    public static Component? Parse(string name, string text, string @namespace, Origin origin, Diagnostics diagnostics)
    {
        if (text.Length > MaxLength) return null;
        var problems = new Diagnostics();
        // Publishing expands aliases, so the text needs at most one value for each character.
        var budget = new ExpansionBudget(text.Length * ExpansionBudget.ValueBytes);
        if (YamlDocument.ReadAll(new SourceFile($"component {name}", text), problems, budget) is not [var document]) return null;
        var root = Field.RootOf(document, problems);
        return ComponentKeys.Schema.Check(root) && ComponentCheck.Run(root["spec"])
            ? new Component(Field.RootOf(document, diagnostics), @namespace, origin, text)
            : null;
    }
}
