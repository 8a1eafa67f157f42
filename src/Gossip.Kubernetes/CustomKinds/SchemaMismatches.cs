using System.Text.Json.Nodes;
using Gossip.Kubernetes.Cel;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.CustomKinds;

/// <summary>
/// Where a custom object does not fit its schema. What an update leaves unchanged is not checked. Otherwise a stricter schema would block
/// every write to an old object, even the removal of its finalizers.
/// </summary>
static class SchemaMismatches
{
    /// <param name="normal">With its defaults, and without unknown fields.</param>
    /// <param name="old">Null for a create.</param>
    public static List<ManifestFault> Of(CustomKind kind, Manifest manifest, JsonObject normal, JsonObject? old, Meter meter)
    {
        var findings = new Findings(manifest);
        try
        {
            var found = StructuralSchema.Check(normal, old, kind.Schema, meter).Concat(OfScale(kind, normal, old));
            // Every write changes the root, but one of only metadata is not the cause of a fault there.
            var sparesRoot = old is not null && ChangesOnlyMetadata(kind, normal, old);
            foreach (var (field, message) in found.Where(one => one.Field.Length > 0 || !sparesRoot).Take(Findings.Max))
                findings.Fault(field, manifest.Root, FaultReason.Invalid, message);
        }
        catch (LimitExceededException)
        {
            findings.Fault("", manifest.Root, FaultReason.Invalid, $"cannot be checked against its schema: {meter.Problem}");
        }
        return findings.Faults;
    }

    /// <summary>What a Scale shows must fit its fields, whatever the schema allows.</summary>
    static IEnumerable<(string Field, string Message)> OfScale(CustomKind kind, JsonObject normal, JsonObject? old)
    {
        if (kind.Scale is not { } scale) yield break;
        foreach (var path in (string[][])[scale.Replicas, scale.Counted])
        {
            if (path.Length == 0 || normal.Below(path) is not { } replicas || JsonNode.DeepEquals(replicas, old.Below(path))) continue;
            if (replicas.AsInteger() is not (>= 0 and <= int.MaxValue))
                yield return (string.Join('.', path), $"must be an integer from 0 to {int.MaxValue}, because its scale shows it");
        }
    }

    static bool ChangesOnlyMetadata(CustomKind kind, JsonObject normal, JsonObject old)
    {
        // An update need not carry a status that only its subresource writes.
        var keepsStatus = kind.StatusIs == Kinds.StatusRole.WrittenApart && normal[ManifestMapper.Status] is null;
        return normal.Concat(old).Select(field => field.Key).All(name =>
            name == "metadata" || keepsStatus && name == ManifestMapper.Status || JsonNode.DeepEquals(normal[name], old[name]));
    }
}
