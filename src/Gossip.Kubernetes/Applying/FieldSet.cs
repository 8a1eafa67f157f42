using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Applying;

/// <summary>
/// Some fields of an object, as a tree of steps: <c>f:name</c> into a field, <c>k:{"name":"c"}</c> to the item of a list that has these
/// keys, <c>v:"x"</c> to a value of a set. This is what Kubernetes calls FieldsV1.
/// </summary>
sealed class FieldSet
{
    const string Itself = ".", Field = "f:", Item = "k:";
    const int MaxPathLength = 1_000;

    readonly SortedDictionary<string, FieldSet> below = new(StringComparer.Ordinal);

    /// <summary>The node that the steps lead to is in the set, with all that is in it unless steps lead on.</summary>
    public bool IsIn { get; set; }

    public bool IsEmpty => !IsIn && below.Count == 0;

    /// <summary>The steps at all levels.</summary>
    public int CountSteps() => below.Count + below.Values.Sum(set => set.CountSteps());

    public IEnumerable<KeyValuePair<string, FieldSet>> Steps => below;

    public FieldSet? Find(string step) => below.GetValueOrDefault(step);

    /// <summary>What is behind a step, to be filled.</summary>
    public FieldSet At(string step)
    {
        if (!below.TryGetValue(step, out var found)) below[step] = found = new FieldSet();
        return found;
    }

    public static string StepTo(string field) => Field + field;

    /// <summary>The field that a step leads into; null of other steps.</summary>
    public static string? FieldOf(string step) => step.StartsWith(Field, StringComparison.Ordinal) ? step[Field.Length..] : null;

    public FieldSet Or(FieldSet other) => Combine(this, other, (mine, others) => mine || others);
    public FieldSet And(FieldSet other) => Combine(this, other, (mine, others) => mine && others);
    public FieldSet Without(FieldSet other) => Combine(this, other, (mine, others) => mine && !others);

    /// <summary>Adds another set in place, at the cost of that set alone.</summary>
    public FieldSet Add(FieldSet other)
    {
        IsIn |= other.IsIn;
        foreach (var (step, set) in other.below) At(step).Add(set);
        return this;
    }

    /// <summary>As <c>fieldsV1</c> has it.</summary>
    public JsonObject ToJson()
    {
        var json = new JsonObject();
        if (IsIn && below.Count > 0) json[Itself] = new JsonObject();
        foreach (var (step, set) in below) json[step] = set.ToJson();
        return json;
    }

    public static FieldSet Read(JsonObject fields)
    {
        var set = new FieldSet { IsIn = fields.ContainsKey(Itself) };
        foreach (var (step, inner) in fields)
        {
            if (step == Itself) continue;
            var found = set.below[step] = Read(inner as JsonObject ?? []);
            found.IsIn |= found.below.Count == 0;
        }
        return set;
    }

    /// <summary>Each as Kubernetes writes it: <c>.spec.containers[name="c"].image</c>.</summary>
    public IEnumerable<string> Paths(string above = "")
    {
        if (IsIn) yield return above;
        foreach (var (step, set) in below)
            foreach (var path in set.Paths(Names.Shorten(above + Words(step), MaxPathLength)))
                yield return path;
    }

    static string Words(string step)
    {
        if (FieldOf(step) is { } field) return $".{field}";
        if (!step.StartsWith(Item, StringComparison.Ordinal)) return $"[={step[2..]}]";
        var keys = JsonNode.Parse(step[Item.Length..]) as JsonObject ?? [];
        return $"[{string.Join(",", keys.Select(key => $"{key.Key}={key.Value?.ToJsonString()}"))}]";
    }

    static FieldSet Combine(FieldSet? one, FieldSet? other, Func<bool, bool, bool> rule)
    {
        var made = new FieldSet { IsIn = rule(one is { IsIn: true }, other is { IsIn: true }) };
        var steps = one?.below.Keys ?? Enumerable.Empty<string>();
        foreach (var step in rule(false, true) ? steps.Union(other?.below.Keys ?? Enumerable.Empty<string>()) : steps)
            if (Combine(one?.Find(step), other?.Find(step), rule) is { IsEmpty: false } inner) made.below[step] = inner;
        return made;
    }
}
