using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Score;

/// <summary>What the placeholders of one workload or instance can read. What they insert is never expanded again.</summary>
/// <param name="values">Everything but <c>resources</c>.</param>
/// <param name="outputsOf">Null if the resource has an error, which is then reported.</param>
sealed class Scope(JsonObject values, Resource[] resources, Func<Resource, JsonObject?> outputsOf, ExpansionBudget budget)
{
    /// <summary>A text can have far more placeholders than anyone wants errors.</summary>
    const int MaxErrors = 100;

    const int MaxValueDepth = 20;

    readonly HashSet<string> readKeys = new(StringComparer.Ordinal);

    /// <summary>A component may pass on an output that has no value. A workload that reads one would get an empty variable.</summary>
    bool IsOfWorkload => values.ContainsKey("metadata");

    /// <summary>Of the instance, as far as that is known before its needs are provided.</summary>
    public Author Author { get; init; }

    /// <summary>Whether a placeholder has read this key of the workload's metadata.</summary>
    public bool HasRead(string key) => readKeys.Contains(key);

    /// <summary>A value as part of a text.</summary>
    public static string TextOf(JsonNode? value) =>
        value is null || value.GetValueKind() == JsonValueKind.String ? value.AsText() : Encoding.UTF8.GetString(JsonBytes.Plain(value));

    /// <summary>A copy with every string expanded. A string that is one placeholder becomes its value, of whatever type.</summary>
    public JsonNode? Expand(Field field) => field.Value switch
    {
        JsonObject => new JsonObject(field.Children.Select(entry => KeyValuePair.Create(entry.Name, Expand(entry)))),
        JsonArray => new JsonArray([.. field.Children.Select(Expand)]),
        _ when !field.IsText => field.Value?.DeepClone(),
        _ => Placeholders.Parse(field.Text) is [{ IsPlaceholder: true } whole] ? Find(field, whole) : ExpandText(field, field.Text),
    };

    /// <param name="escape">Applied to what is inserted.</param>
    public string ExpandText(Field at, string text, Func<string, string>? escape = null)
    {
        return string.Concat(Placeholders.Parse(text).Select(part => part.IsPlaceholder ? Insert(part) : part.Text));

        string Insert(TextPart placeholder)
        {
            var value = Find(at, placeholder);
            if (value is not JsonValue && (at with { Value = value }).Descendants.Any(each => SecretText.IsIn(each.Text)))
                at.Error($"{placeholder} holds a secret among other values: name one of them");
            return escape is null ? TextOf(value) : escape(TextOf(value));
        }
    }

    /// <summary>A copy of a placeholder's value. Null for an input without a value, and after an error.</summary>
    public JsonNode? Find(Field at, TextPart placeholder)
    {
        if (at.Diagnostics.Errors.Count >= MaxErrors) return null;
        var steps = placeholder.Steps;
        if (steps[0] != "resources" && !values.ContainsKey(steps[0]))
            return Fail(
                $"must start with one of {Field.List(values.Select(entry => entry.Key).Append("resources"))}: write $$ for a dollar sign");
        if (steps.Length < 2) return Fail($"names nothing in {steps[0]}: add a dot and a name");
        if (steps[0] != "resources")
        {
            readKeys.Add(steps[1]);
            return Follow(values, 0);
        }
        if (resources.FirstOrDefault(each => each.Name == steps[1]) is not { } resource)
            return Fail($"names no resource: declare '{steps[1]}', or use one of {Field.List(resources.Select(each => each.Name))}");
        if (outputsOf(resource) is not { } outputs) return null;
        if (resource.Type != Resource.Environment)
            return steps.Length > 2
                ? Follow(outputs, 2)
                : Fail($"names no output: add one of {Field.List(outputs.Select(entry => entry.Key))}");
        if (steps.Length != 3) return Fail("must end in the name of one variable");
        if (outputs.ContainsKey(steps[2])) return Follow(outputs, 2);
        budget.Spend(ExpansionBudget.ValueBytes, at);
        at.Warn($"{placeholder} is empty, because the variable {steps[2]} is not set");
        return "";

        JsonNode? Follow(JsonNode? value, int first)
        {
            for (var i = first; i < steps.Length; i++)
            {
                var entries = value as JsonObject ?? [];
                if (!entries.TryGetPropertyValue(steps[i], out value))
                    return Fail($"does not exist: {steps[i - 1]} has {Field.List(entries.Select(entry => entry.Key))}");
            }
            if (value is null && steps[0] == "resources" && IsOfWorkload) return Fail("has no value: check the params of the resource");
            budget.Spend(ExpansionBudget.SizeOf(value), at);
            if (DepthOf(value) <= MaxValueDepth) return value?.DeepClone();
            at.Error($"inserts a value that nests deeper than {MaxValueDepth} levels");
            return null;
        }

        JsonNode? Fail(string problem)
        {
            at.Error($"{placeholder} {problem}");
            return null;
        }
    }

    static int DepthOf(JsonNode? value) =>
        ((value as JsonObject)?.Select(entry => entry.Value) ?? value as JsonArray ?? []).Select(inner => DepthOf(inner) + 1)
            .DefaultIfEmpty().Max();
}
