using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>A quota has amounts, and counts all of its namespace: one that counts only some pods would bound too much.</summary>
sealed class QuotaRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (manifest.Spec is not { } spec) return;
        foreach (var field in (ReadOnlySpan<string>)["scopes", "scopeSelector"])
            if (spec[field] is JsonObject { Count: > 0 } or JsonArray { Count: > 0 })
                findings.Fault($"spec.{field}", spec[field], FaultReason.Unsupported,
                    "is not supported: remove it to count all pods");
        foreach (var (name, amount) in spec["hard"] as JsonObject ?? [])
            if (JsonQuantity.Milli(amount) is null)
                findings.Fault(Findings.Key("spec.hard", name), amount, FaultReason.Invalid,
                    "is not a quantity such as 10, 500m or 4Gi");
    }
}
