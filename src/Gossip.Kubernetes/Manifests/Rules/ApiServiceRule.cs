using Gossip.Kubernetes.Aggregation;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>An APIService is named after its version and group, and does not take over a built-in group.</summary>
sealed class ApiServiceRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (manifest.Spec is not { } spec) return;
        var (group, version) = (spec["group"].AsText(), spec["version"].AsText());
        if (manifest.Name != $"{version}.{group}" || Names.Label(version) is not null)
            findings.Fault("metadata.name", manifest.Metadata, FaultReason.Invalid, "must be spec.version+\".\"+spec.group");
        if (spec["service"] is not { } service) return;
        WebhooksRule.CheckService(service, "spec.service", findings);
        if (ApiService.IsBuiltIn(group))
            findings.Fault("spec", spec, FaultReason.Forbidden, $"'{group}' is a built-in group, which no other server can serve");
        if ($"{spec["insecureSkipTLSVerify"]}" == "true" && spec["caBundle"].AsText().Length > 0)
            findings.Fault("spec.insecureSkipTLSVerify", spec, FaultReason.Invalid, "may not be true if caBundle is present");
    }
}
