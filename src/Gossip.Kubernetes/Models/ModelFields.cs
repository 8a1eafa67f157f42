using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using k8s.Models;

namespace Gossip.Kubernetes.Models;

/// <summary>The JSON fields of Kubernetes' models.</summary>
static class ModelFields
{
    static readonly ConcurrentDictionary<Type, Dictionary<string, PropertyInfo>> Known = new();

    /// <summary>By JSON name, in the order of declaration.</summary>
    public static IReadOnlyDictionary<string, PropertyInfo> Of(Type model) => Known.GetOrAdd(model, Read);

    /// <summary>The objects directly in a document that have a model, but for its status.</summary>
    public static IEnumerable<(JsonObject Part, Type Model)> PartsOf(JsonObject document, Type model)
    {
        var known = Of(model);
        foreach (var (field, value) in document)
        {
            if (value is null or JsonValue || field == "status" || !known.TryGetValue(field, out var property)) continue;
            var (type, arguments) = (property.PropertyType, property.PropertyType.GenericTypeArguments);
            if (value is JsonObject one && IsModel(type)) yield return (one, type);
            else if (value is JsonArray items && arguments is [var inner] && IsModel(inner))
                foreach (var item in items.OfType<JsonObject>()) yield return (item, inner);
        }
    }

    public static bool HasStatus(Type model) => Of(model).ContainsKey("status");

    public static bool IsModel(Type type) =>
        type.IsClass && type.Namespace == typeof(V1Pod).Namespace && type != typeof(IntOrString) && type != typeof(ResourceQuantity);

    static Dictionary<string, PropertyInfo> Read(Type model) =>
        ModelTypes.PropertiesOf(model)
            .Select(property => (property.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name, Property: property))
            .Where(field => field.Name is not null)
            .ToDictionary(field => field.Name!, field => field.Property, StringComparer.Ordinal);
}
