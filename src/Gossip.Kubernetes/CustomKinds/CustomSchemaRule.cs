using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;

namespace Gossip.Kubernetes.CustomKinds;

/// <summary>Reports what a custom object loses or gains by its schema. For whether it fits, see <see cref="SchemaMismatches"/>.</summary>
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
        foreach (var (field, message) in StructuralSchema.Tolerated(normal, custom.Schema, "").Take(StructuralSchema.MaxFindings))
            findings.Warn(field, manifest.Root, FaultReason.Invalid, $"is accepted, but {KubernetesLimitsRule.Rejects}: {message}");
    }
}
