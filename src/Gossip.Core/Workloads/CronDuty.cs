using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Workloads;

/// <summary>
/// Makes the Jobs of a CronJob. A Job is named by the minute that it is for, and a fact says which minute was the last that is dealt
/// with: so no later keeper makes one again, whatever its clock says (W3). Of ticks that were missed the last is made up for.
/// </summary>
sealed class CronDuty(SlotTable slots, IRowWriter writer, WorkloadFacts facts) : IDuty
{
    /// <summary>The wall clock may be set meanwhile.</summary>
    static readonly TimeSpan LookAgain = TimeSpan.FromMinutes(1);

    readonly HashSet<Uid> writing = []; // looked up only

    public bool IsFor(ObjectKind kind) => kind is CronJobKind;

    public void Forget(Uid uid) => writing.Remove(uid);

    public Instant? Look(CatalogObject cron, Turn turn)
    {
        if (writing.Contains(cron.Uid) || CronTerms.Read(cron.Json, out _) is not { } terms) return null;
        terms = terms with { Created = DateTimeOffset.FromUnixTimeSeconds(cron.CreatedAt.UnixMilliseconds / 1000) };
        var now = turn.Wall.ToDateTimeOffset();
        var jobs = slots.Objects.Between(JobName(cron, "0"), JobName(cron, ":")) // ':' comes after the digits
            .Where(job => job is { IsDeleting: false, NameConflict: false } && CronOwner.Of(job) == cron.Uid).ToArray();
        Tidy(jobs, terms, turn);
        if (terms.IsSuspended) return null;
        var last = facts.NumberOf(cron.Uid, Fields.Ticked) is > 0 and var minute
            ? DateTimeOffset.FromUnixTimeSeconds(60L * minute)
            : DateTimeOffset.FromUnixTimeMilliseconds(cron.CreatedAt.UnixMilliseconds);
        // The fact holds only the minute. Within it, the Jobs' names say which seconds are dealt with.
        if (terms.LastWithin(last, now) is { } tick && !jobs.Any(job => terms.Timer is not null && IsLaterInMinute(job, cron, tick)))
            Tick(cron, terms, tick, now, jobs, turn);
        var next = terms.NextAfter(now) - now;
        return turn.Monotonic + (next < LookAgain ? next.Value : LookAgain);
    }

    void Tick(CatalogObject cron, CronTerms terms, DateTimeOffset tick, DateTimeOffset now, CatalogObject[] jobs, Turn turn)
    {
        var active = jobs.Where(job => job.End is null).ToArray();
        var isLate = now - tick > terms.StartWithin;
        if (!isLate && terms.Concurrency == CronConcurrency.Forbid && active.Length > 0) return; // made up for when that one is over
        var minute = (uint)(tick.ToUnixTimeSeconds() / 60);
        var name = JobName(cron, tick);
        if (!isLate && !slots.Objects.Every(name).Any())
        {
            if (terms.Concurrency == CronConcurrency.Replace) Delete(active, turn);
            Create(cron, terms, name, turn);
        }
        else if (minute == facts.NumberOf(cron.Uid, Fields.Ticked)) return;
        writing.Add(cron.Uid);
        facts.Raise(cron.Uid, Fields.Ticked, minute, default, turn, (_, _) => writing.Remove(cron.Uid));
    }

    static ObjectName JobName(CatalogObject cron, string minute) => new(JobKind.Kind, cron.Name.Namespace, $"{cron.Name.Name}-{minute}");

    static ObjectName JobName(CatalogObject cron, DateTimeOffset tick) => JobName(cron, tick.Second == 0
        ? string.Create(CultureInfo.InvariantCulture, $"{tick.ToUnixTimeSeconds() / 60}")
        : string.Create(CultureInfo.InvariantCulture, $"{tick.ToUnixTimeSeconds() / 60}-{tick.Second:00}"));

    /// <summary>A node whose clock is ahead may have started a later tick already.</summary>
    static bool IsLaterInMinute(CatalogObject job, CatalogObject cron, DateTimeOffset tick) =>
        job.Name.Name.StartsWith(JobName(cron, tick.AddSeconds(-tick.Second)).Name, StringComparison.Ordinal)
        && string.CompareOrdinal(job.Name.Name, JobName(cron, tick).Name) > 0;

    void Create(CatalogObject cron, CronTerms terms, ObjectName name, Turn turn)
    {
        if (terms.JobFields() is not { } fields) return;
        var owner = new JsonArray(new JsonObject
        {
            ["apiVersion"] = cron.Birth.ApiVersion,
            ["kind"] = cron.Name.Kind,
            ["name"] = cron.Name.Name,
            ["uid"] = cron.Uid.ToString(),
            ["controller"] = true,
            ["blockOwnerDeletion"] = true,
        });
        writer.Create(
            RowKind.Object,
            [
                (Fields.Birth, new ObjectBirth(name, cron.Birth.ApiVersion).ToBytes()), (Fields.Cron, CronOwner.Write(cron.Uid)),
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
                    .OrderByDescending(job => job.CreatedAt).Skip(Math.Max(0, kept)), turn);
    }

    void Delete(IEnumerable<CatalogObject> jobs, Turn turn)
    {
        foreach (var job in jobs) writer.Edit(job.Uid, [(Fields.Deleting, Deletion.WriteGrace(TimeSpan.Zero))], turn);
    }
}
