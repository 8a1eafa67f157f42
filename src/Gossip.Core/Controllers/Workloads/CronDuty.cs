using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Quotas;
using Gossip.Core.Turns;

namespace Gossip.Core.Workloads;

/// <summary>
/// Makes the Jobs of a CronJob. A Job is named by the minute that it is for, and a fact says which tick was the last that is dealt
/// with: so no later keeper makes one again, whatever its clock says (W3). Of ticks that were missed the last is made up for.
/// </summary>
sealed class CronDuty(SlotTable slots, IMemberList members, IRowWriter writer, WorkloadFacts facts, StartQuorum quorum) : IDuty
{
    /// <summary>The wall clock may be set meanwhile.</summary>
    static readonly TimeSpan LookAgain = TimeSpan.FromMinutes(1);

    static readonly TimeSpan ConfirmationPoll = TimeSpan.FromMilliseconds(20);

    readonly HashSet<Uid> writing = []; // looked up only
    readonly Dictionary<Uid, StartQuorum.Round> confirming = []; // looked up only
    readonly FutureTimes future = new(), futureCreations = new();

    public bool IsFor(ObjectKind kind) => kind is CronJobKind;

    public void Forget(Uid uid)
    {
        writing.Remove(uid);
        EndConfirmation(uid);
        future.Forget(uid);
        futureCreations.Forget(uid);
    }

    public Instant? Look(CatalogObject cron, Turn turn)
    {
        if (writing.Contains(cron.Uid) || CronTerms.Read(cron.Json, out _) is not { } terms) return null;
        var created = futureCreations.Correct(cron.Uid, new WallTime(cron.CreatedAt.UnixMilliseconds), turn.Now);
        terms = terms with { Created = DateTimeOffset.FromUnixTimeSeconds(created.UnixMilliseconds / 1000) };
        var now = turn.Wall.ToDateTimeOffset();
        var jobs = slots.Objects.Between(JobName(cron, "0"), JobName(cron, ":")) // ':' comes after the digits
            .Where(job => job is { IsDeleting: false, NameConflict: false } && CronOwner.Of(job) == cron.Uid).ToArray();
        RecordSuccess(cron, jobs, turn);
        Tidy(jobs, terms, turn);
        if (terms.IsSuspended)
        {
            EndConfirmation(cron.Uid);
            return null;
        }
        var stored = cron.LastTick ?? new WallTime(cron.CreatedAt.UnixMilliseconds);
        var last = future.Correct(cron.Uid, stored, turn.Now).ToDateTimeOffset();
        if (last != stored.ToDateTimeOffset() && now - last < FutureTimes.ConfirmAfter) return turn.Monotonic + FutureTimes.ConfirmAfter;
        if (terms.FromEnd is { } timer && cron.LastTick is not null)
            terms = terms with { Next = (timer with { IdleSince = IdleSince(jobs, last, turn.Wall) }).NextAfter };
        if (terms.LastWithin(last, now) is { } tick)
        {
            var work = terms.MayOverlap ? WorkClass.AtLeastOnce : WorkClass.NeverTwice;
            var isUnshared = PodWork.IsUnshared(cron, work, members);
            var lacksQuorum = work == WorkClass.NeverTwice && !isUnshared && !quorum.CanConfirm;
            if (lacksQuorum || !members.MayStart(work, isUnshared)) return HoldBack(cron.Uid, turn);
            if (!isUnshared && quorum.CanConfirm && !IsConfirmed(cron.Uid, turn)) return turn.Monotonic + ConfirmationPoll;
            Tick(cron, terms, tick, now, jobs, turn);
        }
        EndConfirmation(cron.Uid);
        var next = terms.NextAfter(now) - now;
        return turn.Monotonic + (next < LookAgain ? next.Value : LookAgain);
    }

    /// <summary>
    /// When the last run ended, rounded up to a second. A Job that still runs ends now at the earliest. The last tick stands in for one
    /// that was deleted, or whose end a wrong clock wrote.
    /// </summary>
    static DateTimeOffset IdleSince(CatalogObject[] jobs, DateTimeOffset lastTick, WallTime now)
    {
        var end = jobs.Select(job => (job.End?.At ?? now).UnixMilliseconds).Where(at => !FutureTimes.IsFuture(at, now.UnixMilliseconds))
            .Append(lastTick.ToUnixTimeMilliseconds()).Max();
        return DateTimeOffset.FromUnixTimeSeconds((end + 999) / 1000);
    }

    /// <summary>The tick is left to the other side, or made up for later.</summary>
    Instant HoldBack(Uid cron, Turn turn)
    {
        EndConfirmation(cron);
        if (!members.IsGuestApart())
            facts.Report(cron, new ControllerEvent(true, PodReasons.WaitingForMajority, $"No job starts: {members.WhyWaiting()}"), turn);
        return turn.Monotonic + LookAgain;
    }

    /// <summary>A node that takes its side for the leading one checks that first. The responses also bring the last tick.</summary>
    bool IsConfirmed(Uid cron, Turn turn)
    {
        if (!confirming.TryGetValue(cron, out var round)) confirming[cron] = round = quorum.Begin(PodId.WholeOf(cron), key: 0, [], turn);
        return round.IsConfirmed;
    }

    void EndConfirmation(Uid cron)
    {
        if (confirming.Remove(cron, out var round)) quorum.Cancel(round);
    }

    void Tick(CatalogObject cron, CronTerms terms, DateTimeOffset tick, DateTimeOffset now, CatalogObject[] jobs, Turn turn)
    {
        var active = jobs.Where(job => job.End is null).ToArray();
        var name = JobName(cron, tick);
        if (!slots.Objects.Every(name).Any())
        {
            if (Obstacle(terms, tick, now, name, active.Length) is { } obstacle)
            {
                facts.Report(cron.Uid, obstacle, turn);
                return; // the tick is made up for once that is gone
            }
            // The tick waits while a Job that it would replace may be running behind a partition.
            if (terms.Concurrency == CronConcurrency.Replace && !active.All(MayReplace)) return;
            if (terms.Concurrency == CronConcurrency.Replace) Delete(active, turn);
            Create(cron, terms, name, tick, turn);
            facts.Report(cron.Uid, new ControllerEvent(false, "SuccessfulCreate", $"Created job {name.Name}"), turn);
        }
        writing.Add(cron.Uid);
        var (field, generation, value) =
            CronTicks.Write(tick, facts.NumberOf(cron.Uid, Fields.Ticked), facts.NumberOf(cron.Uid, Fields.Rewound));
        facts.Raise(cron.Uid, field, generation, value, turn, (_, _) => writing.Remove(cron.Uid));
    }

    /// <summary>Why a tick gets no Job now; null if it does.</summary>
    ControllerEvent? Obstacle(CronTerms terms, DateTimeOffset tick, DateTimeOffset now, ObjectName job, int active)
    {
        if (now - tick > terms.StartWithin)
            return new(true, "MissSchedule", string.Create(
                CultureInfo.InvariantCulture, $"Missed scheduled time to start a job: {tick:R}"));
        if (terms.Concurrency == CronConcurrency.Forbid && active > 0)
            return new(true, "JobAlreadyActive", "Not starting job because prior execution is running and concurrency policy is Forbid");
        return NamespaceLimits.Of(slots.Objects, job.Namespace) is { Quotas.IsEmpty: false } limits
            && limits.Take(limits.UsedBy(slots.Objects, job.Kind, job.Namespace), job.Kind, _ => default) is { } why
            ? new(true, "FailedCreate", $"Error creating job: jobs.batch \"{job.Name}\" is forbidden: {why}")
            : null;
    }

    /// <summary>The time outlasts the Job, which the history limit may delete at once.</summary>
    void RecordSuccess(CatalogObject cron, CatalogObject[] jobs, Turn turn)
    {
        var second = jobs.Max(job => job.End is { Failure: "" } end ? end.At.UnixMilliseconds / 1000 : (long?)null);
        if (second > facts.NumberOf(cron.Uid, Fields.LastSuccess)) facts.Raise(cron.Uid, Fields.LastSuccess, (uint)second, default, turn);
    }

    static ObjectName JobName(CatalogObject cron, string minute) => new(JobKind.Kind, cron.Name.Namespace, $"{cron.Name.Name}-{minute}");

    static ObjectName JobName(CatalogObject cron, DateTimeOffset tick) => JobName(cron, tick.Second == 0
        ? string.Create(CultureInfo.InvariantCulture, $"{tick.ToUnixTimeSeconds() / 60}")
        : string.Create(CultureInfo.InvariantCulture, $"{tick.ToUnixTimeSeconds() / 60}-{tick.Second:00}"));

    void Create(CatalogObject cron, CronTerms terms, ObjectName name, DateTimeOffset tick, Turn turn)
    {
        if (terms.JobFields(tick) is not { } fields) return;
        var owner = new JsonArray(new JsonObject
        {
            ["apiVersion"] = cron.Birth.ApiVersion,
            ["kind"] = cron.Name.Kind,
            ["name"] = cron.Name.Name,
            ["uid"] = cron.ShownUid,
            ["controller"] = true,
            ["blockOwnerDeletion"] = true,
        });

        // The other side of a partition may create a Job of this name too.
        var birth = new ObjectBirth(name, cron.Birth.ApiVersion)
        {
            IsProvisional = !members.Authority.Leads,
            IsSinceV3 = true,
        };
        birth = birth.WithInitialFields(fields.Select(field => field.Path));
        (string, ReadOnlyMemory<byte>)[] exclusive = terms.MayOverlap ? [] : [(Fields.Exclusive, Encoding.UTF8.GetBytes(cron.Name.Name))];
        writer.Create(
            RowKind.Object,
            [
                (Fields.Birth, birth.ToBytes()), (Fields.Cron, CronOwner.Write(cron.Uid)), .. exclusive,
                ("metadata.ownerReferences", Encoding.UTF8.GetBytes(owner.ToJsonString())),
                .. fields.Select(field => (field.Path, field.Json)),
            ], turn);
    }

    /// <summary>Takes away the oldest Jobs that are over, beyond what the limits keep.</summary>
    void Tidy(CatalogObject[] jobs, CronTerms terms, Turn turn)
    {
        foreach (var (failed, kept) in new[] { (false, terms.KeptSucceeded), (true, terms.KeptFailed) })
            Delete(
                jobs.Where(job => job.End is { } end && end.Failure.Length > 0 == failed)
                    .OrderBy(job => FutureTimes.IsFuture(job.CreatedAt.UnixMilliseconds, turn.Wall.UnixMilliseconds))
                    .ThenByDescending(job => job.CreatedAt).Skip(Math.Max(0, kept)).Where(MayDelete), turn);
    }

    bool MayReplace(CatalogObject job) => quorum.CanConfirm || members.Authority.MayProceedOn(job.CreatedAt);

    bool MayDelete(CatalogObject job) => members.Authority.MayDecideOn(job.CreatedAt);

    void Delete(IEnumerable<CatalogObject> jobs, Turn turn)
    {
        foreach (var job in jobs)
            ObjectEnd.Begin(job, grace: null, writer, turn, (_, _) => { }, staying: slots.Ownership.CellsAtDeletion(job));
    }
}
