using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Protobuf;

namespace Gossip.Kubernetes.OpenApi;

/// <summary>Writes a document of OpenAPI v2 as protobuf. Bounds and patterns are left out, because client-go does not read them.</summary>
static class OpenApiProtobuf
{
    public const string ContentType = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf";

    public static byte[] Write(JsonObject document)
    {
        var paths = document["paths"]!.AsObject().Select(path => Named(path.Key, PathOf(path.Value!.AsObject())));
        var root = new JsonObject
        {
            ["swagger"] = "2.0",
            ["info"] = document["info"]!.DeepClone(),
            ["paths"] = new JsonObject { ["path"] = new JsonArray([.. paths]) },
            ["definitions"] = SchemasOf(document["definitions"]!.AsObject()),
        };
        return MessageWriter.Write(root, Descriptors.Load("openapi-v2.protoset")["openapi.v2.Document"]).ToByteArray();
    }

    static JsonObject PathOf(JsonObject operations) => new(operations.Select(one => KeyValuePair.Create(one.Key, (JsonNode?)new JsonObject
    {
        ["consumes"] = one.Value!["consumes"]?.DeepClone(),
        ["parameters"] = new JsonArray([.. one.Value["parameters"]!.AsArray().Select(parameter => (JsonNode)new JsonObject
        {
            ["parameter"] = new JsonObject
            {
                ["non_body_parameter"] = new JsonObject { ["query_parameter_sub_schema"] = parameter!.DeepClone() },
            },
        })]),
        ["vendor_extension"] = ExtensionsOf(one.Value.AsObject()),
    })));

    static JsonObject SchemaOf(JsonObject schema)
    {
        var made = new JsonObject { ["vendor_extension"] = ExtensionsOf(schema) };
        foreach (var (name, value) in schema)
            switch (name, value)
            {
                case ("$ref", _):
                    made["_ref"] = value.AsText();
                    break;
                case ("description" or "format" or "required", _):
                    made[name] = value?.DeepClone();
                    break;
                case ("type", _):
                    made[name] = new JsonObject { ["value"] = value.AsText() };
                    break;
                case ("enum", JsonArray values):
                    made[name] = new JsonArray([.. values.Select(Any)]);
                    break;
                case ("items", JsonObject item):
                    made[name] = new JsonObject { ["schema"] = SchemaOf(item) };
                    break;
                case ("properties", JsonObject properties):
                    made[name] = SchemasOf(properties);
                    break;
                case ("additionalProperties", JsonObject others):
                    made["additional_properties"] = new JsonObject { ["schema"] = SchemaOf(others) };
                    break;
                case ("additionalProperties", JsonValue):
                    made["additional_properties"] = new JsonObject { ["boolean"] = value.ToJsonString() == "true" };
                    break;
            }
        return made;
    }

    static JsonObject SchemasOf(JsonObject schemas) => new()
    {
        ["additional_properties"] = new JsonArray([.. schemas.Select(one => Named(one.Key, SchemaOf(one.Value as JsonObject ?? [])))]),
    };

    static JsonArray ExtensionsOf(JsonObject part) =>
        [.. part.Where(one => one.Key.StartsWith("x-", StringComparison.Ordinal)).Select(one => Named(one.Key, Any(one.Value)))];

    static JsonNode Named(string name, JsonNode value) => new JsonObject { ["name"] = name, ["value"] = value };

    /// <summary>JSON is YAML.</summary>
    static JsonNode Any(JsonNode? value) => new JsonObject { ["yaml"] = value?.ToJsonString() ?? "null" };
}
