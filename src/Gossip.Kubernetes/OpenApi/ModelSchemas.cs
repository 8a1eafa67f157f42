using System.Collections;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Applying;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Models;
using Gossip.Kubernetes.Patching;
using k8s.Models;

namespace Gossip.Kubernetes.OpenApi;

/// <summary>The schemas of models, made of their types: what <c>kubectl explain</c> shows, and clients merge by.</summary>
static partial class ModelSchemas
{
    const string Reference = "#/components/schemas/", KeepsUnknown = "x-kubernetes-preserve-unknown-fields";

    /// <summary>Such as <c>io.k8s.v1.PodSpec</c>.</summary>
    public static string NameOf(Type model) =>
        Versioned().Match(model.Name) is { Success: true } match
            ? $"io.k8s.{match.Groups["group"].Value.ToLowerInvariant()}v{match.Groups["version"].Value}.{match.Groups["name"].Value}"
            : $"io.k8s.{model.Name}";

    /// <summary>Adds a model, and every model that it is made of.</summary>
    /// <returns>Its schema.</returns>
    public static JsonObject Add(Type model, JsonObject schemas)
    {
        var name = NameOf(model);
        if (schemas[name] is JsonObject known) return known;
        var (schema, properties) = (new JsonObject { ["type"] = "object" }, new JsonObject());
        schemas[name] = schema; // before its parts: some models are made of themselves
        if (Descriptions.Of(model.Name) is { Length: > 0 } description) schema["description"] = description;
        foreach (var (field, property) in ModelFields.Of(model))
        {
            var value = Value(property.PropertyType, schemas);
            if (Descriptions.Of($"{model.Name}.{property.Name}") is { Length: > 0 } text) value["description"] = text;
            AddMerging(value, model, field);
            properties[field] = value;
        }
        schema["properties"] = properties;
        return schema;
    }

    /// <summary>Adds the schema of a kind that somebody defined, with what every object has.</summary>
    /// <param name="isV2">Leave out what version 2 cannot say.</param>
    public static JsonObject Add(ServedKind kind, JsonObject schemas, bool isV2)
    {
        var isOpen = isV2 && Says(kind.Schema, KeepsUnknown);
        var schema = isOpen ? Plain("object") : (JsonObject)kind.Schema!.DeepClone();
        if (isV2) Loosen(schema, schemas);
        if (!isOpen) AddObjectFields(schema, schemas);
        schemas[$"{string.Join('.', kind.Group.Split('.').Reverse())}.{kind.Version}.{kind.Kind}"] = schema;
        return schema;
    }

    static void AddObjectFields(JsonObject schema, JsonObject schemas)
    {
        if (schema["properties"] is not JsonObject properties) schema["properties"] = properties = [];
        foreach (var (field, property) in ModelFields.Of(typeof(V1Pod)))
        {
            if (field is not ("apiVersion" or "kind" or "metadata")) continue;
            properties[field] = Value(property.PropertyType, schemas);
            properties[field]!["description"] = Descriptions.Of($"{nameof(V1Pod)}.{property.Name}");
        }
    }

    /// <summary>Older kubectl validates by version 2. It must not reject null or an unknown field where the server takes them.</summary>
    static void Loosen(JsonNode? node, JsonObject schemas)
    {
        if (node is not JsonObject schema) return;
        if (Says(schema, "nullable") || Says(schema, KeepsUnknown))
        {
            if (Says(schema, "nullable") || schema["type"].AsText() is "object" or "array") schema.Remove("type");
            schema.Remove("items");
            schema.Remove("properties");
        }
        // The server fills in a default, so a client need not send that field.
        (schema["required"] as JsonArray)?.RemoveAll(name =>
            schema.Below("properties", name.AsText()) is var field && (Says(field, "nullable") || field.Below("default") is not null));
        foreach (var keyword in (ReadOnlySpan<string>)["allOf", "anyOf", "oneOf", "not", "nullable", "default"]) schema.Remove(keyword);
        foreach (var (_, field) in schema["properties"] as JsonObject ?? []) Loosen(field, schemas);
        Loosen(schema["items"], schemas);
        Loosen(schema["additionalProperties"], schemas);
        if (schema["type"].AsText() == "array" && schema["items"] is not JsonObject) schema.Remove("type");
        if (schema["properties"] is not JsonObject { Count: > 0 }) schema.Remove("properties");
        else if (Says(schema, "x-kubernetes-embedded-resource")) AddObjectFields(schema, schemas);
    }

    static bool Says(JsonNode? schema, string keyword) => schema.Below(keyword)?.ToJsonString() == "true";

    static JsonObject Value(Type type, JsonObject schemas)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type == typeof(byte[])) return Plain("string", "byte");
        if (type == typeof(IntOrString)) return Plain("string", "int-or-string");
        if (type.IsGenericType && typeof(IEnumerable).IsAssignableFrom(type))
        {
            var inner = type.GetGenericArguments();
            if (inner[^1] == typeof(byte)) return Plain("string", "byte");
            return inner.Length == 2
                ? new JsonObject { ["type"] = "object", ["additionalProperties"] = Value(inner[1], schemas) }
                : new JsonObject { ["type"] = "array", ["items"] = Value(inner[0], schemas) };
        }
        if (type == typeof(string) || type == typeof(ResourceQuantity)) return Plain("string");
        if (type == typeof(bool)) return Plain("boolean");
        if (type == typeof(int)) return Plain("integer", "int32");
        if (type == typeof(long)) return Plain("integer", "int64");
        if (type == typeof(double)) return Plain("number", "double");
        if (type == typeof(DateTime)) return Plain("string", "date-time");
        if (!type.IsClass || type.Namespace != typeof(V1Pod).Namespace) return Plain("object");
        Add(type, schemas);
        return new JsonObject { ["allOf"] = new JsonArray(new JsonObject { ["$ref"] = Reference + NameOf(type) }) };
    }

    /// <summary>How a strategic merge patch and a server-side apply take a list apart.</summary>
    static void AddMerging(JsonObject value, Type model, string field)
    {
        if (ListMerging.Of(model, field) is { } merging)
        {
            value["x-kubernetes-patch-strategy"] = "merge";
            if (merging.Key.Length > 0) value["x-kubernetes-patch-merge-key"] = merging.Key;
        }
        if (value["type"]?.GetValue<string>() != "array") return;
        var keys = new Shape(model).Of(field).Keys;
        value["x-kubernetes-list-type"] = keys is null ? "atomic" : keys.Value.IsEmpty ? "set" : "map";
        if (keys is { IsEmpty: false }) value["x-kubernetes-list-map-keys"] = new JsonArray([.. keys.Value.Select(key => (JsonNode)key)]);
    }

    static JsonObject Plain(string type, string? format = null) =>
        format is null ? new JsonObject { ["type"] = type } : new JsonObject { ["type"] = type, ["format"] = format };

    [GeneratedRegex("^(?<group>[A-Z][a-z]+)?[vV](?<version>[0-9]+((alpha|beta)[0-9]+)?)(?<name>[A-Z].*)$", RegexOptions.CultureInvariant)]
    private static partial Regex Versioned();
}
