using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.View;
using Gossip.Formats.Applying;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Dashboard.Rows;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Dashboard.Details;

/// <summary>A workload's page: its rollout and its revisions.</summary>
static class WorkloadDetails
{
    const int MaxRevisions = 50, MaxJobs = 50;

    public static JsonObject? Of(ObjectName name, ClusterIndex cluster, Visitor visitor)
    {
        if (cluster.Find(name) is not { } workload) return null;
        var (kind, ns, row) = (DashboardRoute.WorkloadKindOf(name.Kind)!, name.Namespace, WorkloadRow.Of(workload, cluster));
        var history = DashboardAction.HistoryKindOf(kind);
        var seesHistory = history is null || visitor.MayList(history, ns);
        var mayRollOut = history is not null && !DashboardAction.IsPaused(workload)
            && visitor.MayAct(Visitor.On("patch", kind, ns, name.Name));
        var template = Json.Field(workload, Fields.Template) ?? Json.Field(workload, "spec.jobTemplate").Below("spec", "template");
        var strategy = (Json.Field(workload, "spec.strategy") ?? Json.Field(workload, "spec.updateStrategy")).Below("type").AsText();

        var page = row.ToJson();
        (page["kind"], page["name"], page["namespace"]) = (name.Kind, name.Name, ns);
        page["message"] = MessageOf(row, cluster, visitor);
        if (SleepStatus.Of(row.Workload, cluster.View) is { } sleep) page["sleep"] = sleep.Message;
        page["createdAt"] = workload.CreatedAt.UnixMilliseconds;
        page["labels"] = Json.Field(workload, Fields.Labels) ?? new JsonObject();
        page["images"] = ImagesOf(template);
        page["strategy"] = strategy.Length == 0 && history is not null ? "RollingUpdate" : strategy;
        page["revisions"] = history is null ? [] : seesHistory ? RevisionsOf(workload, cluster) : null;
        page["events"] = EventList.Of(name, cluster, visitor, other => cluster.Pod(other)?.Owner == name);
        page["can"] = new JsonObject
        {
            ["scale"] = kind.Subresources.Contains(Scales.Subresource) && visitor.MayAct(Visitor.On("patch", kind, ns, name.Name, "scale")),
            ["restart"] = mayRollOut,
            ["undo"] = mayRollOut && seesHistory && workload.Revisions.Length > 1,
        };
        if (visitor.MayList(PodKind.Instance, ns)) page.WithRisks(cluster.Survival.OfWorkload(workload.Uid));
        if (visitor.MayList(PersistentVolumeClaimKind.Instance, ns)) page["volumes"] = SurvivalJson.VolumesOf(workload, cluster);
        if (kind is CronJobKind) AddSchedule(page, workload, cluster, visitor);
        return page.With("autoscaler", AutoscalerOf(name, cluster, visitor));
    }

    static string MessageOf(WorkloadRow row, ClusterIndex cluster, Visitor visitor)
    {
        var name = row.Workload.Name;
        if (row.Workload.Deleting) return "it is being deleted";
        // Readiness names a pod, and says what holds it up.
        var message = Readiness.AppliesTo(name.Kind) && visitor.MayList(PodKind.Instance, name.Namespace)
            ? Readiness.Of(name, cluster.View).Message
            : row.Failure ?? "";
        return row.Workload.Rollout is { Failed: not 0 } rollout && rollout.Failed != cluster.TemplateHash(row.Workload.Uid)
            ? $"{message}; template {Revisions.HashOf(rollout.Failed)} failed and was rolled back: {rollout.Failure}".TrimStart(';', ' ')
            : message;
    }

    static JsonArray ImagesOf(JsonNode? template) =>
        Json.Texts(Cells.Texts(template.Below("spec", "containers"), "image").Where(image => image.Length > 0).Distinct());

    static JsonArray RevisionsOf(ObjectView workload, ClusterIndex cluster)
    {
        var pods = cluster.PodsOf(workload.Uid).Where(pod => !pod.Deleting && !pod.IsForbidden).ToLookup(pod => pod.Id.Template);
        RevisionView[] newestFirst = [.. Revisions.Of(workload, cluster).Reverse()];
        var templates = Array.ConvertAll(newestFirst, revision => JsonNode.Parse(revision.Json.Span));
        return Json.Array(newestFirst.Take(MaxRevisions).Select((revision, at) => new JsonObject
        {
            ["number"] = revision.Number,
            ["current"] = revision.Number == Revisions.NumberOf(workload),
            ["cause"] = Revisions.CauseOf(workload, revision),
            ["images"] = ImagesOf(templates[at]),
            ["createdAt"] = Math.Max(workload.CreatedAt.UnixMilliseconds, revision.CreatedAt.UnixMilliseconds),
            ["changes"] = Json.Texts(at + 1 < templates.Length ? TemplateChanges.Between(templates[at + 1], templates[at]) : []),
            ["rollback"] = Json.Texts(TemplateChanges.Between(templates[0], templates[at])),
            ["pods"] = pods[revision.Template].Count(),
            ["ready"] = pods[revision.Template].Count(pod => PodRow.IsReady(pod, cluster)),
        }));
    }

    static void AddSchedule(JsonObject page, ObjectView cronJob, ClusterIndex cluster, Visitor visitor)
    {
        page.With("schedule", Json.Field(cronJob, "spec.schedule")).With("lastRun", cronJob.LastTick?.UnixMilliseconds);
        if (!visitor.MayList(JobKind.Instance, cronJob.Name.Namespace)) return;
        page["jobs"] = Json.Texts(cluster.View.ObjectIndex.OfKind(JobKind.Instance.Kind, cronJob.Name.Namespace)
            .Where(job => ClusterIndex.OwnersOf(job).Contains(cronJob.Uid.ToString()))
            .OrderByDescending(job => job.CreatedAt).Take(MaxJobs).Select(job => job.Name.ToString()));
    }

    static string? AutoscalerOf(ObjectName name, ClusterIndex cluster, Visitor visitor) =>
        (from autoscaler in cluster.View.ObjectIndex.OfKind(HorizontalPodAutoscalerKind.Instance.Kind, name.Namespace)
         where visitor.MayList(HorizontalPodAutoscalerKind.Instance, name.Namespace)
         let target = Json.Field(autoscaler, "spec.scaleTargetRef")
         where target.Below("kind").AsText() == name.Kind && target.Below("name").AsText() == name.Name
         select autoscaler.Name.Name).FirstOrDefault();
}
