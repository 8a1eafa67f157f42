using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables.Jobs;

/// <summary>Which pods a Job has now: those that did well, for people to see, and as many others as may run at a time.</summary>
static class JobPods
{
    public static List<SlotKey> Of(CatalogObject job, FactsBook facts)
    {
        var terms = JobTerms.Read(job.Json);
        var free = job.End is null && terms is { IsSuspended: false, Finished: null } ? terms.Parallelism : 0;
        var keys = new List<SlotKey>();
        var begun = facts.CountBegun(job);
        foreach (var key in job.Spec!.Keys.Take(begun))
        {
            var known = facts.Find(new PodId(job.Uid, key, job.Spec.Template!.Hash));
            if (known is { HasSucceeded: true } or { Loss: not null } || known is { HasEnded: true } && job.End is not null)
            {
                if (IsStillShown(known)) keys.Add(key);
                // This failure ends the Job, so no other pod starts in its place.
                if (known.Loss is not null && terms.BackoffLimitPerIndex is null && !terms.IsWorkQueue) free--;
            }
            else if (free > 0)
            {
                keys.Add(key);
                free--;
            }
        }
        keys.AddRange(job.Spec.Keys.Skip(begun).Take(free));
        return keys;
    }

    /// <summary>A pod that has ended stays until somebody deletes it. A failed one also needs a record of how it ended.</summary>
    static bool IsStillShown(PodFacts pod) => pod.Greatest(Fields.Succeeded) is { IsNull: false } success
        ? !(pod.Greatest(Fields.LeastEpoch)?.Stamp.CompareTo(success.Stamp) > 0)
        : pod.HasCurrentRun || pod.HasBegunRun;

    /// <summary>When its deadline began to count: at its creation, or when it was last resumed. Null while it is suspended.</summary>
    public static Stamp? StartOf(CatalogObject job) => job.Json(JobTerms.SuspendField).Span.SequenceEqual("true"u8)
        ? null
        : ResumptionOf(job) ?? job.CreatedAt;

    /// <summary>When <c>spec.suspend</c> was last changed; null if it is as it was created.</summary>
    public static Stamp? ResumptionOf(CatalogObject job) =>
        job.Row[JobTerms.SuspendField] is { } cell && cell.Stamp != job.CreatedAt ? cell.Stamp : null;

    /// <summary>What follows from a run that failed, or was disrupted; null where no Job waits for it (any more).</summary>
    /// <param name="restarts">Of its containers: each was a failure too.</param>
    public static (AfterFailure What, string Why)? Judge(SlotTable slots, PodRun run, PodFailure failure, int restarts) =>
        Find(slots, run) is { } job && slots.Find(run.Pod) is { } slot
            ? JobRules.Judge(
                JobTerms.Read(job.Json), failure, FailuresOf(job, slots) + restarts, slot.Facts?.Failures ?? 0,
                job.Slots.Any(other => other.Succeeded))
            : null;

    /// <summary>What runs in place of what failed has failed more often than its Job allows.</summary>
    public static bool IsSpent(SlotTable slots, PodRun run, int restarts) =>
        Find(slots, run) is { } job && FailuresOf(job, slots) + restarts > JobTerms.Read(job.Json).BackoffLimit;

    static CatalogObject? Find(SlotTable slots, PodRun run) =>
        slots.Objects.Find(run.Pod.Workload) is { End: null } job && ObjectKinds.WorkloadOf(job.Name) is { RunsToEnd: true }
        && !HasLeft(slots.Find(run.Pod), job) ? job : null;

    /// <summary>It was released, and no completion depends on it any more.</summary>
    static bool HasLeft(Slot? slot, CatalogObject job) =>
        slot is { Ownership.IsReleased: true } && (job.IsDeleting || job.Spec?.Keys.BinarySearch(slot.Id.Key) < 0);

    /// <summary>Runs that failed, were followed by others, and count. Also those of pods that are gone, as after a suspension.</summary>
    public static int FailuresOf(CatalogObject job, SlotTable slots) => FactsOf(job, slots).Sum(pod => pod.Facts.Failures);

    /// <summary>What is known of each completion that has begun.</summary>
    public static IEnumerable<(int Index, PodFacts Facts)> FactsOf(CatalogObject job, SlotTable slots)
    {
        if (job.Spec is not { Template: { } template } spec) yield break;
        foreach (var key in spec.Keys.Take(slots.CountBegun(job)))
            if (slots.FactsOf(new PodId(job.Uid, key, template.Hash)) is { } known) yield return (key.Ordinal, known);
    }

    /// <summary>Another live node has a run of the pod that has not ended, as after a partition.</summary>
    public static bool RunsElsewhere(Slot slot, NodeId node, IMemberList members) => slot.Admissions.Any(other =>
        other.Node != node && slot.Counts(other) && !other.HasEnded && members.Find(other.Node) is { IsLive: true });

    /// <summary>How far a Job is, by this node's tables and members.</summary>
    public static JobProgress ProgressOf(CatalogObject job, SlotTable slots, IMemberList members)
    {
        var succeeded = new HashSet<int>();
        var (lost, failed, broken) = (0, "", "");
        var interruption = "";
        foreach (var (index, known) in FactsOf(job, slots))
        {
            if (known.HasSucceeded) succeeded.Add(index);
            else if (known.Loss is { } loss)
            {
                lost++;
                if (loss.IsOfJob) broken = loss.Why;
                else if (known.HasBegunRun) interruption = loss.Why;
            }
            else if (slots.Find(new PodId(job.Uid, index, job.Spec!.Template!.Hash)) is { IsDesired: true } slot
                && PodJudge.First(slot, members) is { Phase: PodPhase.Failed } first
                && !RunsElsewhere(slot, first.Node, members)) failed = first.Identity.NameIn(slot.Name);
        }
        return new JobProgress(succeeded, lost, FailuresOf(job, slots) + lost, failed, broken) { Interruption = interruption };
    }
}
