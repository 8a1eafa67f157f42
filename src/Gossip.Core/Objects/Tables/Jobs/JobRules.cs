using System.Globalization;
using Gossip.Core.Kinds;

namespace Gossip.Core.Tables.Jobs;

/// <summary>What follows from a run of a Job's pod that failed.</summary>
enum AfterFailure : byte
{
    /// <summary>It stays as it ended, and the Job has failed with it.</summary>
    Stays,

    /// <summary>Another run makes up for it.</summary>
    Again,

    /// <summary>So it does, and this one does not count.</summary>
    AgainUncounted,

    /// <summary>Its completion has failed for good, and stays so.</summary>
    FailsIndex,

    /// <summary>The whole Job has failed, by the user's rule.</summary>
    FailsJob,
}

/// <summary>How far a Job is.</summary>
/// <param name="Succeeded">Its completions that did well.</param>
/// <param name="Lost">How many failed for good.</param>
/// <param name="Failures">Runs that failed and count, those of lost completions too.</param>
/// <param name="Failed">The pod that stands failed, and nothing may make up for it; empty while there is none.</param>
/// <param name="Broken">Why the whole Job has failed by the user's rule; empty while it has not.</param>
readonly record struct JobProgress(IReadOnlySet<int> Succeeded, int Lost, int Failures, string Failed, string Broken)
{
    /// <summary>Why a pod that must not repeat did not run to its end; empty if all did.</summary>
    public string Interruption { get; init; } = "";
}

/// <summary>
/// What failures mean for a Job, and when it is over: what Kubernetes documents, as functions of its terms and of what is counted.
/// (Source: https://kubernetes.io/docs/concepts/workloads/controllers/job/)
/// </summary>
static class JobRules
{
    /// <param name="ofJob">Runs of the whole Job that failed before and count; container restarts too.</param>
    /// <param name="ofIndex">Those of the same completion.</param>
    /// <param name="hasSuccess">A pod of the Job has succeeded.</param>
    public static (AfterFailure What, string Why) Judge(
        in JobTerms terms, PodFailure failure, int ofJob, int ofIndex, bool hasSuccess = false)
    {
        var (action, why) = terms.Failure.Judge(failure) ?? (FailureAction.Count, "");
        if (action == FailureAction.FailJob) return (AfterFailure.FailsJob, why);
        if (terms.IsWorkQueue && hasSuccess) return (AfterFailure.FailsIndex, why);
        if (action == FailureAction.Ignore) return (AfterFailure.AgainUncounted, why);
        if (terms.BackoffLimitPerIndex is { } most)
            return (action == FailureAction.FailIndex || ofIndex >= most ? AfterFailure.FailsIndex : AfterFailure.Again, why);
        return (ofJob >= terms.BackoffLimit ? AfterFailure.Stays : AfterFailure.Again, why);
    }

    /// <summary>Whether a Job is over, and why: a failure is empty where it did well. Null while it goes on.</summary>
    /// <param name="isLate">Its deadline has passed.</param>
    public static (string Failure, string Message)? EndOf(in JobTerms terms, in JobProgress now, bool isLate)
    {
        if (terms.Finished is { } mark)
            return (mark == FinishedMark.Failed ? "FailedBeforeBackup" : "", "The Job had finished when its backup was made");
        if (now.Broken.Length > 0) return ("PodFailurePolicy", now.Broken);
        if (terms.Success.Fulfilled(now.Succeeded) is { } rule)
            return ("", string.Create(CultureInfo.InvariantCulture, $"Matched rules at index {rule}"));
        if (now.Succeeded.Count >= terms.Completions) return ("", "");
        if (now.Lost > terms.FailedIndexesMost)
            return ("MaxFailedIndexesExceeded", "Job has exceeded the specified maximal number of failed indexes");
        if (now.Failed.Length > 0 || now.Failures > terms.BackoffLimit)
            return ("BackoffLimitExceeded", string.Create(
                CultureInfo.InvariantCulture, $"Job has reached the specified backoff limit ({terms.BackoffLimit})")
                + (now.Failed.Length > 0 ? $"; last failed {now.Failed}" : "")
                + (now.Interruption.Length > 0 ? $"; {now.Interruption}" : ""));
        if (now.Succeeded.Count + now.Lost >= terms.Completions)
            return terms.IsWorkQueue && now.Succeeded.Count > 0 ? ("", "") : ("FailedIndexes", "Job has failed indexes");
        return isLate ? ("DeadlineExceeded", "Job was active longer than specified deadline") : null;
    }
}
