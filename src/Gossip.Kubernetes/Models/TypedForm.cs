using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s.Models;

namespace Gossip.Kubernetes.Models;

/// <summary>A document as a client writes it back after reading it into its model: no nulls or unknown fields, canonical values.</summary>
static class TypedForm
{
    /// <exception cref="FormatException">A quantity or a time cannot be read.</exception>
    public static JsonNode? Of(JsonNode? node, Type type) => node switch
    {
        JsonObject fields when ModelFields.IsModel(type) => OfModel(fields, type),
        JsonObject pairs when type.GenericTypeArguments is [_, var inner] =>
            new JsonObject(pairs.Select(pair => KeyValuePair.Create(pair.Key, Of(pair.Value, inner)))),
        JsonArray items when type.GenericTypeArguments is [var inner] => new JsonArray([.. items.Select(item => Of(item, inner))]),
        JsonValue value => OfValue(value, Nullable.GetUnderlyingType(type) ?? type),
        _ => node?.DeepClone(),
    };

    static JsonObject OfModel(JsonObject fields, Type model)
    {
        var (known, typed) = (ModelFields.Of(model), new JsonObject());
        foreach (var (name, value) in fields)
            if (value is not null && known.TryGetValue(name, out var property)) typed[name] = Of(value, property.PropertyType);
        return typed;
    }

    static JsonNode OfValue(JsonValue value, Type type)
    {
        var text = value.GetValueKind() == JsonValueKind.String ? value.GetValue<string>() : value.ToJsonString();
        if (type == typeof(ResourceQuantity)) return new ResourceQuantity(text).ToString();
        if (type == typeof(IntOrString) && int.TryParse(text, CultureInfo.InvariantCulture, out var number)) return number;
        if (type == typeof(DateTime)) return DateTimeOffset.Parse(text, CultureInfo.InvariantCulture).UtcTicks;
        return value.DeepClone();
    }
}
