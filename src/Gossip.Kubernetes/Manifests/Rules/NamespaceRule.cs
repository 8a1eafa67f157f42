using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>The namespace is a valid name. A cluster-scoped object's is dropped, as in Kubernetes: many charts set one.</summary>
sealed class NamespaceRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (manifest.Namespace.Length > 0 && kind.Namespaced)
            findings.FaultIf(Names.Label(manifest.Namespace), "metadata.namespace", manifest.Metadata!["namespace"]);
    }
}
