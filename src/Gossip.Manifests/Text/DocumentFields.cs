using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using ObjectField = Gossip.Core.Kinds.ObjectField;

namespace Gossip.Kubernetes.Manifests;

/// <summary>Converts between a document of any kind and the fields that a node stores.</summary>
static class DocumentFields
{
    /// <summary>Written apart from the rest.</summary>
    public const string Status = "status";

    /// <summary>Before the cells that hold an entry of <c>metadata.managedFields</c> each.</summary>
    public const string Managed = "managed.";

    /// <summary>Top-level objects that are split, so that two users may change two fields at once.</summary>
    static readonly string[] Split = ["spec", "data", "stringData", "binaryData", "metadata"];

    /// <summary>Metadata that the server says and no user does; the name is in the object's birth.</summary>
    public static readonly string[] ServerSet =
    [
        "name", "namespace", "uid", "resourceVersion", "generation", "creationTimestamp",
        "deletionTimestamp", "deletionGracePeriodSeconds", "managedFields", "selfLink",
    ];

    /// <summary>Why a top-level field cannot be a cell, or null: the tables' own cells have names of the same space.</summary>
    public static string? Reserved(string field) =>
        field.Length == 0 || field is "life" || field.Contains('.', StringComparison.Ordinal)
            ? $"'{field}' cannot be a field of an object: rename it"
            : null;

    /// <summary>Whether a cell is part of the document, not of the core's own bookkeeping.</summary>
    public static bool IsUsers(string path)
    {
        var dot = path.IndexOf('.', StringComparison.Ordinal);
        return dot < 0 ? Reserved(path) is null : Split.Contains(path[..dot]);
    }

    /// <summary>In ordinal order of path, without nulls.</summary>
    public static ImmutableArray<ObjectField> Of(JsonObject root)
    {
        var fields = new SortedDictionary<string, ReadOnlyMemory<byte>>(StringComparer.Ordinal);
        foreach (var (key, value) in root)
        {
            if (value is null || key is "apiVersion" or "kind" or Status) continue;
            if (value is not JsonObject inner || !Split.Contains(key) || (inner.Count == 0 && key != "metadata"))
            {
                fields[key] = JsonBytes.Plain(value);
                continue;
            }
            foreach (var (name, field) in inner)
                if (field is not null && !(key == "metadata" && ServerSet.Contains(name))) fields[$"{key}.{name}"] = JsonBytes.Plain(field);
        }
        return [.. fields.Select(field => new ObjectField(field.Key, field.Value))];
    }

    /// <summary>
    /// The document again: apiVersion, kind, metadata (name first) and every cell. Server-set fields are the caller's to add.
    /// </summary>
    public static JsonObject ToJson(ObjectName name, string apiVersion, ImmutableArray<ObjectField> fields)
    {
        var metadata = new JsonObject { ["name"] = name.Name };
        if (name.Namespace.Length > 0) metadata["namespace"] = name.Namespace;
        var root = new JsonObject { ["apiVersion"] = apiVersion, ["kind"] = name.Kind.Split('.')[0], ["metadata"] = metadata };
        foreach (var field in fields)
        {
            var isManaged = field.Path.StartsWith(Managed, StringComparison.Ordinal);
            if (field.Json.IsEmpty || (!isManaged && !IsUsers(field.Path))) continue;
            var value = JsonNode.Parse(field.Json.Span);
            if (isManaged)
            {
                if (metadata["managedFields"] is not JsonArray entries) metadata["managedFields"] = entries = [];
                entries.Add(value);
                continue;
            }
            var dot = field.Path.IndexOf('.', StringComparison.Ordinal);
            if (dot < 0)
            {
                root[field.Path] = value;
                continue;
            }
            var part = field.Path[..dot];
            if (root[part] is not JsonObject inner) root[part] = inner = [];
            inner[field.Path[(dot + 1)..]] = value;
        }
        return root;
    }
}
