using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>Warns of a runtime class that no node can have, and of volumes that are provided in another way than in Kubernetes.</summary>
sealed class PodSupportRule : PodRule
{
    protected override void Check(PodPart pod, Findings findings)
    {
        if (pod.Spec["runtimeClassName"] is { } runtime && runtime.AsText().Length > 0 && !RuntimeNames.All.Contains(runtime.AsText()))
            findings.Warn(
                $"{pod.Field}.runtimeClassName", runtime, FaultReason.Unsupported,
                $"names no runtime of Gossip, so the pod stays Pending: remove it, or use one of {string.Join(", ", RuntimeNames.All)}");
        foreach (var (i, volume) in (pod.Spec["volumes"] as JsonArray ?? []).Index())
            if (volume.Below("ephemeral") is { } ephemeral)
                findings.Warn(
                    $"{pod.Field}.volumes[{i}].ephemeral", ephemeral, FaultReason.Unsupported,
                    "gets no PersistentVolumeClaim: it is an emptyDir on the node's disk, with the requested storage as its sizeLimit");
    }
}
