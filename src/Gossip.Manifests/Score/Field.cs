using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

/// <summary>A value of a document, with what an error about it needs. A key that is absent has a null value.</summary>
/// <param name="Name">Its key. Empty for an item of a list.</param>
/// <param name="Path">Such as <c>containers.web.args[0]</c>.</param>
sealed record Field(YamlDocument Document, Diagnostics Diagnostics, JsonNode? Value, string Name, string Path, Position At)
{
    public bool Exists => Value is not null;

    public bool IsText => Value?.GetValueKind() == JsonValueKind.String;

    public bool IsTrue => Value?.GetValueKind() == JsonValueKind.True;

    /// <summary>Empty if it is not a string.</summary>
    public string Text => Value.AsText();

    public Field this[string key] => new(
        Document, Diagnostics, Value.Below(key), key, Names.Shorten(Path.Length == 0 ? key : $"{Path}.{key}"),
        Value is JsonObject owner ? OrOwn(Document.Keys.PositionOf(owner, key)) : At);

    /// <summary>The entries of a mapping or the items of a list, as they were written.</summary>
    public IEnumerable<Field> Children => Value switch
    {
        JsonObject entries => entries.Select(entry => this[entry.Key]),
        JsonArray items =>
            items.Select((item, i) => new Field(Document, Diagnostics, item, "", $"{Path}[{i}]", OrOwn(Document.Where(item)))),
        _ => [],
    };

    /// <summary>The children in an order that does not depend on how a mapping was written.</summary>
    public IEnumerable<Field> Sorted => Children.OrderBy(child => child.Name, StringComparer.Ordinal);

    /// <summary>This field and all below it.</summary>
    public IEnumerable<Field> Descendants => Children.SelectMany(child => child.Descendants).Prepend(this);

    public static Field RootOf(YamlDocument document, Diagnostics diagnostics) =>
        new(document, diagnostics, document.Root, "", "", document.Where(document.Root));

    /// <summary>Names for a message, such as <c>a, b, c</c>.</summary>
    public static string List(IEnumerable<string> names) =>
        string.Join(", ", names.Distinct().Order(StringComparer.Ordinal).Take(50).Select(name => Names.Shorten(name))
            .DefaultIfEmpty("none"));

    public void Error(string message) => Diagnostics.Error(Document.File.Path, At, Path, message);

    public void Warn(string message) => Diagnostics.Warn(Document.File.Path, At, Path, message);

    Position OrOwn(Position at) => at.IsKnown ? at : At;
}

static class FieldBudget
{
    public static void Spend(this ExpansionBudget budget, long bytes, Field at) =>
        budget.Spend(bytes, at.Document.File.Path, at.At, at.Path);
}
