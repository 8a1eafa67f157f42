using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json.Serialization;
using k8s.Models;

namespace Gossip.Kubernetes.Models;

/// <summary>The JSON fields of Kubernetes' models.</summary>
static class ModelFields
{
    static readonly ConcurrentDictionary<Type, Dictionary<string, PropertyInfo>> Known = new();

    /// <summary>By JSON name, in the order of declaration.</summary>
    public static IReadOnlyDictionary<string, PropertyInfo> Of(Type model) => Known.GetOrAdd(model, Read);

    public static bool HasStatus(Type model) => Of(model).ContainsKey("status");

    public static bool IsModel(Type type) =>
        type.IsClass && type.Namespace == typeof(V1Pod).Namespace && type != typeof(IntOrString) && type != typeof(ResourceQuantity);

    static Dictionary<string, PropertyInfo> Read(Type model) =>
        ModelTypes.PropertiesOf(model)
            .Select(property => (property.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name, Property: property))
            .Where(field => field.Name is not null)
            .ToDictionary(field => field.Name!, field => field.Property, StringComparer.Ordinal);
}
