using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.OpenApi;

/// <summary>The paths of a kind in OpenAPI v3. Clients find a resource's model by them, and which options and patches it takes.</summary>
static class OpenApiPaths
{
    /// <param name="model">The name of the kind's model.</param>
    /// <param name="listModel">That of its list.</param>
    public static void Add(JsonObject paths, ServedKind kind, string model, string listModel)
    {
        var collection = $"/{kind.CollectionPath("{namespace}")}";
        if (kind.Namespaced) paths[$"/{kind.Root}/{kind.Plural}"] = new JsonObject { ["get"] = Operation(kind, "list", listModel) };
        paths[collection] = new JsonObject { ["get"] = Operation(kind, "list", listModel), ["post"] = Operation(kind, "post", model) };
        // kubectl looks at PATCH alone to learn whether the server validates fields, for every verb.
        var patch = Operation(kind, "patch", model);
        string[] patchTypes = ["apply-patch+yaml", "json-patch+json", "merge-patch+json"];
        if (kind.Schema is null) patchTypes = [.. patchTypes, "strategic-merge-patch+json"];
        patch["requestBody"] = new JsonObject { ["content"] = Content($"{ModelSchemas.Meta}.Patch", patchTypes), ["required"] = true };
        paths[$"{collection}/{{name}}"] = new JsonObject
        {
            ["get"] = Operation(kind, "get", model),
            ["put"] = Operation(kind, "put", model),
            ["patch"] = patch,
        };
    }

    public static JsonObject GroupVersionKind(ServedKind kind, string name) =>
        new() { ["group"] = kind.Group, ["version"] = kind.Version, ["kind"] = name };

    static JsonObject Operation(ServedKind kind, string action, string model) => new()
    {
        ["x-kubernetes-action"] = action,
        [ModelSchemas.GroupVersionKind] = GroupVersionKind(kind, kind.Kind),
        ["parameters"] = new JsonArray(Parameter("dryRun"), Parameter("fieldManager"), Parameter("fieldValidation")),
        ["responses"] = new JsonObject { ["200"] = new JsonObject { ["description"] = "OK", ["content"] = Content(model, "json") } },
    };

    static JsonObject Content(string model, params string[] types) => new(types.Select(type =>
        KeyValuePair.Create($"application/{type}", (JsonNode?)new JsonObject { ["schema"] = ModelSchemas.Reference(model) })));

    static JsonNode Parameter(string name) =>
        new JsonObject { ["name"] = name, ["in"] = "query", ["schema"] = new JsonObject { ["type"] = "string" } };
}
