using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Jobs;
using Gossip.Core.Turns;

namespace Gossip.Core.Workloads;

/// <summary>
/// Says when a Job is over, and takes it away when its time has come. Which of its pods did well is written by their own nodes, once for
/// each completion, so nothing is counted twice (W4).
/// </summary>
sealed class JobDuty(SlotTable slots, IMemberList members, ITables tables, IRowWriter writer, WorkloadFacts facts) : IDuty
{
    readonly HashSet<Uid> writing = []; // looked up only
    readonly FutureTimes future = new();

    public bool IsFor(ObjectKind kind) => kind is WorkloadKind { RunsToEnd: true };

    public void Forget(Uid uid)
    {
        writing.Remove(uid);
        future.Forget(uid);
    }

    public Instant? Look(CatalogObject job, Turn turn)
    {
        if (job.Spec?.Template is null || writing.Contains(job.Uid)) return null;
        if (CronOwner.Of(job) is { } owner && tables.Covers(owner) && tables.Find(owner) is null && IsOwnedBy(job, owner))
            return Delete(job, turn);
        var terms = JobTerms.Read(job.Json);
        if (job.End is { } end)
            return terms.KeptFor is not { } kept ? null : Wait(job, end.At.UnixMilliseconds, kept, turn) ?? Delete(job, turn);
        var start = JobPods.StartOf(job);
        var due = terms.Deadline is { } deadline && start is { } from ? Wait(job, from.UnixMilliseconds, deadline, turn) : null;
        var isLate = terms.Deadline is not null && start is not null && due is null;
        if (JobRules.EndOf(terms, JobPods.ProgressOf(job, slots, members), isLate) is not var (failure, message)) return due;
        if (failure.Length > 0 && !members.Authority.MayProceedOn(job.CreatedAt) && !HasLostRun(job)) return null;
        writing.Add(job.Uid);
        var ended = new JobEnd(turn.Wall, failure, message);
        facts.Raise(job.Uid, Fields.Ended, RankOf(ended), ended.ToBytes(), turn, (_, _) => writing.Remove(job.Uid));
        return null;
    }

    /// <summary>The leading side has failed a pod that must not repeat, and that is final.</summary>
    static bool HasLostRun(CatalogObject job) => job.Slots.Any(slot => slot is { IsLost: true, Begun.IsEmpty: false });

    /// <summary>A deletion with orphaning takes the CronJob out of the Job's owners.</summary>
    static bool IsOwnedBy(CatalogObject job, Uid cron) =>
        OwnerReference.Read(job.Json(Fields.OwnerReferences)).Any(owner => owner.Uid == cron);

    /// <summary>If both sides of a partition end a Job, the majority's verdict counts. Between two halves, a success does.</summary>
    uint RankOf(JobEnd end) => members.Authority.HasMajority ? 3u : end.Failure.Length == 0 ? 2u : 1u;

    /// <summary>When so much time has passed by the wall clock; null when it has.</summary>
    Instant? Wait(CatalogObject job, long stored, TimeSpan time, Turn turn)
    {
        var from = future.Correct(job.Uid, new WallTime(stored), turn.Now).UnixMilliseconds;
        var left = TimeSpan.FromMilliseconds(from - turn.Wall.UnixMilliseconds) + time;
        return left > TimeSpan.Zero ? turn.Monotonic + left : null;
    }

    Instant? Delete(CatalogObject job, Turn turn)
    {
        if (!members.Authority.MayProceedOn(job.CreatedAt)) return null;
        writing.Add(job.Uid);
        var staying = slots.Ownership.CellsAtDeletion(job);
        ObjectEnd.Begin(job, TimeSpan.Zero, writer, turn, (_, _) => writing.Remove(job.Uid), staying: staying);
        return null;
    }
}
