using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

enum Shape : byte
{
    Text,
    Texts,
    Port,
    Boolean,
    Map,
    List,
    MapOrList,

    /// <summary>A mapping whose keys are the user's own.</summary>
    OpenMap,
    Any,
}

/// <summary>A key of a format.</summary>
/// <param name="Key">Its path. A <c>*</c> stands for any name, or for an item of a list.</param>
/// <param name="Note">For the manual. A key without one only holds other keys.</param>
sealed record KeyRule(string Key, Shape Shape, string Note = "")
{
    public bool Required { get; init; }

    /// <summary>The note is also the warning.</summary>
    public bool HasNoEffect { get; init; }

    /// <summary>What is wrong with a text; null if nothing is.</summary>
    public Func<string, string?>? Value { get; init; }

    /// <summary>What is wrong with the name that stands for the <c>*</c>.</summary>
    public Func<string, string?>? Name { get; init; }

    public string Parent => Key[..Math.Max(Key.LastIndexOf('.'), 0)];

    public string Last => Key[(Key.LastIndexOf('.') + 1)..];
}

/// <summary>Checks a document against the keys of its format, so that the code that reads it can trust its shape.</summary>
sealed class Schema(params KeyRule[] rules)
{
    /// <summary>Leaves room for the values that placeholders insert, within <see cref="ManifestLimits.Depth"/>.</summary>
    public const int MaxDepth = 30;

    /// <summary>Of one mapping or list.</summary>
    public const int MaxEntries = 1_000;

    readonly ILookup<string, KeyRule> below = rules.ToLookup(rule => rule.Parent, StringComparer.Ordinal);

    public IReadOnlyList<KeyRule> Rules => rules;

    public IEnumerable<KeySupport> Keys => rules.Where(rule => rule.Note.Length > 0)
        .Select(rule => new KeySupport(rule.Key, rule.HasNoEffect ? Support.Warning : Support.Supported, rule.Note));

    public static Func<string, string?> OneOf(params string[] values) =>
        text => values.Contains(text) ? null : $"must be {string.Join(" or ", values)}";

    /// <returns>False after an error.</returns>
    public bool Check(Field root)
    {
        var length = 0L;
        return IsWithinLimits(root, 0) && CheckChildren(root, "");

        bool IsWithinLimits(Field field, int depth)
        {
            length += field.Name.Length + field.Text.Length;
            return (ExceededLimit(field, depth, length) is not { } problem || Fail(field, problem))
                && field.Children.All(child => IsWithinLimits(child, depth + 1));
        }
    }

    static string? ExceededLimit(Field field, int depth, long length) =>
        depth > MaxDepth ? $"nests deeper than {MaxDepth} levels"
        : length > SourceFile.MaxBytes ? $"makes the document larger than {SourceFile.MaxBytes >> 20} MiB once its aliases are expanded"
        : field.Value is JsonObject { Count: > MaxEntries } or JsonArray { Count: > MaxEntries } ? $"has more than {MaxEntries} entries"
        : SecretText.IsIn(field.Text) || SecretText.IsIn(field.Name) ? "contains a NUL character: remove it"
        : null;

    bool CheckChildren(Field field, string key)
    {
        var (known, isValid) = (below[key], true);
        foreach (var child in field.Children)
            isValid &= (known.FirstOrDefault(rule => rule.Last == child.Name) ?? known.FirstOrDefault(rule => rule.Last == "*")) is { } rule
                ? Check(child, rule)
                : Fail(child, $"is not a known key: use one of {Field.List(known.Select(each => each.Last))}");
        foreach (var rule in known.Where(rule => rule.Required && !field[rule.Last].Exists))
            isValid = Fail(field[rule.Last], "is missing: add it");
        return isValid;
    }

    bool Check(Field field, KeyRule rule)
    {
        if (field.Name.Length == 0 && field.Value?.Parent is JsonObject) return Fail(field, "has an empty name: give it one");
        if (field.Name.Length > 0 && rule.Name?.Invoke(field.Name) is { } badName) return Fail(field, badName);
        if (!field.Exists && (rule.Last != "*" || rule.Shape == Shape.Any)) return true;
        if (Mismatch(field, rule.Shape) is { } wanted) return Fail(field, $"must be {wanted}");
        if (rule.HasNoEffect) field.Warn($"has no effect: {char.ToLowerInvariant(rule.Note[0])}{rule.Note[1..]}");
        return rule.Shape switch
        {
            Shape.Text => rule.Value?.Invoke(field.Text) is not { } problem || Fail(field, problem),
            Shape.Texts => field.Children.All(item => Check(item, new KeyRule("*", Shape.Text) { Value = rule.Value })),
            Shape.Map or Shape.List or Shape.MapOrList => CheckChildren(field, rule.Key),
            _ => true,
        };
    }

    static string? Mismatch(Field field, Shape shape) => (shape, field.Value) switch
    {
        (Shape.Text, JsonValue) when !field.IsText => "a string: put it in quotes",
        (Shape.Text, not JsonValue) => "a string",
        (Shape.Port, var value) when value.AsInteger() is not (>= 1 and <= 65535) => "a number from 1 to 65535, without quotes",
        (Shape.Boolean, var value) when value?.GetValueKind() is not (JsonValueKind.True or JsonValueKind.False) => "true or false",
        (Shape.Texts or Shape.List, not JsonArray) => "a list",
        (Shape.Map or Shape.OpenMap, not JsonObject) or (Shape.MapOrList, null or JsonValue) => "a mapping",
        _ => null,
    };

    static bool Fail(Field field, string message)
    {
        field.Error(message);
        return false;
    }
}
