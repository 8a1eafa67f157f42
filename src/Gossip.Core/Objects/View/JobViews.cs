using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Jobs;

namespace Gossip.Core.View;

/// <summary>A Job's counts come from the facts of its completions, which outlast their pods.</summary>
static class JobViews
{
    public static JobView Of(CatalogObject job, SlotTable? slots)
    {
        var pods = slots is null ? [] : JobPods.FactsOf(job, slots).ToArray();
        var lost = pods.Where(pod => pod.Facts is { HasSucceeded: false, Loss: not null }).Select(pod => pod.Index).ToArray();
        return new JobView(pods.Sum(pod => pod.Facts.Failures), job.End?.At, job.End?.Failure ?? "", job.End?.Message ?? "")
        {
            FailedIndexes = JobTerms.Read(job.Json).BackoffLimitPerIndex is null ? "" : OrdinalRanges.Of(lost).ToString(),
            CompletedIndexes = OrdinalRanges.Of(pods.Where(pod => pod.Facts.HasSucceeded).Select(pod => pod.Index)).ToString(),
            FinalFailures = lost.Length + job.Slots.Count(HasFailedAndStays),
            StartedAt = JobPods.StartOf(job) is { } start ? new WallTime(start.UnixMilliseconds) : null,
            SuspendChangedAt = JobPods.ResumptionOf(job) is { } change ? new WallTime(change.UnixMilliseconds) : null,
        };
    }

    static bool HasFailedAndStays(Slot slot) => slot is { IsLost: false, Succeeded: false }
        && slot.Admissions.Any(run => slot.Counts(run) && run.Phase == PodPhase.Failed);
}
