using Gossip.Formats.Applying;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>
/// Warns of <see cref="UnsupportedFields"/>. A document alone does not say whether its object has them already, so the write rejects them.
/// </summary>
sealed class UnsupportedFieldsRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        foreach (var use in UnsupportedFields.In(kind.TableKind, manifest.Root))
            findings.Warn(
                use.Field, use.Value, FaultReason.Unsupported, $"has no effect, and only an object that has it may keep it: {use.Remedy}");
    }
}
