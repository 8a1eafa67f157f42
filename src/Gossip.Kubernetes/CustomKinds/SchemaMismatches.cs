using System.Text.Json.Nodes;
using Gossip.Kubernetes.Cel;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.CustomKinds;

/// <summary>Where a custom object does not fit its schema. Patterns and choices can be costly, so a meter bounds them.</summary>
sealed class SchemaMismatches
{
    readonly CustomKind kind;
    readonly JsonObject normal;
    readonly (string Field, string Message)[] found;

    /// <summary>The check did not end, and its one mismatch says why.</summary>
    readonly bool wasStopped;

    /// <param name="normal">With its defaults, and without unknown fields.</param>
    public SchemaMismatches(CustomKind kind, JsonObject normal, Meter meter)
    {
        this.kind = kind;
        this.normal = normal;
        try
        {
            found = [.. StructuralSchema.Check(normal, kind.Schema, meter).Concat(OfScale()).Take(StructuralSchema.MaxFindings)
                .Select(one => (one.Field, Names.Shorten(one.Message, Findings.MaxLength)))];
        }
        catch (LimitExceededException)
        {
            found = [("", $"cannot be checked against its schema: {meter.Problem}")];
            wasStopped = true;
        }
    }

    public bool IsEmpty => found.Length == 0;

    /// <summary>
    /// The faults of a write. An update does not have those that the object already had in fields that it leaves unchanged. Otherwise a
    /// stricter schema would block every write to an old object, even the removal of its finalizers.
    /// </summary>
    /// <param name="before">Of the stored object; null for a create.</param>
    public List<ManifestFault> Faults(Manifest manifest, SchemaMismatches? before)
    {
        var findings = new Findings(manifest);
        if (before is not null && wasStopped && ChangesOnlyMetadata(before.normal)) return findings.Faults;
        // A list that is cut short may lack a new fault.
        var isComplete = !wasStopped && found.Length < StructuralSchema.MaxFindings;
        var known = isComplete && before is not null ? before.found.ToHashSet() : [];
        foreach (var (field, message) in found)
        {
            var isOld = known.Contains((field, message)) && JsonNode.DeepEquals(before!.At(field), At(field));
            if (!isOld) findings.Fault(field, manifest.Root, FaultReason.Invalid, message);
        }
        return findings.Faults;
    }

    /// <summary>What a Scale shows must fit its fields, whatever the schema allows.</summary>
    IEnumerable<(string Field, string Message)> OfScale()
    {
        if (kind.Scale is not { } scale) yield break;
        foreach (var path in (string[][])[scale.Replicas, scale.Counted])
            if (path.Length > 0 && normal.Below(path) is { } replicas && replicas.AsInteger() is not (>= 0 and <= int.MaxValue))
                yield return (string.Join('.', path), $"must be an integer from 0 to {int.MaxValue}, because its scale shows it");
    }

    bool ChangesOnlyMetadata(JsonObject old) =>
        normal.Concat(old).All(field => IsKept(field.Key) || JsonNode.DeepEquals(normal[field.Key], old[field.Key]));

    /// <summary>An update need not carry a status that only its subresource writes.</summary>
    bool IsKept(string field) => field == "metadata"
        || field == ManifestMapper.Status && kind.StatusIs == Kinds.StatusRole.WrittenApart && normal[field] is null;

    JsonNode? At(string field) => FieldPath.Find(normal, field);
}
