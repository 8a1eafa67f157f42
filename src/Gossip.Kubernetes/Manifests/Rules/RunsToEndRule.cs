using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>The pods of a Job end.</summary>
sealed class RunsToEndRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (kind.PodOf(manifest.Root) is not { } pod) return;
        var policy = pod.Spec["restartPolicy"].AsText();
        if (policy is not ("Never" or "OnFailure"))
            findings.Fault(
                $"{pod.Field}.restartPolicy", pod.Spec["restartPolicy"] ?? pod.Spec, FaultReason.Unsupported,
                $"is \"{policy}\": a {kind.Kind}'s pods run to completion, so it must be Never or OnFailure");
    }
}
