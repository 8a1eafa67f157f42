using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Replication;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Dashboard.Rows;

/// <summary>A workload with its pods counted.</summary>
/// <param name="Ready">Of a Job: its completions so far.</param>
sealed record WorkloadRow(ObjectView Workload, int Desired, int Ready, int Updated, string State)
{
    /// <summary>Why its rollout or its Job has failed; else null.</summary>
    public string? Failure { get; private init; }

    /// <summary>Its replicas run inside host apps.</summary>
    bool IsHosted { get; init; }

    public static WorkloadRow Of(ObjectView workload, ClusterIndex cluster)
    {
        var row = workload.Name.Kind == CronJobKind.Kind ? new(workload, 0, 0, 0, IsSuspended(workload) ? "suspended" : "scheduled")
            : workload.Job is { } job ? OfJob(workload, job)
            : OfReplicas(workload, cluster);
        var runtime = cluster.PodsOf(workload.Uid).FirstOrDefault()?.Template.RuntimeClass
            ?? Json.Field(workload, Fields.Template).Below("spec", "runtimeClassName").AsText();
        return row with { State = workload.Deleting ? "deleting" : row.State, IsHosted = runtime == RuntimeNames.InProcess };
    }

    public JsonObject ToJson() => new JsonObject
    {
        ["key"] = Workload.Name.ToString(),
        ["desired"] = Desired,
        ["ready"] = Ready,
        ["updated"] = Updated,
        ["state"] = State,
    }.With("host", IsHosted ? true : null);

    static bool IsSuspended(ObjectView workload) => workload[JobTerms.SuspendField]?.Span.SequenceEqual("true"u8) == true;

    static WorkloadRow OfJob(ObjectView workload, JobView job)
    {
        var terms = JobTerms.Read(path => workload[path] ?? default);
        var state = job switch
        {
            { EndedAt: null } => terms.IsSuspended ? "suspended" : "progressing",
            { Failure: "" } => "complete",
            _ => "failed",
        };
        return new(workload, terms.Completions, JobStatus.CompletedOf(job, terms).Count, terms.Completions, state)
        {
            Failure = state == "failed" ? $"the Job failed: {job.Message}" : null,
        };
    }

    static WorkloadRow OfReplicas(ObjectView workload, ClusterIndex cluster)
    {
        var (template, pods) = (cluster.TemplateHash(workload.Uid), cluster.PodsOf(workload.Uid).Where(pod => !pod.Deleting));
        var (all, ready, updated) = (0, 0, 0);
        foreach (var pod in pods)
        {
            all++;
            if (PodRow.IsReady(pod, cluster)) ready++;
            if (pod.Id.Template == template && !pod.IsForbidden) updated++;
        }
        var desired = workload.Name.Kind == DaemonSetKind.Kind
            ? pods.DistinctBy(pod => pod.Id.Key).Count()
            : WorkloadSpec.ReadReplicas(workload[Fields.Replicas] ?? default);
        if (workload.IsAsleep) return new(workload, desired, Ready: 0, Updated: desired, "asleep");
        var isPaused = DashboardAction.IsPaused(workload);
        var isDone = ready >= desired && (updated == all || !Formats.Applying.Readiness.RollsOutFully(workload));
        if (!isDone && workload.Rollout is { Failed: not 0 } rollout && rollout.Failed == template)
            return new(workload, desired, ready, updated, "failed") { Failure = $"the rollout failed: {rollout.Failure}" };
        return new(workload, desired, ready, updated, isPaused ? "paused" : isDone ? "ready" : "progressing");
    }
}
