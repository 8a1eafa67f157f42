using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>Checks the fields that decide who reaches a Service, and which pod they get.</summary>
sealed class ServiceTrafficRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (manifest.Spec is not { } spec) return;
        void OneOf(string field, params ReadOnlySpan<string> allowed)
        {
            if (spec[field].AsText().Length > 0) findings.OneOf($"spec.{field}", spec[field], allowed);
        }
        OneOf("sessionAffinity", "None", "ClientIP");
        OneOf("externalTrafficPolicy", "Cluster", "Local");
        OneOf("internalTrafficPolicy", "Cluster", "Local");
        OneOf("ipFamilyPolicy", "SingleStack", "PreferDualStack", "RequireDualStack");
        OneOf("trafficDistribution", "PreferSameZone", "PreferSameNode", "PreferClose");
        if (spec["sessionAffinity"].AsText() == "ClientIP")
            findings.Range(
                "spec.sessionAffinityConfig.clientIP.timeoutSeconds", spec.Below("sessionAffinityConfig", "clientIP", "timeoutSeconds"),
                1, 86_400);
        foreach (var (range, i) in (spec["loadBalancerSourceRanges"] as JsonArray ?? []).Select((range, i) => (range, i)))
            if (range.AsText().Trim().Split('/') is not [var first, var bits] || !IPAddress.TryParse(first, out _)
                || !byte.TryParse(bits, out _))
                findings.Fault($"spec.loadBalancerSourceRanges[{i}]", range, FaultReason.Invalid, "must be a range such as 10.0.0.0/8");
        foreach (var (address, i) in (spec["externalIPs"] as JsonArray ?? []).Select((address, i) => (address, i)))
            if (!IPAddress.TryParse(address.AsText(), out _))
                findings.Fault($"spec.externalIPs[{i}]", address, FaultReason.Invalid, "is not an IP address");
        if (spec["type"].AsText() == "LoadBalancer" && spec["loadBalancerClass"].AsText().Length > 0)
            findings.Warn(
                "spec.loadBalancerClass", spec["loadBalancerClass"], FaultReason.Unsupported,
                "leaves this Service to the controller of that class: remove it to have the nodes serve it");
    }
}
