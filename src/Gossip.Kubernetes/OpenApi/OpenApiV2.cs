using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Protobuf;

namespace Gossip.Kubernetes.OpenApi;

/// <summary>
/// The schemas once more, as version 2 in protobuf, which is all that kubectl before 1.27 reads: it explains, compares and tries writes by
/// them. Made of the documents of version 3.
/// </summary>
static class OpenApiV2
{
    public const string ContentType = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf";

    const string Extension = "x-", GroupVersionKind = "x-kubernetes-group-version-kind";

    /// <param name="documents">Of every group and version.</param>
    public static byte[] Write(IEnumerable<JsonObject> documents)
    {
        var (paths, definitions) = (new JsonArray(), new SortedDictionary<string, JsonNode>(StringComparer.Ordinal));
        foreach (var document in documents)
        {
            foreach (var (path, operations) in (JsonObject)document["paths"]!)
                paths.Add((JsonNode)Named(path, PathOf((JsonObject)operations!)));
            foreach (var (name, schema) in (JsonObject)document["components"]!["schemas"]!)
                definitions[name] = SchemaOf((JsonObject)schema!);
        }
        var root = new JsonObject
        {
            ["swagger"] = "2.0",
            ["info"] = new JsonObject { ["title"] = "Gossip", ["version"] = Api.Discovery.Version },
            ["paths"] = new JsonObject { ["path"] = paths },
            ["definitions"] = All(definitions),
        };
        return MessageWriter.Write(root, Descriptors.Load("openapi-v2.protoset")["openapi.v2.Document"]).ToByteArray();
    }

    /// <param name="documents">Of every group and version. They are taken apart.</param>
    public static JsonObject ToJson(IEnumerable<JsonObject> documents)
    {
        var (paths, definitions) = (new JsonObject(), new JsonObject());
        foreach (var document in documents)
        {
            Downgrade(document);
            foreach (var (path, operations) in (JsonObject)document["paths"]!) paths[path] = operations!.DeepClone();
            foreach (var (name, schema) in (JsonObject)document["components"]!["schemas"]!) definitions[name] = schema!.DeepClone();
        }
        return new JsonObject
        {
            ["swagger"] = "2.0",
            ["info"] = new JsonObject { ["title"] = "Gossip", ["version"] = Api.Discovery.Version },
            ["paths"] = paths,
            ["definitions"] = definitions,
        };
    }

    /// <summary>Version 2 spells references and a parameter's type differently.</summary>
    static void Downgrade(JsonNode? node)
    {
        foreach (var item in node as JsonArray ?? []) Downgrade(item);
        if (node is not JsonObject fields) return;
        if (fields["allOf"] is JsonArray and [var only] && only.Below("$ref").AsText() is { Length: > 0 } target && fields.Remove("allOf"))
            fields["$ref"] = $"#/definitions/{target[(target.LastIndexOf('/') + 1)..]}";
        if (fields["in"].AsText() == "query" && fields.Remove("schema")) fields["type"] = "string";
        foreach (var (_, value) in fields) Downgrade(value);
    }

    static JsonObject PathOf(JsonObject operations) => new(operations.Select(one => KeyValuePair.Create(one.Key, (JsonNode?)new JsonObject
    {
        ["parameters"] = new JsonArray([.. ((JsonArray)one.Value!["parameters"]!).Select(parameter => (JsonNode)new JsonObject
        {
            ["parameter"] = new JsonObject
            {
                ["non_body_parameter"] = new JsonObject
                {
                    ["query_parameter_sub_schema"] =
                        new JsonObject { ["name"] = parameter!["name"]!.DeepClone(), ["in"] = "query", ["type"] = "string" },
                },
            },
        })]),
        ["vendor_extension"] = new JsonArray(Extended(GroupVersionKind, one.Value[GroupVersionKind]!)),
    })));

    static JsonObject SchemaOf(JsonObject schema)
    {
        var made = new JsonObject();
        var extensions = new JsonArray();
        foreach (var (name, value) in schema)
        {
            if (name.StartsWith(Extension, StringComparison.Ordinal)) extensions.Add(Extended(name, value!));
            else if (name == "allOf" && (value as JsonArray)?[0]?["$ref"] is { } reference)
                made["_ref"] = reference.GetValue<string>().Replace("#/components/schemas/", "#/definitions/", StringComparison.Ordinal);
            else if (name is "description" or "format" or "required") made[name] = value!.DeepClone();
            else if (name == "type") made[name] = new JsonObject { ["value"] = new JsonArray(value!.DeepClone()) };
            else if (name == "items" && value is JsonObject item) made[name] =
                new JsonObject { ["schema"] = new JsonArray(SchemaOf(item)) };
            else if (name == "properties")
                made[name] = All(((JsonObject)value!).Select(one =>
                    KeyValuePair.Create(one.Key, (JsonNode)SchemaOf((JsonObject)one.Value!))));
            else if (name == "additionalProperties" && value is JsonObject others)
                made["additional_properties"] = new JsonObject { ["schema"] = SchemaOf(others) };
        }
        if (extensions.Count > 0) made["vendor_extension"] = extensions;
        return made;
    }

    static JsonObject All(IEnumerable<KeyValuePair<string, JsonNode>> named) =>
        new() { ["additional_properties"] = new JsonArray([.. named.Select(one => (JsonNode)Named(one.Key, one.Value))]) };

    static JsonObject Named(string name, JsonNode value) => new() { ["name"] = name, ["value"] = value };

    /// <summary>JSON is YAML.</summary>
    static JsonNode Extended(string name, JsonNode value) => Named(name, new JsonObject { ["yaml"] = value.ToJsonString() });
}
