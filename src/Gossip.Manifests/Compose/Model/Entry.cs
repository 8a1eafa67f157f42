using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Compose.Model;

/// <summary>Where a value was written.</summary>
/// <param name="Key">Its path in that file, such as <c>services.web.ports[0]</c>.</param>
sealed record Origin(string File, Position At, string Key);

/// <summary>A value of a Compose file: a text, a list, a mapping or nothing. It keeps its origin through merges.</summary>
sealed record Entry(Origin Origin)
{
    static readonly ImmutableSortedDictionary<string, Entry> NoFields =
        ImmutableSortedDictionary.Create<string, Entry>(StringComparer.Ordinal);

    public string? Text { get; init; }

    public IReadOnlyList<Entry>? List { get; init; }

    public ImmutableSortedDictionary<string, Entry>? Map { get; init; }

    /// <summary><see cref="YamlKeys.Reset"/>, <see cref="YamlKeys.Override"/> or empty.</summary>
    public string Tag { get; init; } = "";

    /// <summary>YAML read it as a number, so an octal one is decimal by now.</summary>
    public bool IsNumber { get; init; }

    /// <summary>A path that was written relative to its file, or to the home directory.</summary>
    public bool WasRelative { get; init; }

    /// <summary>A path that was written with <c>~</c>.</summary>
    public bool WasInHome { get; init; }

    public bool IsSet => Text is not null || List is not null || Map is not null;

    public bool IsTrue => Text == "true";

    /// <summary>Also of sizes, which are in bytes, and durations, which are in seconds.</summary>
    public decimal? Number => decimal.TryParse(Text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;

    public IReadOnlyList<Entry> Items => List ?? [];

    public IEnumerable<string> Texts => Items.Select(item => item.Text).OfType<string>();

    public ImmutableSortedDictionary<string, Entry> Fields => Map ?? NoFields;

    /// <summary>An absent key gives an unset entry with this one's origin.</summary>
    public Entry this[string key] => Fields.TryGetValue(key, out var field) ? field : new Entry(Origin);

    /// <summary>What a copy costs of an <see cref="ExpansionBudget"/>. It will be an entry, and then a value of an object.</summary>
    public long Size() => 2 * ExpansionBudget.ValueBytes + ExpansionBudget.SizeOf(Text) + Items.Sum(item => item.Size())
        + (Map?.Sum(field => ExpansionBudget.SizeOf(field.Key) + field.Value.Size()) ?? 0);

    public Entry Or(Entry other) => IsSet ? this : other;

    public Entry AsText(string? text) => new(Origin) { Text = text, Tag = Tag };

    public Entry AsList(IEnumerable<Entry> items) => new(Origin) { List = [.. items], Tag = Tag };

    /// <summary>Of equal keys the last one counts.</summary>
    public Entry AsMap(IEnumerable<(string Key, Entry Value)> fields) =>
        new(Origin) { Map = NoFields.SetItems(fields.Select(field => KeyValuePair.Create(field.Key, field.Value))), Tag = Tag };

    /// <summary>A mapping of the texts that are not null.</summary>
    public Entry AsMap(params (string Key, string? Text)[] fields) =>
        AsMap(fields.Where(field => field.Text is not null).Select(field => (field.Key, new Entry(Origin) { Text = field.Text })));

    public Entry With(string key, Entry value) => this with { Map = Fields.SetItem(key, value) };

    public Entry WithDefault(string key, string text) => this[key].IsSet ? this : With(key, new Entry(Origin) { Text = text });

    public Entry Without(string key) => this with { Map = Fields.Remove(key) };

    public Entry Select(Func<string, Entry, Entry> change) =>
        Map is null ? this : AsMap(Map.Select(field => (field.Key, change(field.Key, field.Value))));

    public JsonNode? ToJson() =>
        Map is not null ? new JsonObject(Map.Select(field => KeyValuePair.Create(field.Key, field.Value.ToJson())))
        : List is not null ? new JsonArray([.. List.Select(item => item.ToJson())])
        : Text;

    public override string ToString() => ToJson()?.ToJsonString() ?? "null";
}

/// <summary>Reports at the place where an entry was written.</summary>
static class EntryDiagnostics
{
    public static void Error(this Diagnostics diagnostics, Entry at, string message) =>
        diagnostics.Error(at.Origin.File, at.Origin.At, at.Origin.Key, message);

    /// <summary>It appears once, however many services repeat the option.</summary>
    public static void Warn(this Diagnostics diagnostics, Entry at, string message)
    {
        // Only its key says what such a message is about. Any other names its subject, such as a variable, or fits one key only.
        var topic = message.StartsWith("has no effect", StringComparison.Ordinal) ? at.Origin.Key.Split('.')[^1].Split('[')[0] : "";
        diagnostics.WarnOnce(topic, at.Origin.File, at.Origin.At, at.Origin.Key, message);
    }

    /// <summary>Pays for an entry that is a copy, and returns it.</summary>
    public static Entry Spend(this ExpansionBudget budget, Entry copy)
    {
        budget.Spend(copy.Size(), copy);
        return copy;
    }

    public static void Spend(this ExpansionBudget budget, long bytes, Entry at) =>
        budget.Spend(bytes, at.Origin.File, at.Origin.At, at.Origin.Key);

    /// <summary>The file that an entry names. Null, with an error, if it cannot be read.</summary>
    public static SourceFile? ReadRequired(this ConvertContext context, Entry path)
    {
        var errors = context.Diagnostics.Errors.Count;
        var file = context.ReadText(path.Text!);
        if (file is null && errors == context.Diagnostics.Errors.Count)
            context.Diagnostics.Error(path, $"names {path.Text}, which does not exist: check the path");
        return file;
    }
}
