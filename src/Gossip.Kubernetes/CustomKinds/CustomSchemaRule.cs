using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;

namespace Gossip.Kubernetes.CustomKinds;

/// <summary>A custom object fits the schema of its definition, once defaults are filled in; unknown fields are told, and dropped.</summary>
sealed class CustomSchemaRule : ManifestRule
{
    public static readonly CustomSchemaRule Instance = new();

    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (kind is not CustomKind custom) return;
        var budget = new ExpansionBudget(ExpansionBudget.RequestBytes);
        foreach (var field in custom.Prune((JsonObject)manifest.Root.DeepClone()))
            findings.Warn(field, manifest.Root, FaultReason.UnknownField, "is not a field of its schema; it is dropped");
        if (!StructuralSchema.TryComplete(manifest.Root.DeepClone(), custom.Schema, budget))
        {
            findings.Fault("", manifest.Root, FaultReason.TooLarge,
                $"gets defaults of over {budget.Limit} from its schema: use fewer items");
            return;
        }
        var normal = custom.Normalize(manifest.Root);
        foreach (var (field, message) in Faults(normal, custom)) findings.Fault(field, manifest.Root, FaultReason.Invalid, message);
        foreach (var (field, message) in StructuralSchema.Tolerated(normal, custom.Schema, "").Take(StructuralSchema.MaxFindings))
            findings.Warn(field, manifest.Root, FaultReason.Invalid, $"is accepted, but {KubernetesLimitsRule.Rejects}: {message}");
    }

    /// <summary>
    /// The faults of an update without those that the object already had in fields that it leaves unchanged. Otherwise a stricter schema
    /// would block every write to an old object, even the removal of its finalizers.
    /// </summary>
    public static IReadOnlyCollection<ManifestFault> Ratchet(
        IReadOnlyCollection<ManifestFault> faults, ServedKind kind, JsonObject root, JsonObject? old)
    {
        if (faults.Count == 0 || old is null || kind is not CustomKind custom) return faults;
        var before = Faults(old, custom).ToHashSet();
        var now = Faults(kind.Normalize(root), custom).ToArray();
        if (now.Length == StructuralSchema.MaxFindings) return faults; // a new one could be among the rest
        // Findings are capped, so old faults could crowd out a new one.
        var added = now.Where(fault => !before.Contains(fault) || IsChanged(fault.Field));
        return
        [
            .. faults.Where(fault => !now.Contains((fault.Field, fault.Message))),
            .. added.Take(32).Select(fault => new ManifestFault("", 1, default, "", fault.Field, FaultReason.Invalid, fault.Message)),
        ];

        bool IsChanged(string field) => !JsonNode.DeepEquals(FieldPath.Find(old, field), FieldPath.Find(root, field));
    }

    /// <summary>Whether a stored object can have the fault, because its schema became stricter after it was written.</summary>
    public static bool IsMismatch(ManifestFault fault) => fault.Rule == Instance.Name && fault.Reason == FaultReason.Invalid;

    static IEnumerable<(string Field, string Message)> Faults(JsonObject root, CustomKind kind) =>
        StructuralSchema.Check(root, kind.Schema).Concat(ScaleFaults(root, kind.Scale)).Take(StructuralSchema.MaxFindings)
            .Select(fault => (fault.Field, Names.Shorten(fault.Message, Findings.MaxLength)));

    /// <summary>What a Scale shows must fit its fields, whatever the schema allows.</summary>
    static IEnumerable<(string Field, string Message)> ScaleFaults(JsonObject root, ScalePaths? scale)
    {
        if (scale is null) yield break;
        foreach (var path in (string[][])[scale.Replicas, scale.Counted])
            if (path.Length > 0 && root.Below(path) is { } replicas && replicas.AsInteger() is not (>= 0 and <= int.MaxValue))
                yield return (string.Join('.', path), $"must be an integer from 0 to {int.MaxValue}, because its scale shows it");
    }
}
