using System.Globalization;
using System.Text.Json.Nodes;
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
    const string UidLabel = Core.Kinds.JobKind.UidLabel;

    static readonly string[] FixedFields =
        ["template", "completions", "completionMode", "podFailurePolicy", "backoffLimitPerIndex", "successPolicy"];

    public static readonly JobKind Instance = new()
    {
        Kind = "Job",
        Plural = "jobs",
        Singular = "job",
        Group = "batch",
        Model = typeof(V1Job),
    };

    public override bool NeedsSelector => false;

    public override IReadOnlyList<Subresource> Subresources => [StatusWrites.Of(this)];

    protected override string[] OwnConditions => ["Suspended", "FailureTarget", "SuccessCriteriaMet", "Failed", "Complete"];

    public override JsonObject Normalize(JsonObject root) => JobLabels.AreIn(root) ? JobLabels.Remove((JsonObject)root.DeepClone()) : root;

    public override string? NameProblem(string name) => Names.HostName(name);

    public override IReadOnlyList<ManifestRule> Rules { get; } =
        [new SpecPresentRule(), new TemplatePresentRule(), .. PodRules.All, new RunsToEndRule(), new JobPoliciesRule()];

    public override IReadOnlyList<SelectableField> SelectableFields { get; } =
        [new("status.successful", At: "status.succeeded", Default: "0")];

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Status", (job, _) => StateOf(job)),
        new("Completions", (job, _) => $"{StatusOf(job, "succeeded")}/"
            + (job.Below("spec", "completions")?.ToString() ?? $"1 of {job.Below("spec", "parallelism")}")),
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
        (present, wanted) = (Comparable(present), Comparable(wanted));
        var isElastic = present.Below("spec", "completionMode").AsText() == "Indexed"
            && JsonNode.DeepEquals(wanted.Below("spec", "completions"), wanted.Below("spec", "parallelism"));
        // A queue, such as Kueue, says where a suspended Job is to run before it lets it start.
        var isQueued = present.Below("spec", "suspend")?.ToJsonString() == "true" && present.Below("status", "startTime") is null;
        foreach (var field in FixedFields)
        {
            var (before, after) = (present.Below("spec", field), wanted.Below("spec", field));
            if (field == "template" && isQueued) (before, after) = (WithoutScheduling(before), WithoutScheduling(after));
            // A work queue whose parallelism becomes 1 gets the default of one completion.
            if (field == "completions" && (isElastic || before is null && after.AsInteger() == 1)) continue;
            if (JsonNode.DeepEquals(before, after)) continue;
            yield return new ForbiddenChange(
                $"spec.{field}", FaultReason.Invalid, "field is immutable: delete the Job and create it again");
        }
    }

    /// <summary>Without the labels that are only shown, it cannot be told whether a template had empty metadata or none.</summary>
    JsonObject Comparable(JsonObject job)
    {
        var copy = AsShown(job);
        if (copy.Below("spec", "template") is JsonObject template) template["metadata"] ??= new JsonObject();
        return copy;
    }

    static JsonNode? WithoutScheduling(JsonNode? template)
    {
        if (template.Below("spec")?.DeepClone() is not JsonObject spec) return null;
        foreach (var field in (ReadOnlySpan<string>)["nodeSelector", "tolerations", "schedulingGates"]) spec.Remove(field);
        if (spec["affinity"] is JsonObject affinity && affinity.Remove("nodeAffinity") && affinity.Count == 0) spec.Remove("affinity");
        return spec;
    }

    public override IEnumerable<string> ChangeWarnings(JsonObject present, JsonObject wanted, ClusterView cluster) => [];

    public override void CompletePod(JsonObject metadata, JsonObject spec, PodView pod)
    {
        if (Core.Kinds.JobKind.HostnameOf(pod.Owner, pod.Id, pod.Template) is not { } hostname) return;
        spec["hostname"] = hostname;
        (metadata["annotations"] ??= new JsonObject())[Core.Kinds.JobKind.IndexAnnotation] = pod.Id.Key.ToString();
    }

    /// <summary>Clients find its pods by a selector that nobody writes.</summary>
    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        AddDerived(root);
        return root;
    }

    public override void AddDerived(JsonObject root)
    {
        if (root["spec"] is JsonObject spec && spec["selector"] is null)
            spec["selector"] = new JsonObject { ["matchLabels"] = new JsonObject { [UidLabel] = root.Below("metadata", "uid").AsText() } };
        JobLabels.Add(root);
    }

    public override bool TakeOutShown(JsonObject root, ClusterIndex cluster)
    {
        if (root["spec"] is not JsonObject spec) return false;
        var isChanged = JobLabels.AreIn(root) | (spec.Below("selector", "matchLabels", UidLabel) is not null && spec.Remove("selector"));
        JobLabels.Remove(root);
        var held = cluster.Find(Name(root.Below("metadata", "namespace").AsText(), root.Below("metadata", "name").AsText()));
        if (held?[Core.Replication.Fields.Template] is not { } stored || spec["template"] is not JsonObject template
            || template["metadata"] is JsonObject { Count: > 0 }) return isChanged;
        // Empty metadata is part of the template's hash, so it stays as it is stored.
        template.Remove("metadata");
        if (OriginalTemplate.AsWritten(stored).IndexOf("metadata") is >= 0 and var at)
            template.Insert(Math.Min(at, template.Count), "metadata", new JsonObject());
        return true;
    }

    protected override void Complete(JsonObject status, ObjectView held, Replicas replicas, int wanted, ClusterIndex cluster)
    {
        foreach (var field in (string[])["observedGeneration", "replicas", "readyReplicas", "availableReplicas"]) status.Remove(field);
        if (held.Job is { } job) JobStatus.Fill(status, held, job, [.. cluster.PodsOf(held.Uid).Where(pod => !pod.IsForbidden)]);
    }

    static string StateOf(JsonObject job) => (job.Below("status", "conditions") as JsonArray)?
        .LastOrDefault(condition => condition.Below("status").AsText() == "True").Below("type")?.ToString() ?? "Running";

    static string DurationOf(JsonObject job, DateTimeOffset now)
    {
        var end = job.Below("status", "completionTime") ?? (job.Below("status", "conditions") as JsonArray)?
            .FirstOrDefault(condition => condition.Below("type").AsText() == "Failed").Below("lastTransitionTime");
        var until = end is null ? now : DateTimeOffset.Parse(end.AsText(), CultureInfo.InvariantCulture);
        return job.Below("status", "startTime") is { } start ? Ages.Since(start, until) : "";
    }
}
