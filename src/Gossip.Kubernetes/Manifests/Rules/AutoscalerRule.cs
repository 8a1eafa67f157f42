using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Kinds;
using ObjectKinds = Gossip.Core.Kinds.ObjectKinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>An autoscaler has a target, bounds that are in order, and policies within Kubernetes' limits.</summary>
sealed class AutoscalerRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (manifest.Spec is not { } spec) return;
        var target = spec["scaleTargetRef"];
        if (target.Below("kind").AsText().Length == 0 || target.Below("name").AsText().Length == 0)
            findings.Fault("spec.scaleTargetRef", target ?? spec, FaultReason.Invalid, "must have a kind and a name");
        else if (ObjectKinds.WorkloadOf(new ObjectName(target.Below("kind").AsText(), "", "")) is not { HasReplicas: true })
            findings.Warn(
                "spec.scaleTargetRef.kind", target, FaultReason.Unsupported,
                "is not scaled: only Deployments, StatefulSets, ReplicaSets and ReplicationControllers are");
        findings.Range("spec.minReplicas", spec["minReplicas"], 1, int.MaxValue);
        findings.Range("spec.maxReplicas", spec["maxReplicas"] ?? 0, Math.Max(1, spec["minReplicas"].AsInteger() ?? 1), int.MaxValue);
        foreach (var direction in (ReadOnlySpan<string>)["scaleUp", "scaleDown"])
        {
            if (spec.Below("behavior", direction) is not JsonObject rules) continue;
            var at = $"spec.behavior.{direction}";
            findings.Range($"{at}.stabilizationWindowSeconds", rules["stabilizationWindowSeconds"], 0, 3600);
            findings.OneOf($"{at}.selectPolicy", rules["selectPolicy"], "Max", "Min", "Disabled");
            foreach (var policy in rules["policies"] as JsonArray ?? [])
            {
                findings.OneOf($"{at}.policies.type", policy.Below("type"), "Pods", "Percent");
                findings.Range($"{at}.policies.value", policy.Below("value"), 1, int.MaxValue);
                findings.Range($"{at}.policies.periodSeconds", policy.Below("periodSeconds"), 1, 1800);
            }
        }
    }
}
