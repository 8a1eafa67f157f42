using System.Collections;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Models;
using k8s.Models;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>
/// Compares a document with the typed view of its kind, property by property: a value of the wrong type is a fault,
/// a field that the view does not know is a warning (it is kept). Reads the models' properties instead of
/// deserialising into them, so that every finding has its path and nothing is built to be thrown away.
/// </summary>
sealed class FieldTypesRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (kind.Schema is null) Check(manifest.Root, kind.Model, "", findings);
        else Check(manifest.Root["metadata"], typeof(V1ObjectMeta), "metadata", findings); // the rest says its schema
    }

    /// <summary>The model of a field, or of the items of its list or map; null for what is plain or not known.</summary>
    public static Type? ModelOf(Type? owner, string field)
    {
        if (owner is null || !ModelFields.IsModel(owner) || !ModelFields.Of(owner).TryGetValue(field, out var property)) return null;
        var type = property.PropertyType;
        if (type.IsGenericType) type = type.GetGenericArguments()[^1];
        return ModelFields.IsModel(type) ? type : null;
    }

    static void Check(JsonNode? node, Type type, string field, Findings findings)
    {
        if (node is null) return;
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type.IsGenericType && typeof(IEnumerable).IsAssignableFrom(type)) CheckMany(node, type, field, findings);
        else if (ModelFields.IsModel(type)) CheckModel(node, type, field, findings);
        else if (!Fits(node, type)) Wrong(node, NameOf(type), field, findings);
    }

    static void CheckMany(JsonNode node, Type type, string field, Findings findings)
    {
        var element = type.GetGenericArguments()[^1];
        // Bytes travel as base64 text.
        if (element == typeof(byte)) return;
        if (type.GetGenericArguments().Length == 2)
        {
            if (node is not JsonObject pairs) Wrong(node, "a map", field, findings);
            else foreach (var (key, value) in pairs) Check(value, element, $"{field}[{key}]", findings);
            return;
        }
        if (node is not JsonArray items) Wrong(node, "a list", field, findings);
        else for (var i = 0; i < items.Count; i++) Check(items[i], element, $"{field}[{i}]", findings);
    }

    static void CheckModel(JsonNode node, Type type, string field, Findings findings)
    {
        if (node is not JsonObject fields)
        {
            Wrong(node, "an object", field, findings);
            return;
        }
        var known = ModelFields.Of(type);
        foreach (var (key, value) in fields)
        {
            var path = Findings.Key(field, key);
            if (known.TryGetValue(key, out var property)) Check(value, property.PropertyType, path, findings);
            else findings.Warn(path, value ?? fields, FaultReason.UnknownField, "is an unknown field; it is stored unchanged");
        }
    }

    static void Wrong(JsonNode node, string wanted, string field, Findings findings)
    {
        var hint = wanted == "text" && node is JsonValue ? $": quote it, \"{node.ToJsonString()}\"" : "";
        findings.Fault(field, node, FaultReason.Invalid, $"must be {wanted}, not {Describe(node)}{hint}");
    }

    static string Describe(JsonNode node) => node switch
    {
        JsonObject => "an object",
        JsonArray => "a list",
        _ => node.GetValueKind() switch
        {
            JsonValueKind.String => "text",
            JsonValueKind.Number => $"the number {node.ToJsonString()}",
            _ => node.ToJsonString(),
        },
    };

    static bool Fits(JsonNode node, Type type)
    {
        if (type == typeof(object)) return true;
        if (node is not JsonValue value) return false;
        var kind = value.GetValueKind();
        if (type == typeof(bool)) return kind is JsonValueKind.True or JsonValueKind.False;
        if (type == typeof(int)) return value.TryGetValue<int>(out _);
        if (type == typeof(long)) return value.AsInteger() is not null;
        if (type == typeof(double)) return kind == JsonValueKind.Number;
        if (type == typeof(IntOrString)) return kind == JsonValueKind.String || value.TryGetValue<int>(out _);
        if (type == typeof(ResourceQuantity)) return kind is JsonValueKind.String or JsonValueKind.Number;
        if (type == typeof(DateTime)) return kind == JsonValueKind.String && value.GetValue<string>().Length >= 10;
        return kind == JsonValueKind.String;
    }

    static string NameOf(Type type) =>
        type == typeof(bool) ? "true or false"
        : type == typeof(int) || type == typeof(long) ? "a whole number"
        : type == typeof(double) ? "a number"
        : type == typeof(IntOrString) ? "a whole number or text"
        : type == typeof(ResourceQuantity) ? "an amount such as 500m or 64Mi"
        : type == typeof(DateTime) ? "a time such as 2026-01-31T12:00:00Z"
        : "text";
}
