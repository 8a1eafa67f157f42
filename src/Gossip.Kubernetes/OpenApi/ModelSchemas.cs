using System.Collections;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Models;
using k8s.Models;

namespace Gossip.Kubernetes.OpenApi;

/// <summary>
/// The schemas of one OpenAPI document. A built-in model is that of <see cref="ModelCatalog"/>, with descriptions, and with the newer
/// fields that its .NET type has and the API therefore accepts.
/// </summary>
sealed partial class ModelSchemas
{
    public const string GroupVersionKind = "x-kubernetes-group-version-kind", Meta = "io.k8s.apimachinery.pkg.apis.meta.v1";

    const string Prefix = "#/components/schemas/";

    readonly Dictionary<Type, string> names = [];
    readonly JsonObject schemas = [];

    public static JsonObject Reference(string name) => new() { ["$ref"] = Prefix + name };

    /// <summary>A reference that may have siblings, such as a description.</summary>
    public static JsonObject FieldReference(string name) => new() { ["allOf"] = new JsonArray(Reference(name)) };

    public void Add(string name, JsonObject schema) => schemas[name] = schema;

    /// <summary>Adds a model, and every model that it is made of.</summary>
    /// <param name="package">Names the model if it is newer than 1.32.</param>
    /// <returns>Its name.</returns>
    public string Add(Type model, string package = "io.k8s.api.core.v1")
    {
        if (names.TryGetValue(model, out var added)) return added;
        var parts = Versioned().Match(model.Name).Groups;
        var (group, version, shortName) = (parts["group"].Value.ToLowerInvariant(), $"v{parts["version"]}", parts["name"].Value);
        var name = names[model] = ModelCatalog.NameOf(group, version, shortName) ?? $"{package}.{shortName}";
        var schema = ModelCatalog.Find(name) ?? Plain("object");
        schemas[name] = schema;
        if (Descriptions.Of(model.Name) is { Length: > 0 } description) schema["description"] = description;
        foreach (var (field, property) in ModelFields.Of(model))
        {
            var fromType = Value(property.PropertyType, name[..name.LastIndexOf('.')]);
            var value = (schema["properties"] ??= new JsonObject())[field] ??= fromType;
            if (Descriptions.Of($"{model.Name}.{property.Name}") is { Length: > 0 } text) value["description"] = text;
        }
        return name;
    }

    /// <summary>Adds the models of the catalog that a part of the document refers to.</summary>
    public void AddReferenced(JsonNode? part)
    {
        foreach (var item in part as JsonArray ?? []) AddReferenced(item);
        foreach (var (key, value) in part as JsonObject ?? [])
            if (key == "$ref" && value.AsText().StartsWith(Prefix, StringComparison.Ordinal))
                AddFromCatalog(value.AsText()[Prefix.Length..]);
            else AddReferenced(value);
    }

    public void AddFromCatalog(string name)
    {
        if (schemas.ContainsKey(name) || ModelCatalog.Find(name) is not { } schema) return;
        schemas[name] = schema;
        AddReferenced(schema);
    }

    /// <summary>All schemas, with those that they refer to.</summary>
    public JsonObject Complete()
    {
        foreach (var (_, schema) in schemas.ToArray()) AddReferenced(schema);
        return schemas;
    }

    JsonObject Value(Type type, string package)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type == typeof(byte[])) return Plain("string", "byte");
        if (type.IsGenericType && typeof(IEnumerable).IsAssignableFrom(type))
        {
            var inner = type.GetGenericArguments();
            if (inner[^1] == typeof(byte)) return Plain("string", "byte");
            return inner.Length == 2
                ? new JsonObject { ["type"] = "object", ["additionalProperties"] = Value(inner[1], package) }
                : new JsonObject { ["type"] = "array", ["items"] = Value(inner[0], package), ["x-kubernetes-list-type"] = "atomic" };
        }
        if (type == typeof(string)) return Plain("string");
        if (type == typeof(bool)) return Plain("boolean");
        if (type == typeof(int)) return Plain("integer", "int32");
        if (type == typeof(long)) return Plain("integer", "int64");
        if (type == typeof(double)) return Plain("number", "double");
        if (type == typeof(DateTime)) return FieldReference($"{Meta}.Time");
        if (type == typeof(IntOrString)) return FieldReference("io.k8s.apimachinery.pkg.util.intstr.IntOrString");
        if (type == typeof(ResourceQuantity)) return FieldReference("io.k8s.apimachinery.pkg.api.resource.Quantity");
        return ModelFields.IsModel(type) ? FieldReference(Add(type, package)) : Plain("object");
    }

    static JsonObject Plain(string type, string? format = null) =>
        format is null ? new JsonObject { ["type"] = type } : new JsonObject { ["type"] = type, ["format"] = format };

    [GeneratedRegex("^(?<group>[A-Z][a-z]+)?[vV](?<version>[0-9]+((alpha|beta)[0-9]+)?)(?<name>[A-Z].*)$", RegexOptions.CultureInvariant)]
    private static partial Regex Versioned();
}
