using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using ObjectField = Gossip.Core.Kinds.ObjectField;

namespace Gossip.Kubernetes.Manifests;

/// <summary>
/// Between a document and the cells that the tables hold: one cell for each first-level field of spec and data, one
/// for all labels, one for all annotations, one for each other field. Nothing is lost on the way, known or not;
/// what a server sets (status, uid, resourceVersion …) is no part of it.
/// </summary>
static class ManifestMapper
{
    /// <summary>Written apart from the rest, by <see cref="StatusToFields"/>.</summary>
    public const string Status = DocumentFields.Status;

    /// <summary>In ordinal order of path. Defaults and most nulls mean absence and are left out.</summary>
    /// <param name="kind">Whose spelling counts; null for the kind that the document names.</param>
    public static ImmutableArray<ObjectField> ToFields(JsonObject root, ServedKind? kind = null)
    {
        kind ??= ServedKinds.Find(root["apiVersion"].AsText(), root["kind"].AsText());
        if (kind is null) return DocumentFields.Of(root);
        var stored = Defaults.Without(kind.Normalize(root), kind.Model);
        var fields = DocumentFields.Of(stored).RemoveAll(IsEmptyMetadata);
        return kind.Schema is null ? fields : [.. fields.Concat(NullsOf(stored)).OrderBy(field => field.Path, StringComparer.Ordinal)];
    }

    /// <summary>
    /// In a custom resource, a null that its schema allows is a value: it keeps a default away. The tables take a bare <c>null</c> for no
    /// value, so it is stored with a space.
    /// </summary>
    static IEnumerable<ObjectField> NullsOf(JsonObject root) =>
        from field in root["spec"] as JsonObject ?? []
        where field.Value is null
        select new ObjectField($"spec.{field.Key}", " null"u8.ToArray());

    static bool IsEmptyMetadata(ObjectField field) => field.Path.StartsWith("metadata.", StringComparison.Ordinal)
        && (field.Json.Span.SequenceEqual("{}"u8) || field.Json.Span.SequenceEqual("[]"u8));

    /// <summary>The cell of a document's status, if it has one.</summary>
    public static IEnumerable<ObjectField> StatusToFields(JsonObject root) =>
        root[Status] is { } status ? [new ObjectField(Status, ToUtf8(status))] : [];

    /// <summary>A cell for each entry, so that the entries of two managers merge. Of two of one manager the first counts.</summary>
    public static IEnumerable<ObjectField> ManagedToFields(JsonArray? entries) =>
        (entries ?? []).OfType<JsonObject>().Select(entry => new ObjectField(
            DocumentFields.Managed
                + string.Join('.', ((string[])["operation", "subresource", "manager"]).Select(part => entry[part].AsText())),
            ToUtf8(entry)))
            .DistinctBy(field => field.Path);

    public static JsonObject ToJson(ObjectName name, string apiVersion, ImmutableArray<ObjectField> fields) =>
        DocumentFields.ToJson(name, apiVersion, fields);

    public static JsonObject ToJson(ObjectView view) => ToJson(view.Name, view.ApiVersion, view.Fields);

    /// <summary>True when both are the same fields with the same JSON, however it is spaced.</summary>
    public static bool Same(ImmutableArray<ObjectField> a, ImmutableArray<ObjectField> b) =>
        a.Length == b.Length
        && a.Zip(b).All(pair => pair.First.Path == pair.Second.Path
            && (pair.First.Json.Span.SequenceEqual(pair.Second.Json.Span)
                || JsonNode.DeepEquals(JsonNode.Parse(pair.First.Json.Span), JsonNode.Parse(pair.Second.Json.Span))));

    static ReadOnlyMemory<byte> ToUtf8(JsonNode node) => JsonBytes.Plain(node);
}
