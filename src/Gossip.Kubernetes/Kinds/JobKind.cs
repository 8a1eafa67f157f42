using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using Gossip.Kubernetes.Plans;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Jobs: each with its completions counted, and how it ended.</summary>
sealed class JobKind : WorkloadKind
{
    const string NameLabel = "batch.kubernetes.io/job-name", UidLabel = "batch.kubernetes.io/controller-uid";
    const string IndexLabel = "batch.kubernetes.io/job-completion-index";

    public static readonly JobKind Instance = new()
    {
        Kind = "Job",
        Plural = "jobs",
        Singular = "job",
        Group = "batch",
        Model = typeof(V1Job),
    };

    public override bool NeedsSelector => false;

    public override IReadOnlyList<Subresource> Subresources => [];

    public override IReadOnlyList<ManifestRule> Rules { get; } =
        [new SpecPresentRule(), new TemplatePresentRule(), .. PodRules.All, new RunsToEndRule(), new JobPoliciesRule()];

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Status", (job, _) => StateOf(job)),
        new("Completions", (job, _) => $"{StatusOf(job, "succeeded")}/{job.Below("spec", "completions").AsInteger() ?? 1}"),
        new("Duration", (job, now) => DurationOf(job, now)),
        Column.OfAge,
        .. WideColumns,
    ];

    /// <summary>Counts the pods that run at a time.</summary>
    public override IEnumerable<string> Outlook(Manifest manifest, ClusterView? view, IEnumerable<Manifest> all)
    {
        var terms = Core.Kinds.JobTerms.Read(path => Core.Tables.ObjectRules.Json(manifest.Fields, path));
        return PodOutlook.Of(terms.IsSuspended ? 0 : Math.Min(terms.Parallelism, terms.Completions), PodOf(manifest.Root)?.Spec, view, all);
    }

    public override IEnumerable<ForbiddenChange> ForbiddenChanges(JsonObject present, JsonObject wanted)
    {
        if (!JsonNode.DeepEquals(present.Below("spec", "template"), wanted.Below("spec", "template")))
            yield return new ForbiddenChange(
                "spec.template", FaultReason.Invalid, "field is immutable: delete the Job and create it again");
    }

    public override void Label(JsonObject metadata, PodView pod)
    {
        if (metadata["labels"] is not JsonObject labels) metadata["labels"] = labels = [];
        labels[NameLabel] = pod.Owner.Name;
        labels["job-name"] = pod.Owner.Name;
        labels[UidLabel] = pod.OwnerUid.ToString();
        labels[IndexLabel] = pod.Id.Key.ToString();
    }

    /// <summary>Clients find its pods by a selector that nobody writes.</summary>
    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        if (root["spec"] is JsonObject spec && spec["selector"] is null)
            spec["selector"] = new JsonObject { ["matchLabels"] = new JsonObject { [UidLabel] = held.Uid.ToString() } };
        return root;
    }

    public override bool TakeOutShown(JsonObject root, ClusterIndex cluster) =>
        root["spec"] is JsonObject spec && spec.Below("selector", "matchLabels", UidLabel) is not null && spec.Remove("selector");

    protected override void Complete(JsonObject status, ObjectView held, PodView[] pods, int wanted, ClusterIndex cluster)
    {
        foreach (var field in (string[])["observedGeneration", "replicas", "readyReplicas", "availableReplicas"]) status.Remove(field);
        var succeeded = CompletionsOf(held, pods);
        var failed = pods.Count(pod => pod.Phase == Core.Tables.PodPhase.Failed) + (held.Job?.Failures ?? 0);
        var active = held.Job is { EndedAt: not null } ? 0 : pods.Count(pod => !pod.HasEnded);
        status["startTime"] = ShownTime.Of(held.CreatedAt.UnixMilliseconds);
        if (active > 0) status["active"] = active;
        status["ready"] = pods.Count(pod => pod.Ready);
        if (succeeded.Length > 0) status["succeeded"] = succeeded.Length;
        if (failed > 0) status["failed"] = failed;
        if (held.Job?.FailedIndexes is { Length: > 0 } lost) status["failedIndexes"] = lost;
        if (succeeded.Length > 0 && held["spec.completionMode"]?.Span.SequenceEqual("\"Indexed\""u8) == true)
            status["completedIndexes"] = OrdinalRanges.Of(succeeded).ToString();
        if (held.Job is not { EndedAt: { } at } end) return;
        var time = ShownTime.Of(at.UnixMilliseconds);
        if (end.Failure.Length == 0) status["completionTime"] = time;
        status["conditions"] = new JsonArray(new JsonObject
        {
            ["type"] = end.Failure.Length == 0 ? "Complete" : "Failed",
            ["status"] = "True",
            ["reason"] = end.Failure.Length > 0 ? end.Failure : end.Message.Length > 0 ? "SuccessPolicy" : "CompletionsReached",
            ["message"] = end.Message.Length > 0 ? end.Message : "Reached expected number of succeeded pods",
            ["lastProbeTime"] = time,
            ["lastTransitionTime"] = time,
        });
    }

    /// <summary>
    /// The ordinals that succeeded, in order. Rows arrive in any order, so a Job's end may be here before one of its completions. A good
    /// end that names no success policy says that the keeper saw all of them.
    /// </summary>
    static int[] CompletionsOf(ObjectView held, PodView[] pods) =>
        held.Job is { EndedAt: not null, Failure: "", Message: "" } && held["spec.completions"] is { } json
        && int.TryParse(json.Span, CultureInfo.InvariantCulture, out var completions)
            ? [.. Enumerable.Range(0, completions)]
            : [.. pods.Where(pod => pod.Phase == Core.Tables.PodPhase.Succeeded).Select(pod => pod.Id.Ordinal).Order()];

    static string StateOf(JsonObject job)
    {
        if ((job.Below("status", "conditions") as JsonArray)?.FirstOrDefault() is { } condition) return condition.Below("type").AsText();
        return job.Below("spec", "suspend")?.ToJsonString() == "true" ? "Suspended" : "Running";
    }

    static string DurationOf(JsonObject job, DateTimeOffset now)
    {
        var end = job.Below("status", "completionTime") ?? (job.Below("status", "conditions") as JsonArray)?[0].Below("lastTransitionTime");
        var until = end is null ? now : DateTimeOffset.Parse(end.AsText(), CultureInfo.InvariantCulture);
        return Ages.Since(job.Below("status", "startTime"), until);
    }
}
