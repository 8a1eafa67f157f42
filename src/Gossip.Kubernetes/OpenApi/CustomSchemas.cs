using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using k8s.Models;

namespace Gossip.Kubernetes.OpenApi;

/// <summary>The models of a custom kind and of its list, made from its definition's schema.</summary>
static class CustomSchemas
{
    const string KeepsUnknown = "x-kubernetes-preserve-unknown-fields";

    /// <param name="isV2">Leave out what version 2 cannot say.</param>
    /// <returns>The names of the two models.</returns>
    public static (string Name, string ListName) Add(ServedKind kind, ModelSchemas schemas, bool isV2)
    {
        var package = $"{string.Join('.', kind.Group.Split('.').Reverse())}.{kind.Version}";
        var (name, listName) = ($"{package}.{kind.Kind}", $"{package}.{kind.ListKind}");
        var schema = new JsonObject { ["type"] = "object" };
        if (!isV2 || !Says(kind.Schema, KeepsUnknown))
        {
            schema = kind.Schema!.DeepClone().AsObject();
            Publish(schema, isV2);
            AddObjectFields(schema, "ObjectMeta");
            schemas.Add(typeof(V1ObjectMeta));
        }
        var items = new JsonObject { ["type"] = "array", ["items"] = ModelSchemas.Reference(name) };
        var list = new JsonObject { ["type"] = "object", ["required"] = new JsonArray("items"), ["properties"] = new JsonObject() };
        list["properties"]!["items"] = items;
        AddObjectFields(list, "ListMeta");
        schema[ModelSchemas.GroupVersionKind] = new JsonArray(OpenApiPaths.GroupVersionKind(kind, kind.Kind));
        list[ModelSchemas.GroupVersionKind] = new JsonArray(OpenApiPaths.GroupVersionKind(kind, kind.ListKind));
        schemas.Add(name, schema);
        schemas.Add(listName, list);
        return (name, listName);
    }

    static void Publish(JsonNode? node, bool isV2)
    {
        if (node is not JsonObject schema) return;
        if (isV2) Loosen(schema);
        else if (Says(schema, "x-kubernetes-int-or-string") && schema["anyOf"] is null && schema["allOf"] is null)
            schema["anyOf"] = new JsonArray(new JsonObject { ["type"] = "integer" }, new JsonObject { ["type"] = "string" });
        foreach (var (_, field) in schema["properties"] as JsonObject ?? []) Publish(field, isV2);
        Publish(schema["items"], isV2);
        Publish(schema["additionalProperties"], isV2);
        if (schema["properties"] is not JsonObject { Count: > 0 }) schema.Remove("properties");
        if (!Says(schema, "x-kubernetes-embedded-resource") || isV2 && Says(schema, KeepsUnknown)) return;
        AddObjectFields(schema, "ObjectMeta");
        var required = (schema["required"] ??= new JsonArray()).AsArray();
        foreach (var name in (string[])["kind", "apiVersion"])
            if (!required.Any(one => one.AsText() == name)) required.Add((JsonNode)name);
    }

    static void AddObjectFields(JsonObject schema, string metadata)
    {
        if (schema["properties"] is not JsonObject properties) schema["properties"] = properties = [];
        properties["apiVersion"] = new JsonObject { ["type"] = "string", ["description"] = Descriptions.Of("V1Pod.ApiVersion") };
        properties["kind"] = new JsonObject { ["type"] = "string", ["description"] = Descriptions.Of("V1Pod.Kind") };
        properties["metadata"] = ModelSchemas.FieldReference($"{ModelSchemas.Meta}.{metadata}");
        properties["metadata"]!["description"] = Descriptions.Of(metadata == "ListMeta" ? "V1PodList.Metadata" : "V1Pod.Metadata");
    }

    /// <summary>Older kubectl validates by version 2. It must not reject null or an unknown field where the server takes them.</summary>
    static void Loosen(JsonObject schema)
    {
        if (Says(schema, "nullable") || Says(schema, KeepsUnknown))
        {
            if (Says(schema, "nullable") || schema["type"].AsText() is "object" or "array") schema.Remove("type");
            schema.Remove("items");
            schema.Remove("properties");
        }
        // The server fills in a default, so a client need not send that field.
        (schema["required"] as JsonArray)?.RemoveAll(name => Says(schema["additionalProperties"], "nullable")
            || schema.Below("properties", name.AsText()) is var field && (Says(field, "nullable") || field.Below("default") is not null));
        foreach (var keyword in (ReadOnlySpan<string>)["allOf", "anyOf", "oneOf", "not", "nullable", "default"]) schema.Remove(keyword);
        if (schema["type"].AsText() == "array" && schema["items"] is not JsonObject) schema.Remove("type");
    }

    static bool Says(JsonNode? schema, string keyword) => schema.Below(keyword)?.ToJsonString() == "true";
}
