using Gossip.Kubernetes.Kinds;
using CronTerms = Gossip.Core.Kinds.CronTerms;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>A CronJob's own fields. The node rejects a schedule that it cannot read.</summary>
sealed class CronJobRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (manifest.Spec is not { } spec) return;
        findings.OneOf("spec.concurrencyPolicy", spec["concurrencyPolicy"], "Allow", "Forbid", "Replace");
        foreach (var field in (ReadOnlySpan<string>)["startingDeadlineSeconds", "successfulJobsHistoryLimit", "failedJobsHistoryLimit"])
            findings.Range($"spec.{field}", spec[field], 0, long.MaxValue);
        if (CronTerms.IsExtension(spec["schedule"].AsText()))
            findings.Warn(
                "spec.schedule", spec["schedule"], FaultReason.Unsupported,
                "is accepted here, but not by Kubernetes. If it restricts both day fields, both must match");
    }
}
