using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Cel;
using Gossip.Kubernetes.Cel.Patterns;
using Gossip.Kubernetes.Cel.Values;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.CustomKinds;

/// <summary>
/// The schema of a custom kind, <c>openAPIV3Schema</c> of its definition: what documents are pruned to, what is filled in, and what is
/// wrong with them. For its rules in CEL, see <see cref="Validations.RuleCheck"/>.
/// </summary>
static class StructuralSchema
{
    const string Preserve = "x-kubernetes-preserve-unknown-fields", IntOrString = "x-kubernetes-int-or-string",
        Embedded = "x-kubernetes-embedded-resource";

    /// <summary>More than anyone reads. A short list of empty items can have a fault for each item and each required field.</summary>
    public const int MaxFindings = 1_000;

    /// <summary>The fields that identify an item of a list of type map, in the order that managed fields have them.</summary>
    public static IEnumerable<string> MapKeys(JsonObject list) =>
        (list["x-kubernetes-list-map-keys"] as JsonArray ?? []).Select(key => key.AsText()).Order(StringComparer.Ordinal);

    /// <summary>The JSON of the fields that identify an item. It is no longer than the item, however many keys there are.</summary>
    /// <param name="keys">Empty for all its fields.</param>
    public static string KeyOf(JsonNode? item, HashSet<string> keys)
    {
        var key = new JsonObject();
        var fields = (item as JsonObject ?? []).Where(field => field.Value is not null && (keys.Count == 0 || keys.Contains(field.Key)));
        foreach (var (name, value) in fields.OrderBy(field => field.Key, StringComparer.Ordinal)) key[name] = value!.DeepClone();
        return key.ToJsonString();
    }

    /// <summary>Fills in defaults where a field is absent; a default's own fields too. A null is absent, unless it is nullable.</summary>
    /// <returns>False if the defaults exceed the budget. Only some are filled in then.</returns>
    public static bool TryComplete(JsonNode? value, JsonObject schema, ExpansionBudget budget)
    {
        if (value is JsonArray items && schema["items"] is JsonObject of) return items.All(item => TryComplete(item, of, budget));
        if (value is not JsonObject fields) return true;
        fields.RemoveWhere((name, field) => field is null && Of(schema, name) is { } inner && !IsTrue(inner["nullable"]));
        foreach (var (name, property) in schema["properties"] as JsonObject ?? [])
        {
            var filled = fields.ContainsKey(name) ? null : property.Below("default");
            if (!budget.TrySpend(filled is null ? 1 : name.Length + ExpansionBudget.SizeOf(filled))) return false;
            if (filled is not null) fields[name] = filled.DeepClone();
        }
        return fields.All(field => Of(schema, field.Key) is not { } inner || TryComplete(field.Value, inner, budget));
    }

    /// <summary>Takes out what the schema does not know, and tells where it was.</summary>
    /// <param name="keeps">It is an item of a list that preserves unknown fields.</param>
    /// <param name="isRoot">It keeps what every object has.</param>
    public static IEnumerable<string> Prune(JsonNode? value, JsonObject schema, string path = "", bool keeps = false, bool isRoot = false)
    {
        if (value is JsonArray items && schema["items"] is JsonObject of)
            return [.. items.SelectMany((item, at) => Prune(item, of, $"{path}[{at}]", keeps || IsTrue(schema[Preserve])))
                .Where((_, at) => at < MaxFindings)]; // Take would stop pruning
        if (value is not JsonObject fields) return [];
        var (pruned, unknown) = (new List<string>(), new HashSet<string>(StringComparer.Ordinal));
        foreach (var (name, field) in fields)
        {
            if ((isRoot || IsTrue(schema[Embedded])) && name is "apiVersion" or "kind" or "metadata") continue;
            var place = PathOf(path, name);
            if (Of(schema, name) is { } inner) pruned.AddRange(Prune(field, inner, place));
            else if (!keeps && !IsTrue(schema[Preserve]))
            {
                unknown.Add(name);
                if (pruned.Count < MaxFindings) pruned.Add(place);
            }
        }
        fields.RemoveWhere((name, _) => unknown.Contains(name));
        return pruned;
    }

    /// <summary>What is wrong: where, and what.</summary>
    /// <param name="old">The stored value, whose faults do not count again; null if there is none.</param>
    /// <exception cref="LimitExceededException"/>
    public static IEnumerable<(string Field, string Message)> Check(
        JsonNode? value, JsonNode? old, JsonObject schema, Meter meter, string path = "")
    {
        if (old is not null && JsonNode.DeepEquals(value, old)) yield break;
        if (meter.IsExceeded()) throw new LimitExceededException();
        if (value is null)
        {
            if (!IsTrue(schema["nullable"]) && schema["type"] is not null && path.Length > 0) yield return (path, "must not be null");
            yield break;
        }
        if (!IsOfType(value, schema))
        {
            yield return (path, $"must be of type {schema["type"].AsText()}: {Short(value)}");
            yield break;
        }
        if (schema["enum"] is JsonArray allowed && !allowed.Any(one => JsonNode.DeepEquals(one, value)))
            yield return (path, $"{Short(value)} is not one of {string.Join(", ", allowed.Select(one => one?.ToJsonString() ?? "null"))}");
        foreach (var problem in CheckBounds(value, schema)) yield return (path, problem);
        if (CheckPattern(value, schema, meter) is { } mismatch) yield return (path, mismatch);
        foreach (var (field, message) in CheckParts(value, old, schema, meter, path)) yield return (field, message);
        foreach (var problem in CheckChoices(value, schema, meter)) yield return (path, problem);
    }

    /// <summary>The strings that only Kubernetes rejects: see <see cref="StringFormats.IsTolerated"/>.</summary>
    public static IEnumerable<(string Field, string Message)> Tolerated(JsonNode? value, JsonObject schema, string path) => value switch
    {
        JsonArray items when schema["items"] is JsonObject of => items.SelectMany((item, at) => Tolerated(item, of, $"{path}[{at}]")),
        JsonObject fields =>
            fields.SelectMany(field => Of(schema, field.Key) is { } inner ? Tolerated(field.Value, inner, PathOf(path, field.Key)) : []),
        JsonValue when value.GetValueKind() == JsonValueKind.String
            && StringFormats.IsTolerated(schema["format"].AsText(), value.AsText()) =>
            [(path, $"must be of type {schema["format"]}: {Short(value)}")],
        _ => [],
    };

    static IEnumerable<(string Field, string Message)> CheckParts(
        JsonNode value, JsonNode? old, JsonObject schema, Meter meter, string path)
    {
        if (value is JsonArray items) return CheckItems(items, old as JsonArray ?? [], schema, meter, path);
        if (value is not JsonObject fields) return [];
        var missing = (schema["required"] as JsonArray ?? []).Select(name => name.AsText())
            .Where(name => !fields.ContainsKey(name) && (old as JsonObject)?.ContainsKey(name) != false);
        return missing.Select(name => (PathOf(path, name), "is missing"))
            .Concat(fields.Where(field => Of(schema, field.Key) is not null)
                .SelectMany(field => Check(field.Value, old.Below(field.Key), Of(schema, field.Key)!, meter, PathOf(path, field.Key))));
    }

    /// <summary>An item of a set or a map list is compared with the old one of its key. Any other is new if it differs at all.</summary>
    static IEnumerable<(string Field, string Message)> CheckItems(
        JsonArray items, JsonArray old, JsonObject schema, Meter meter, string path)
    {
        var hasKeys = schema["x-kubernetes-list-type"].AsText() is "set" or "map";
        HashSet<string> keys = hasKeys ? [.. MapKeys(schema)] : [], seen = [];
        var oldByKey = hasKeys && old.Count > 0 ? old.ToLookup(Identity) : null;
        for (var at = 0; at < items.Count; at++)
        {
            var key = hasKeys ? Identity(items[at]) : "";
            var before = oldByKey?[key].FirstOrDefault();
            var isInPlace = !hasKeys && at < old.Count && JsonNode.DeepEquals(items[at], old[at]);
            if (!isInPlace && schema["items"] is JsonObject of)
                foreach (var fault in Check(items[at], before, of, meter, $"{path}[{at}]")) yield return fault;
            var isNewDuplicate = hasKeys && !seen.Add(key) && (oldByKey?[key].Count() ?? 0) < 2;
            if (isNewDuplicate) yield return ($"{path}[{at}]", $"Duplicate value: {Short(key)}");
        }

        string Identity(JsonNode? item) => item is JsonObject ? KeyOf(item, keys) : item?.ToJsonString() ?? "null";
    }

    static IEnumerable<string> CheckBounds(JsonNode value, JsonObject schema)
    {
        if (value.GetValueKind() == JsonValueKind.Number && double.Parse(value.ToJsonString(), CultureInfo.InvariantCulture) is var number)
        {
            if (Number(schema["minimum"]) is { } least && (number < least || (number == least && IsTrue(schema["exclusiveMinimum"]))))
                yield return $"is {number}: must be greater than or equal to {least}";
            if (Number(schema["maximum"]) is { } most && (number > most || (number == most && IsTrue(schema["exclusiveMaximum"]))))
                yield return $"is {number}: must be less than or equal to {most}";
            if (Number(schema["multipleOf"]) is { } step and > 0 && Math.Abs(number / step - Math.Round(number / step)) > 1e-9)
                yield return $"is {number}: must be a multiple of {step}";
        }
        var (count, what) = value switch
        {
            JsonArray items => (items.Count, "Items"),
            JsonObject fields => (fields.Count, "Properties"),
            _ => (value.GetValueKind() == JsonValueKind.String ? value.AsText().EnumerateRunes().Count() : 0, "Length"),
        };
        if (schema[$"min{what}"].AsInteger() is { } few && count < few) yield return $"has {count}, at least {few} are needed";
        if (schema[$"max{what}"].AsInteger() is { } many && count > many) yield return $"has {count}, at most {many} are allowed";
        if (value.GetValueKind() == JsonValueKind.String && !StringFormats.Is(schema["format"].AsText(), value.AsText()))
            yield return $"must be of type {schema["format"]}: {Short(value)}";
    }

    static string? CheckPattern(JsonNode value, JsonObject schema, Meter meter)
    {
        if (value.GetValueKind() != JsonValueKind.String || schema["pattern"].AsText() is not { Length: > 0 } pattern) return null;
        try
        {
            meter.ReleaseTo(0); // The rest of the check holds no more than the document does.
            return PatternCache.Get(pattern, meter).IsMatch(value.AsText(), meter) ? null : $"{Short(value)} does not match '{pattern}'";
        }
        catch (CelException invalid)
        {
            return $"cannot be checked, so correct the pattern in the CustomResourceDefinition: {invalid.Message}";
        }
    }

    static IEnumerable<string> CheckChoices(JsonNode value, JsonObject schema, Meter meter)
    {
        int Fitting(string choice) => (schema[choice] as JsonArray ?? []).OfType<JsonObject>().Count(Fits);
        bool Fits(JsonObject choice) => !Check(value, null, choice, meter).Any();
        if (schema["allOf"] is JsonArray all && Fitting("allOf") < all.Count) yield return "does not match every schema in allOf";
        if (schema["anyOf"] is JsonArray && !IsTrue(schema[IntOrString]) && Fitting("anyOf") == 0)
            yield return "matches no schema in anyOf";
        if (schema["oneOf"] is JsonArray && Fitting("oneOf") is var fitting and not 1)
            yield return $"matches {fitting} schemas in oneOf, not exactly one";
        if (schema["not"] is JsonObject other && Fits(other)) yield return "matches the schema in not";
    }

    static bool IsOfType(JsonNode value, JsonObject schema)
    {
        var kind = value.GetValueKind();
        if (IsTrue(schema[IntOrString])) return kind == JsonValueKind.String || value.AsInteger() is not null;
        return schema["type"].AsText() switch
        {
            "object" => kind == JsonValueKind.Object,
            "array" => kind == JsonValueKind.Array,
            "string" => kind == JsonValueKind.String,
            "boolean" => kind is JsonValueKind.True or JsonValueKind.False,
            "number" => kind == JsonValueKind.Number,
            "integer" => value.AsInteger() is not null,
            _ => true,
        };
    }

    static string PathOf(string path, string key) => Names.Shorten(Findings.Key(path, key));

    /// <summary>The schema of a field; null for one that is not known.</summary>
    static JsonObject? Of(JsonObject schema, string field) =>
        schema.Below("properties", field) as JsonObject
        ?? (schema["additionalProperties"] is { } others
            ? others as JsonObject ?? (IsTrue(others) ? new JsonObject { [Preserve] = true } : null)
            : null);

    static double? Number(JsonNode? node) =>
        node is JsonValue value && double.TryParse(value.ToJsonString(), CultureInfo.InvariantCulture, out var number) ? number : null;

    static bool IsTrue(JsonNode? node) => node is JsonValue value && value.GetValueKind() == JsonValueKind.True;

    static string Short(JsonNode value) => Short(value.ToJsonString());

    static string Short(string json) => json.Length > 80 ? $"{json[..80]}…" : json;
}
