using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Manifests.Rules;
using k8s.Models;

namespace Gossip.Kubernetes.Kinds;

/// <summary>CronJobs: each with the Jobs of it that run, and when the last was made.</summary>
sealed class CronJobKind : ServedKind
{
    public static readonly CronJobKind Instance = new()
    {
        Kind = "CronJob",
        Plural = "cronjobs",
        Singular = "cronjob",
        ShortName = "cj",
        Group = "batch",
        Model = typeof(V1CronJob),
    };

    public override bool IsInAll => true;

    public override string? NameProblem(string name) => Names.HostName(name);

    public override IReadOnlyList<ManifestRule> Rules { get; } =
        [new SpecPresentRule(), .. PodRules.All, new RunsToEndRule(), new JobPoliciesRule(), new CronJobRule()];

    public override PodPart? PodOf(JsonObject root) =>
        root.Below("spec", "jobTemplate", "spec", "template") is JsonObject template && template["spec"] is JsonObject spec
            ? new PodPart(template, spec, "spec.jobTemplate.spec.template.")
            : null;

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Schedule", (cron, _) => cron.Below("spec", "schedule").AsText()),
        new("Timezone", (cron, _) => Cells.OrNone(cron.Below("spec", "timeZone").AsText())),
        new("Suspend", (cron, _) => cron.Below("spec", "suspend")?.ToJsonString() == "true" ? "True" : "False"),
        new("Active", (cron, _) => Cells.Count(cron.Below("status", "active")), Type: "integer"),
        new("Last Schedule", (cron, now) => Ages.Since(cron.Below("status", "lastScheduleTime"), now)),
        Column.OfAge,
    ];

    public override IEnumerable<ObjectName>? Changed(ClusterChange change) => change.Names(Kind).Concat(
        from owner in change.Objects(JobKind.Instance.Kind).SelectMany(ClusterIndex.OwnersOf)
        let cron = Uid.TryParse(owner) is { } uid ? change.After.Object(uid) : null
        where cron?.Name.Kind == Kind
        select cron.Name);

    /// <summary>Its status follows from its Jobs.</summary>
    protected override ulong? StampOf(ObjectView held, ClusterIndex cluster) => ActiveOf(held, cluster).Aggregate(
        StableHash.Mix(
            ShownObject.StampOf(held), (ulong)((held.LastTick?.UnixMilliseconds ?? 0) + (held.LastSuccess?.UnixMilliseconds ?? 0))),
        (stamp, job) => StableHash.Mix(stamp, ShownObject.StampOf(job)));

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        var status = new JsonObject
        {
            ["active"] = new JsonArray([.. ActiveOf(held, cluster).Select(job => (JsonNode)new JsonObject
            {
                ["apiVersion"] = job.ApiVersion, ["kind"] = job.Name.Kind, ["namespace"] = job.Name.Namespace, ["name"] = job.Name.Name,
                ["uid"] = job.ShownUid,
            })]),
        };
        if (held.LastTick is { } last) status["lastScheduleTime"] = ShownTime.Of(last.UnixMilliseconds);
        if (held.LastSuccess is { } success) status["lastSuccessfulTime"] = ShownTime.Of(success.UnixMilliseconds);
        if (status["active"] is JsonArray { Count: 0 }) status.Remove("active");
        root["status"] = status;
        return root;
    }

    static IEnumerable<ObjectView> ActiveOf(ObjectView cron, ClusterIndex cluster) => cluster.ActiveJobsOf(cron.ShownUid);
}
