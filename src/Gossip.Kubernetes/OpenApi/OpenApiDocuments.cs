using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.OpenApi;

/// <summary>OpenAPI v3, a document a group and version, each made when it is first asked for.</summary>
static class OpenApiDocuments
{
    /// <summary>By the first kind of each: kinds that users defined are others whenever a definition changes.</summary>
    static readonly ConditionalWeakTable<ServedKind, byte[]> Made = [];

    /// <summary>The whole of version 2, by the list of kinds.</summary>
    static readonly ConditionalWeakTable<IReadOnlyList<ServedKind>, byte[]> All = [], AllAsJson = [];

    /// <param name="accept">JSON is served unless it asks for protobuf first.</param>
    public static ApiAnswer Version2(IReadOnlyList<ServedKind> all, string accept) =>
        accept.Split(',')[0].Contains("protobuf", StringComparison.Ordinal)
            ? new(200, []) { ContentType = OpenApiV2.ContentType, Raw = All.GetValue(all, WriteV2) }
            : new(200, []) { Raw = AllAsJson.GetValue(all, kinds => JsonBytes.Of(OpenApiV2.ToJson(Documents(kinds)))) };

    /// <summary>Null for a group and version that is not served.</summary>
    /// <param name="root">Such as <c>apis/apps/v1</c>; empty for the list of all.</param>
    public static ApiAnswer? Version3(string root, IReadOnlyList<ServedKind> all) => root.Length == 0
        ? new ApiAnswer(200, Index(all))
        : Find(root, all) is { } document ? new ApiAnswer(200, []) { Raw = document } : null;

    /// <summary>Clients keep a document under its hash, also beyond the life of this server.</summary>
    static JsonObject Index(IReadOnlyList<ServedKind> all)
    {
        var paths = new JsonObject();
        foreach (var root in all.Select(kind => kind.Root).Distinct())
            paths[root] = new JsonObject { ["serverRelativeURL"] = $"/openapi/v3/{root}?hash={StableHash.Of(Find(root, all)!):x16}" };
        return new JsonObject { ["paths"] = paths };
    }

    static byte[] WriteV2(IReadOnlyList<ServedKind> all) => OpenApiV2.Write(Documents(all));

    static IEnumerable<JsonObject> Documents(IReadOnlyList<ServedKind> all) =>
        all.GroupBy(kind => kind.Root).Select(group => Document([.. group], isV2: true));

    static byte[]? Find(string root, IReadOnlyList<ServedKind> all)
    {
        var kinds = all.Where(kind => kind.Root == root).ToArray();
        return kinds.Length == 0 ? null : Made.GetValue(kinds[0], _ => JsonBytes.Of(Document(kinds)));
    }

    static JsonObject Document(IReadOnlyList<ServedKind> kinds, bool isV2 = false)
    {
        var (paths, schemas) = (new JsonObject(), new JsonObject());
        foreach (var kind in kinds)
        {
            var collection = $"/{kind.CollectionPath("{namespace}")}";
            if (kind.Namespaced) paths[$"/{kind.Root}/{kind.Plural}"] = new JsonObject { ["get"] = Operation(kind, "list") };
            paths[collection] = new JsonObject { ["get"] = Operation(kind, "list"), ["post"] = Operation(kind, "post") };
            // kubectl looks at PATCH alone to learn whether the server validates fields, for every verb.
            paths[$"{collection}/{{name}}"] = new JsonObject
            {
                ["get"] = Operation(kind, "get"),
                ["put"] = Operation(kind, "put"),
                ["patch"] = Operation(kind, "patch"),
            };
            var schema = kind.Schema is null ? ModelSchemas.Add(kind.Model, schemas) : ModelSchemas.Add(kind, schemas, isV2);
            schema["x-kubernetes-group-version-kind"] = new JsonArray(GroupVersionKind(kind));
        }
        return new JsonObject
        {
            ["openapi"] = "3.0.0",
            ["info"] = new JsonObject { ["title"] = "Gossip", ["version"] = Api.Discovery.Version },
            ["paths"] = paths,
            ["components"] = new JsonObject { ["schemas"] = schemas },
        };
    }

    static JsonObject Operation(ServedKind kind, string action) => new()
    {
        ["x-kubernetes-action"] = action,
        ["x-kubernetes-group-version-kind"] = GroupVersionKind(kind),
        ["parameters"] = new JsonArray(Parameter("dryRun"), Parameter("fieldManager"), Parameter("fieldValidation")),
        ["responses"] = new JsonObject { ["200"] = new JsonObject { ["description"] = "OK" } },
    };

    static JsonNode Parameter(string name) =>
        new JsonObject { ["name"] = name, ["in"] = "query", ["schema"] = new JsonObject { ["type"] = "string" } };

    static JsonObject GroupVersionKind(ServedKind kind) =>
        new() { ["group"] = kind.Group, ["version"] = kind.Version, ["kind"] = kind.Kind };
}
