using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>What a Job says of failures and of success is of its indexes, or of pods that are not restarted in place.</summary>
sealed class JobPoliciesRule : ManifestRule
{
    const int RulesMost = 20;

    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (kind.PodOf(manifest.Root) is not { } pod || pod.Template.Parent is not JsonObject job) return;
        var at = pod.Prefix[..^".template.".Length];
        var isIndexed = job["completionMode"].AsText() == "Indexed";
        var endsOnce = pod.Spec["restartPolicy"].AsText() == "Never";
        findings.OneOf($"{at}.completionMode", job["completionMode"], "NonIndexed", "Indexed");
        foreach (var field in (ReadOnlySpan<string>)["backoffLimit", "activeDeadlineSeconds", "ttlSecondsAfterFinished"])
            findings.Range($"{at}.{field}", job[field], 0, long.MaxValue);
        foreach (var field in (ReadOnlySpan<string>)["backoffLimitPerIndex", "successPolicy"])
            if (!isIndexed) Refuse(job, field, "needs completionMode: Indexed", at, findings);
        foreach (var field in (ReadOnlySpan<string>)["backoffLimitPerIndex", "podFailurePolicy"])
            if (!endsOnce) Refuse(job, field, "needs restartPolicy: Never in the template", at, findings);
        if (job["backoffLimitPerIndex"] is null) Refuse(job, "maxFailedIndexes", "needs backoffLimitPerIndex", at, findings);
        findings.Range($"{at}.backoffLimitPerIndex", job["backoffLimitPerIndex"], 0, int.MaxValue);
        findings.Range($"{at}.maxFailedIndexes", job["maxFailedIndexes"], 0, WorkloadSpec.ReplicasMax);
        findings.OneOf($"{at}.podReplacementPolicy", job["podReplacementPolicy"], "TerminatingOrFailed", "Failed");
        Each(job, "podFailurePolicy", at, findings, (rule, field) => CheckFailure(rule, field, job, findings));
        Each(job, "successPolicy", at, findings, (rule, field) => CheckSuccess(rule, field, findings));
    }

    static void Refuse(JsonObject job, string field, string why, string at, Findings findings)
    {
        if (job[field] is { } given) findings.Fault($"{at}.{field}", given, FaultReason.Invalid, why);
    }

    static void Each(JsonObject job, string policy, string at, Findings findings, Action<JsonObject, string> check)
    {
        if (job.Below(policy, "rules") is not JsonArray rules) return;
        if (rules.Count > RulesMost)
        {
            findings.Fault($"{at}.{policy}.rules", rules, FaultReason.Invalid, $"has {rules.Count} rules: the limit is {RulesMost}");
            return;
        }
        for (var i = 0; i < rules.Count; i++)
            if (rules[i] is JsonObject rule) check(rule, $"{at}.{policy}.rules[{i}]");
    }

    static void CheckFailure(JsonObject rule, string field, JsonObject job, Findings findings)
    {
        findings.OneOf($"{field}.action", rule["action"], Enum.GetNames<FailureAction>());
        if (rule["action"].AsText() == nameof(FailureAction.FailIndex) && job["backoffLimitPerIndex"] is null)
            findings.Fault($"{field}.action", rule, FaultReason.Invalid, "is FailIndex, which needs backoffLimitPerIndex");
        if (rule["onExitCodes"] is null == rule["onPodConditions"] is not JsonArray { Count: > 0 })
            findings.Fault(field, rule, FaultReason.Invalid, "must have either onExitCodes or onPodConditions");
        findings.OneOf($"{field}.onExitCodes.operator", rule.Below("onExitCodes", "operator"), "In", "NotIn");
        foreach (var condition in rule["onPodConditions"] as JsonArray ?? [])
            if (condition.Below("type") is { } type && type.AsText() != FailurePolicy.Disrupted)
                findings.Warn(
                    $"{field}.onPodConditions.type", type, FaultReason.Unsupported,
                    $"is {type.ToJsonString()}, which is not supported: use {FailurePolicy.Disrupted}");
    }

    static void CheckSuccess(JsonObject rule, string field, Findings findings)
    {
        if (rule["succeededIndexes"] is { } indexes && OrdinalRanges.TryParse(indexes.AsText()) is null)
            findings.Fault(
                $"{field}.succeededIndexes", indexes, FaultReason.Invalid,
                $"is {indexes.ToJsonString()}: must be ascending indexes, such as \"0,2-4\"");
        findings.Range($"{field}.succeededCount", rule["succeededCount"], 1, WorkloadSpec.ReplicasMax);
        if (rule["succeededIndexes"] is null && rule["succeededCount"] is null)
            findings.Fault(field, rule, FaultReason.Invalid, "must have succeededIndexes, succeededCount or both");
    }
}
