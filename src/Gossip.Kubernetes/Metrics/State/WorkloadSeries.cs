using System.Text.Json.Nodes;
using Gossip.Core.Replication;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Metrics;

namespace Gossip.Kubernetes.Metrics.State;

/// <summary>The metrics of the kinds that make or scale pods.</summary>
static class WorkloadSeries
{
    static readonly (string Field, string Type)[] TargetTypes =
        [("averageUtilization", "utilization"), ("averageValue", "average"), ("value", "value")];

    public static IEnumerable<KindSeries> All => [Deployments, ReplicaSets, StatefulSets, DaemonSets, Jobs, CronJobs, .. Autoscalers];

    static KindSeries Deployments => new KindSeries(DeploymentKind.Instance) { List = DeploymentsWithoutTemplates }
        .Created().Labels().Conditions()
        .Field("metadata_generation", "metadata.generation")
        .Field("spec_replicas", "spec.replicas", absent: 1)
        .Field("spec_paused", "spec.paused")
        .Field("status_observed_generation", "status.observedGeneration")
        .Field("status_replicas", "status.replicas")
        .Field("status_replicas_ready", "status.readyReplicas")
        .Field("status_replicas_available", "status.availableReplicas")
        .Field("status_replicas_unavailable", "status.unavailableReplicas")
        .Field("status_replicas_updated", "status.updatedReplicas");

    static KindSeries ReplicaSets => new KindSeries(ReplicaSetKind.Instance) { List = ReplicaSetKind.Instance.ListCounts }
        .Created().Owner()
        .Field("spec_replicas", "spec.replicas", absent: 1)
        .Field("status_replicas", "status.replicas")
        .Field("status_ready_replicas", "status.readyReplicas");

    static KindSeries StatefulSets => new KindSeries(StatefulSetKind.Instance)
        .Created().Labels().Conditions()
        .Field("metadata_generation", "metadata.generation")
        .Field("replicas", "spec.replicas", absent: 1)
        .Field("status_observed_generation", "status.observedGeneration")
        .Field("status_replicas", "status.replicas")
        .Field("status_replicas_ready", "status.readyReplicas")
        .Field("status_replicas_available", "status.availableReplicas")
        .Field("status_replicas_current", "status.currentReplicas")
        .Field("status_replicas_updated", "status.updatedReplicas")
        .Info("status_current_revision", ("revision", "status.currentRevision", ""))
        .Info("status_update_revision", ("revision", "status.updateRevision", ""));

    static KindSeries DaemonSets => new KindSeries(DaemonSetKind.Instance)
        .Created().Labels()
        .Field("metadata_generation", "metadata.generation")
        .Field("status_observed_generation", "status.observedGeneration")
        .Field("status_current_number_scheduled", "status.currentNumberScheduled")
        .Field("status_desired_number_scheduled", "status.desiredNumberScheduled")
        .Field("status_updated_number_scheduled", "status.updatedNumberScheduled")
        .Field("status_number_available", "status.numberAvailable")
        .Field("status_number_misscheduled", "status.numberMisscheduled")
        .Field("status_number_ready", "status.numberReady")
        .Field("status_number_unavailable", "status.numberUnavailable");

    static KindSeries Jobs => new KindSeries(JobKind.Instance, "job_name")
        .Info("info").Created().Labels().Owner().Condition("complete", "Complete").Condition("failed", "Failed")
        .Field("spec_completions", "spec.completions", absent: null)
        .Field("spec_parallelism", "spec.parallelism", absent: 1)
        .Field("status_active", "status.active")
        .Field("status_succeeded", "status.succeeded")
        .Field("status_start_time", "status.startTime", absent: null)
        .Field("status_completion_time", "status.completionTime", absent: null)
        .Add("status_failed", "The Job's status.failed, and why the Job has failed.", (text, row) => text.Series(row.Labels)
            .Label("reason", KindSeries.ConditionOf(row, "Failed").Below("reason").AsText())
            .Value(row.Shown.Below("status", "failed").AsInteger() ?? 0));

    static KindSeries CronJobs => new KindSeries(CronJobKind.Instance)
        .Info("info",
            ("schedule", "spec.schedule", ""), ("concurrency_policy", "spec.concurrencyPolicy", "Allow"), ("timezone", "spec.timeZone", ""))
        .Created().Labels()
        .Field("spec_suspend", "spec.suspend")
        .Field("status_active", "status.active")
        .Field("status_last_schedule_time", "status.lastScheduleTime", absent: null)
        .Field("status_last_successful_time", "status.lastSuccessfulTime", absent: null)
        .Add("next_schedule_time", "The first tick after its last Job. A time in the past means that a Job is late.", (text, row) =>
            text.Sample(row.Labels, NextTick(row.Stored!)?.ToUnixTimeSeconds()));

    static KindSeries[] Autoscalers =>
    [
        new KindSeries(HorizontalPodAutoscalerKind.Instance)
            .Info("info",
                ("scaletargetref_kind", "spec.scaleTargetRef.kind", ""), ("scaletargetref_name", "spec.scaleTargetRef.name", ""))
            .Labels().Conditions()
            .Field("spec_min_replicas", "spec.minReplicas", absent: 1)
            .Field("spec_max_replicas", "spec.maxReplicas")
            .Field("status_current_replicas", "status.currentReplicas")
            .Field("status_desired_replicas", "status.desiredReplicas")
            .Add("spec_target_metric", "The targets of its metrics.", (text, row) =>
                WriteTargets(text, row, row.Shown.Below("spec", "metrics"), "target"))
            .Add("status_target_metric", "The current values of its metrics.", (text, row) =>
                WriteTargets(text, row, row.Shown.Below("status", "currentMetrics"), "current")),
        // The name in kube-state-metrics 1, which widely used dashboards still count.
        new KindSeries(HorizontalPodAutoscalerKind.Instance, "hpa") { Prefix = "kube_hpa" }.Labels(),
    ];

    /// <summary>No metric reads these fields, and they are most of the object.</summary>
    static IEnumerable<Entry> DeploymentsWithoutTemplates(ClusterIndex cluster) =>
        cluster.ObjectsOf(DeploymentKind.Instance.Kind).Select(held => DeploymentKind.Instance.EntryOf(
            held with
            {
                Fields = held.Fields.RemoveAll(field =>
                    field.Path is Fields.Template or "spec.selector" or "metadata.annotations" or "metadata.managedFields"),
            },
            cluster));

    static DateTimeOffset? NextTick(ObjectView cron)
    {
        var created = DateTimeOffset.FromUnixTimeMilliseconds(cron.CreatedAt.UnixMilliseconds);
        return Core.Kinds.CronTerms.Read(path => cron[path] ?? default, out _) is { IsSuspended: false, FromEnd: null } terms
            ? (terms with { Created = created }).NextAfter(cron.LastTick?.ToDateTimeOffset() ?? created)
            : null;
    }

    static void WriteTargets(MetricsText text, ObjectRow row, JsonNode? metrics, string part)
    {
        static string NameOf(JsonNode source) => (source.Below("name") ?? source.Below("metric", "name")).AsText();
        var sources = (metrics as JsonArray ?? [])
            .Select(metric => metric.Below("resource") ?? metric.Below("pods") ?? metric.Below("object") ?? metric.Below("external"));
        foreach (var source in sources.OfType<JsonNode>().DistinctBy(NameOf))
            foreach (var (field, type) in TargetTypes)
                if (KindSeries.NumberOf(source.Below(part, field)) is { } value)
                    text.Series(row.Labels).Label("metric_name", NameOf(source)).Label("metric_target_type", type).Value(value);
    }
}
