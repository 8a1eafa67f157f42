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
            ? new(200, []) { ContentType = OpenApiProtobuf.ContentType, Raw = All.GetValue(all, AsProtobuf) }
            : new(200, []) { Raw = AllAsJson.GetValue(all, kinds => JsonBytes.Of(DocumentV2(kinds))) };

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

    static byte[] AsProtobuf(IReadOnlyList<ServedKind> all) => OpenApiProtobuf.Write(DocumentV2(all));

    static JsonObject DocumentV2(IReadOnlyList<ServedKind> all) => OpenApiV2.From(Document(all, isV2: true));

    static byte[]? Find(string root, IReadOnlyList<ServedKind> all)
    {
        var kinds = all.Where(kind => kind.Root == root).ToArray();
        return kinds.Length == 0 ? null : Made.GetValue(kinds[0], _ => JsonBytes.Of(Document(kinds, isV2: false)));
    }

    static JsonObject Document(IReadOnlyList<ServedKind> kinds, bool isV2)
    {
        var (paths, schemas) = (new JsonObject(), new ModelSchemas());
        foreach (var kind in kinds)
        {
            var (model, listModel) = kind.Schema is null ? AddBuiltIn(kind, schemas) : CustomSchemas.Add(kind, schemas, isV2);
            OpenApiPaths.Add(paths, kind, model, listModel);
        }
        schemas.AddReferenced(paths);
        // Version 2 also has the models of subresources and reviews.
        foreach (var name in isV2 ? ModelCatalog.Names : []) schemas.AddFromCatalog(name);
        return new JsonObject
        {
            ["openapi"] = "3.0.0",
            ["info"] = new JsonObject { ["title"] = "Gossip", ["version"] = Api.Discovery.Version },
            ["paths"] = paths,
            ["components"] = new JsonObject { ["schemas"] = schemas.Complete() },
        };
    }

    static (string Name, string ListName) AddBuiltIn(ServedKind kind, ModelSchemas schemas)
    {
        var name = schemas.Add(kind.Model);
        return (name, $"{name}List");
    }
}
