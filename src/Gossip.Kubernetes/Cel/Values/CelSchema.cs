using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Cel.Values;

/// <summary>What an OpenAPI schema means to CEL: the types of a document's values. Immutable.</summary>
sealed class CelSchema
{
    /// <summary>Of a document without a schema, whose values have the types of JSON.</summary>
    public static readonly CelSchema Any = new([]);

    /// <summary>Each property's name, by the names that expressions have for it.</summary>
    readonly Dictionary<string, string> unescaped = [];

    /// <param name="isResource">It is of a whole object, whose kind and name rules can always read.</param>
    public CelSchema(JsonObject schema, bool isResource = false)
    {
        JsonType = schema["type"].AsText();
        Format = schema["format"].AsText();
        if ((schema["items"] ?? schema["additionalProperties"]) is JsonObject element) Element = new(element);
        if (schema["x-kubernetes-list-type"].AsText() is "set" or "map")
            MapKeys = [.. (schema["x-kubernetes-list-map-keys"] as JsonArray ?? []).Select(key => key.AsText())];
        AddProperties(schema["properties"]);
        if (isResource || schema["x-kubernetes-embedded-resource"]?.ToJsonString() == "true") AddResourceFields(schema["properties"]);
        Type = TypeOf(schema);
    }

    public string JsonType { get; }

    public string Format { get; }

    public CelType Type { get; }

    /// <summary>Of a list's items or a map's values.</summary>
    public CelSchema? Element { get; }

    public Dictionary<string, CelSchema> Properties { get; } = [];

    /// <summary>As <see cref="CelList.MapKeys"/>.</summary>
    public string[]? MapKeys { get; }

    public string Unescape(string field) => unescaped.GetValueOrDefault(field, field);

    void AddProperties(JsonNode? properties)
    {
        foreach (var (name, property) in properties as JsonObject ?? [])
        {
            Properties[name] = new(property as JsonObject ?? []);
            unescaped[Escape(name)] = name;
            if (Syntax.Parser.IsKeyword(name)) unescaped[$"__{name}__"] = name;
        }
    }

    void AddResourceFields(JsonNode? declared)
    {
        var metadata = declared.Below("metadata")?.DeepClone() as JsonObject ?? [];
        if (metadata["properties"] is not JsonObject names) metadata["properties"] = names = [];
        metadata["type"] = "object";
        names["name"] ??= Text();
        names["generateName"] ??= Text();
        var fields = new JsonObject { ["metadata"] = metadata };
        foreach (var name in (string[])["apiVersion", "kind"])
            if (!Properties.ContainsKey(name)) fields[name] = Text();
        AddProperties(fields);

        static JsonObject Text() => new() { ["type"] = "string" };
    }

    static string Escape(string name) =>
        name.Replace("__", "__underscores__").Replace(".", "__dot__").Replace("-", "__dash__").Replace("/", "__slash__");

    CelType TypeOf(JsonObject schema) => (JsonType, Format) switch
    {
        _ when schema["x-kubernetes-int-or-string"]?.ToJsonString() == "true" => CelType.Dyn,
        ("boolean", _) => CelType.Bool,
        ("integer", _) => CelType.Int,
        ("number", _) => CelType.Double,
        ("string", "byte") => CelType.Bytes,
        ("string", "duration") => CelType.Duration,
        ("string", "date" or "date-time") => CelType.Timestamp,
        ("string", _) => CelType.String,
        ("array", _) => CelType.List.With(Element?.Type ?? CelType.Dyn),
        ("object", _) when Element is not null => CelType.Map.With(CelType.String, Element.Type),
        ("object", _) => new("object") { Fields = unescaped.ToDictionary(field => field.Key, field => Properties[field.Value].Type) },
        _ => CelType.Dyn,
    };
}
