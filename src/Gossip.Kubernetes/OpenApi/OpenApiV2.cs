using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.OpenApi;

/// <summary>Turns a document of OpenAPI v3 into version 2, which Terraform, Argo CD and kubectl before 1.27 read.</summary>
static class OpenApiV2
{
    /// <param name="document">It is taken apart.</param>
    public static JsonObject From(JsonObject document)
    {
        var paths = Take(document, "paths")!.AsObject();
        var definitions = Take(document["components"], "schemas")!.AsObject();
        foreach (var (_, schema) in definitions) DowngradeSchema(schema);
        foreach (var (_, operation) in paths.SelectMany(path => path.Value!.AsObject())) DowngradeOperation(operation!);
        return new JsonObject { ["swagger"] = "2.0", ["info"] = Take(document, "info"), ["paths"] = paths, ["definitions"] = definitions };
    }

    static void DowngradeOperation(JsonNode operation)
    {
        foreach (var parameter in operation["parameters"]!.AsArray()) parameter!["type"] = Take(Take(parameter, "schema"), "type");
        if (Take(operation, "requestBody").Below("content") is JsonObject types)
            operation["consumes"] = new JsonArray([.. types.Select(type => (JsonNode)type.Key)]);
        var response = operation["responses"]!["200"]!;
        response["schema"] = Take(Take(response, "content").Below("application/json"), "schema");
        DowngradeSchema(response["schema"]);
    }

    static void DowngradeSchema(JsonNode? node)
    {
        if (node is not JsonObject schema) return;
        schema.Remove("default");
        if (schema.Remove("oneOf")) schema["type"] = "string"; // a quantity, or an IntOrString
        var reference = Take(schema, "allOf") is JsonArray and [var only] ? only : schema;
        if (reference.Below("$ref").AsText() is { Length: > 0 } target)
            schema["$ref"] = $"#/definitions/{target[(target.LastIndexOf('/') + 1)..]}";
        foreach (var (_, field) in schema["properties"] as JsonObject ?? []) DowngradeSchema(field);
        DowngradeSchema(schema["items"]);
        DowngradeSchema(schema["additionalProperties"]);
    }

    static JsonNode? Take(JsonNode? from, string name) => from is JsonObject fields && fields.Remove(name, out var value) ? value : null;
}
