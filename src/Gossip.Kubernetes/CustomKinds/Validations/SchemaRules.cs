using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Cel.Values;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.CustomKinds.Validations;

/// <summary>The compiled rules of a schema, in a tree that has only the branches with rules. Immutable.</summary>
sealed class SchemaRules
{
    const string Validations = "x-kubernetes-validations";

    /// <summary>Compiled at a kind's first write, and dropped with its definition.</summary>
    static readonly ConditionalWeakTable<JsonObject, Lazy<SchemaRules?>> Compiled = [];

    SchemaRules(JsonObject json, CelSchema schema, string field, string? uncorrelated)
    {
        Schema = schema;
        Rules = [.. (json[Validations] as JsonArray ?? []).Select((rule, i) =>
            new ValidationRule(rule as JsonObject ?? [], schema, $"{field}.{Validations}[{i}]", uncorrelated))];
        foreach (var (name, property) in json["properties"] as JsonObject ?? [])
            if (HasRules(property))
                Properties[name] = new(property!.AsObject(), schema.Properties[name], $"{field}.properties[{name}]", uncorrelated);
        var element = json["items"] is null ? "additionalProperties" : "items";
        if (element == "items" && schema.MapKeys is not { Length: > 0 }) uncorrelated ??= field;
        if (HasRules(json[element])) Element = new(json[element]!.AsObject(), schema.Element!, $"{field}.{element}", uncorrelated);
    }

    public CelSchema Schema { get; }

    public ValidationRule[] Rules { get; }

    public Dictionary<string, SchemaRules> Properties { get; } = [];

    /// <summary>Of a list's items or a map's values.</summary>
    public SchemaRules? Element { get; }

    /// <summary>Of the whole tree.</summary>
    public IEnumerable<ValidationRule> All => Rules.Concat(Properties.Values.Append(Element).SelectMany(inner => inner?.All ?? []));

    /// <summary>Null if the kind has no rules.</summary>
    public static SchemaRules? Of(CustomKind kind) => Compiled.GetValue(kind.Schema, schema => new(() => Compile(schema, ""))).Value;

    /// <summary>Those of each version, with fields named as Kubernetes does: versions that all have the same schema share it.</summary>
    public static IEnumerable<SchemaRules> OfDefinition(JsonObject definition)
    {
        var schemas = (definition.Below("spec", "versions") as JsonArray ?? [])
            .Select(one => one.Below("schema", "openAPIV3Schema")).ToArray();
        var isShared = schemas.All(schema => JsonNode.DeepEquals(schema, schemas[0]));
        return schemas.Take(isShared ? 1 : schemas.Length)
            .Select((schema, i) => Compile(schema, $"spec.{(isShared ? "validation" : $"versions[{i}].schema")}.openAPIV3Schema"))
            .OfType<SchemaRules>();
    }

    /// <summary>Whether it has rules where they are not evaluated, and where Kubernetes allows none.</summary>
    public static bool HasMisplaced(JsonNode? node) => node is JsonObject schema
        && (((string[])["allOf", "anyOf", "oneOf", "not"]).Any(choice => schema[choice]?.ToJsonString().Contains(Validations) == true)
            || Children(schema).Any(HasMisplaced));

    static IEnumerable<JsonNode?> Children(JsonObject schema) =>
        (schema["properties"] as JsonObject ?? []).Select(one => one.Value).Append(schema["items"] ?? schema["additionalProperties"]);

    static SchemaRules? Compile(JsonNode? schema, string field) =>
        HasRules(schema) ? new(schema!.AsObject(), new CelSchema(schema.AsObject(), isResource: true), field, null) : null;

    static bool HasRules(JsonNode? node) =>
        node is JsonObject schema && (schema[Validations] is JsonArray { Count: > 0 } || Children(schema).Any(HasRules));
}
