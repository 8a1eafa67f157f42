using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>Keys of annotations are as those of labels, but their domain may have capitals.</summary>
sealed class AnnotationKeysRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (manifest.Metadata?["annotations"] is not JsonObject annotations) return;
        foreach (var (key, value) in annotations)
            findings.FaultIf(Names.Key(key.ToLowerInvariant()), $"metadata.annotations[{key}]", value ?? annotations);
    }
}
