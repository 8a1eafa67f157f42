using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using ObjectField = Gossip.Core.Kinds.ObjectField;

namespace Gossip.Kubernetes.Api;

/// <summary>
/// Makes a write that changes nothing no write. The node compares bytes, and clients reorder keys, respell quantities, and add or omit
/// defaults. So a field that means what it meant keeps its stored bytes. Other bytes in a template would even replace its pods.
/// </summary>
static class UnchangedFields
{
    /// <summary>For the fields that a user writes. Null if none is spelled differently.</summary>
    public static ImmutableArray<ObjectField>? KeepSpelling(ObjectView held, ServedKind kind, ImmutableArray<ObjectField> fields)
    {
        // A custom resource is stored with its defaults, as in Kubernetes, so only the order of its keys can differ.
        if (kind.Schema is not null) return null;
        ImmutableArray<ObjectField> stored = [.. held.Fields.Where(field => field.Path != ManifestMapper.Status && !IsManager(field))];
        if (HaveSameBytes(stored, fields)) return null;
        // Another version of the kind may show the fields under other names.
        kind = ServedKinds.Of(kind.TableKind) ?? kind;
        var wanted = Show(fields);
        var before = Show(stored);
        ImmutableArray<ObjectField> kept =
            [.. fields.Where(field => !IsSameIn(before, field)), .. stored.Where(field => IsSameIn(before, field))];
        // A value that was a default must be stored once another field changes that default, as parallelism does to completions.
        var after = Show(kept);
        kept = Sorted(kept.Concat(fields.Where(field => !IsSameIn(after, field))).DistinctBy(field => field.Path));
        return HaveSameBytes(kept, fields) ? null : kept;

        bool IsSameIn(JsonObject shown, ObjectField field) => JsonNode.DeepEquals(At(shown, field.Path), At(wanted, field.Path));
        JsonObject Show(ImmutableArray<ObjectField> some) => kind.AsShown(ManifestMapper.ToJson(held.Name, held.ApiVersion, some));
    }

    /// <summary>
    /// For all fields as they are stored. As in Kubernetes, the managers keep their times if nothing else changes.
    /// </summary>
    public static ImmutableArray<ObjectField> KeepRest(ObjectView held, ImmutableArray<ObjectField> fields)
    {
        var stored = held.Fields.ToDictionary(field => field.Path, StringComparer.Ordinal);
        ObjectField Keep(ObjectField field) => stored.TryGetValue(field.Path, out var old) && IsSame(old, field) ? old : field;
        bool IsUnchanged(ObjectField field) => stored.TryGetValue(field.Path, out var old)
            && (IsManager(field) ? JsonNode.DeepEquals(WithoutTime(old), WithoutTime(field)) : IsSame(old, field));
        return fields.Length == stored.Count && fields.All(IsUnchanged) ? held.Fields : [.. fields.Select(Keep)];
    }

    /// <summary>
    /// For a status write to a custom resource. If its definition has got other defaults, storing them would raise its generation.
    /// </summary>
    public static ImmutableArray<ObjectField> KeepDesiredState(ObjectView held, ImmutableArray<ObjectField> fields)
    {
        bool IsDesired(ObjectField field) => Generations.IsDesiredState(held.Name, field.Path);
        return Sorted(fields.Where(field => !IsDesired(field)).Concat(held.Fields.Where(IsDesired)));
    }

    public static bool IsSame(ObjectField one, ObjectField other) =>
        one.Json.Span.SequenceEqual(other.Json.Span) || JsonNode.DeepEquals(JsonNode.Parse(one.Json.Span), JsonNode.Parse(other.Json.Span));

    static bool IsManager(ObjectField field) => field.Path.StartsWith(DocumentFields.Managed, StringComparison.Ordinal);

    static bool HaveSameBytes(ImmutableArray<ObjectField> some, ImmutableArray<ObjectField> others) => some.Length == others.Length
        && some.Zip(others).All(pair => pair.First.Path == pair.Second.Path && pair.First.Json.Span.SequenceEqual(pair.Second.Json.Span));

    /// <summary>The first dot parts a path. What follows it may be a key with dots of its own.</summary>
    static JsonNode? At(JsonObject shown, string path) => shown.Below(path.Split('.', 2));

    static JsonNode WithoutTime(ObjectField manager)
    {
        var entry = JsonNode.Parse(manager.Json.Span)!;
        (entry as JsonObject)?.Remove("time");
        return entry;
    }

    static ImmutableArray<ObjectField> Sorted(IEnumerable<ObjectField> fields) =>
        [.. fields.OrderBy(field => field.Path, StringComparer.Ordinal)];
}
