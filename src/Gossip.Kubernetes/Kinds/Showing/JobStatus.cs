using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>The status of a Job, with Kubernetes' conditions.</summary>
static class JobStatus
{
    /// <param name="pods">The terminating ones too.</param>
    public static void Fill(JsonObject status, ObjectView held, JobView job, PodView[] pods)
    {
        var terms = JobTerms.Read(path => held[path] ?? default);
        var completed = CompletedOf(job, terms);
        var active = job.EndedAt is null ? pods.Count(pod => pod is { HasEnded: false, Deleting: false }) : 0;
        // Rows arrive in any order, so the end may be here before the failure that caused it.
        var failed = Math.Max(job.Failures + job.FinalFailures, job.Failure is "BackoffLimitExceeded" ? 1 : 0);
        if (StartOf(held, job) is { } start) status["startTime"] = ShownTime.Of(start.UnixMilliseconds);
        if (active > 0) status["active"] = active;
        status["ready"] = pods.Count(pod => pod is { Ready: true, Deleting: false });
        status["terminating"] =
            pods.Concat(pods.SelectMany(pod => pod.OtherPods)).Count(pod => pod is { Deleting: true, HasEnded: false });
        status["uncountedTerminatedPods"] = new JsonObject();
        if (!completed.IsEmpty) status["succeeded"] = completed.Count;
        if (failed > 0) status["failed"] = failed;
        if (job.FailedIndexes.Length > 0) status["failedIndexes"] = job.FailedIndexes;
        if (!completed.IsEmpty && terms.IsIndexed) status["completedIndexes"] = completed.ToString();
        if (job is { EndedAt: { } end, Failure: "" }) status["completionTime"] = ShownTime.Of(end.UnixMilliseconds);
        if (ConditionsOf(held, job, terms).ToArray() is { Length: > 0 } conditions) status["conditions"] = new JsonArray(conditions);
    }

    /// <summary>A Job that was created suspended has not started.</summary>
    static WallTime? StartOf(ObjectView held, JobView job) =>
        job.StartedAt ?? (job.SuspendChangedAt is null ? null : new WallTime(held.CreatedAt.UnixMilliseconds));

    /// <summary>A success without a policy means all completions, though some of their rows may not be here yet.</summary>
    public static OrdinalRanges CompletedOf(JobView job, in JobTerms terms) =>
        job is { EndedAt: not null, Failure: "", Message: "" } && (!terms.IsWorkQueue || terms.Completions == 1)
            ? OrdinalRanges.Of(Enumerable.Range(0, terms.Completions))
            : OrdinalRanges.TryParse(job.CompletedIndexes) ?? OrdinalRanges.None;

    static IEnumerable<JsonNode> ConditionsOf(ObjectView held, JobView job, JobTerms terms)
    {
        var changedAt = job.SuspendChangedAt ?? new WallTime(held.CreatedAt.UnixMilliseconds);
        if (terms.IsSuspended && job.EndedAt is null) yield return Condition("Suspended", true, "JobSuspended", "Job suspended", changedAt);
        else if (!terms.IsSuspended && job.SuspendChangedAt is not null)
            yield return Condition("Suspended", false, "JobResumed", "Job resumed", changedAt);
        if (job.EndedAt is not { } end) yield break;
        var reason = job.Failure.Length > 0 ? job.Failure : job.Message.Length > 0 ? "SuccessPolicy" : "CompletionsReached";
        var message = job.Message.Length > 0 ? job.Message : "Reached expected number of succeeded pods";
        yield return Condition(job.Failure.Length > 0 ? "FailureTarget" : "SuccessCriteriaMet", true, reason, message, end);
        yield return Condition(job.Failure.Length > 0 ? "Failed" : "Complete", true, reason, message, end);
    }

    static JsonObject Condition(string type, bool holds, string reason, string message, WallTime at) => new()
    {
        ["type"] = type,
        ["status"] = holds ? "True" : "False",
        ["reason"] = reason,
        ["message"] = message,
        ["lastProbeTime"] = ShownTime.Of(at.UnixMilliseconds),
        ["lastTransitionTime"] = ShownTime.Of(at.UnixMilliseconds),
    };
}
