using System.Text;
using System.Text.Json.Serialization;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Schedules;
using Gossip.Core.Templates;

namespace Gossip.Node.Backup;

/// <summary>A line that one call on a queue restores.</summary>
abstract record QueueLine : BackupLine
{
    /// <summary>Whether a node would accept it.</summary>
    public abstract bool IsValid();

    /// <param name="now">In Unix milliseconds.</param>
    public abstract CallQueue ToCall(long now);

    protected static bool Fits(string? text, int bytes) => Encoding.UTF8.GetByteCount(text ?? "") <= bytes;

    protected static bool IsJob(string queue, string id) => NameGrammar.IsDnsLabel(queue) && id.Length > 0 && Fits(id, QueueLimits.IdBytes);
}

sealed record ParentJob(
    string Queue, string Id, int Slot, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool AnyEnd = false)
{
    public static ParentJob Of(JobRef job) => new(job.Queue, job.Id, job.Slot, job.AcceptsAnyEnd);
}

/// <param name="DueAt">In Unix milliseconds; 0 for an item without a delay.</param>
/// <param name="UniqueJob">Tells apart the jobs that have reused an id; 0 without <c>UniqueWhileActive</c>.</param>
sealed record ItemLine(
    string Queue, string Id, byte[] Payload, long DueAt, bool IsDead, int Failures, string Error, string Trace,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] string? Key = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] long Sequence = 0,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Priority = 0,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] ParentJob[]? After = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] ulong UniqueJob = 0,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] string? Name = null) : QueueLine
{
    public static ItemLine Of(string queue, QueueItem item)
    {
        var details = item.Details;
        return new ItemLine(
            queue, item.Id, item.Body.ToArray(), item.Wait == 0 ? 0 : item.Since.UnixMilliseconds + item.Wait, item.State == ItemState.Dead,
            item.Failures, item.Error, item.Trace, details.KeyHash == 0 ? null : details.OrderKey, details.Sequence, details.Priority,
            details.After.Length == 0 ? null : Array.ConvertAll(details.After, ParentJob.Of),
            details.IsUniqueWhileActive ? item.EnqueuedBy : 0, details.Name.Length == 0 ? null : details.Name);
    }

    public override bool IsValid() => IsJob(Queue, Id)
        && this is { Payload.Length: <= QueueLimits.BodyBytes, Failures: >= 0, DueAt: >= 0 }
        && After is null or { Length: <= QueueLimits.MaxParents }
        && Fits(Error, QueueLimits.ErrorBytes) && Fits(Trace, QueueLimits.TraceBytes) && Fits(Key, QueueLimits.IdBytes)
        && Fits(Name, QueueLimits.NameBytes)
        && Array.TrueForAll(After ?? [], job => job is { Slot: >= 0 and < QueueSlots.Total } && IsJob(job.Queue, job.Id));

    public override CallQueue ToCall(long now) => new(Queue, QueueCall.Of(QueueOperation.Restore, Id) with
    {
        Delay = IsDead ? 0 : Math.Clamp(DueAt - now, 0, QueueCodec.MaxDuration),
        Trace = Trace,
        Body = Payload,
        Failures = Failures,
        Error = Error,
        IsDead = IsDead,
        IdempotencyKey = UniqueJob,
        Details = new JobDetails
        {
            OrderKey = Key ?? "",
            Name = Name ?? "",
            Sequence = Sequence,
            Priority = Priority,
            IsUniqueWhileActive = UniqueJob != 0,
            After = Array.ConvertAll(After ?? [], job => new JobRef(job.Queue, job.Id, Dot.None, job.Slot) { AcceptsAnyEnd = job.AnyEnd }),
        },
    });
}

/// <summary>A schedule that was added at run time.</summary>
sealed record JobScheduleLine(
    string Name, string Cron, CronSyntax Dialect, string Zone, MissedTickRule Missed, string Queue, string Key, int Priority, bool IsPaused,
    long Next, byte[] Payload) : QueueLine
{
    public static JobScheduleLine Of(QueueItem item, Recurrence schedule) => new(
        item.Id, schedule.Timing.Cron, schedule.Timing.Syntax, schedule.Timing.Zone, schedule.Missed, schedule.Queue, schedule.OrderKey,
        schedule.Priority, schedule.IsPaused, schedule.Next, item.Body.ToArray());

    public override bool IsValid() => IsJob(Queue, Name) && Fits(Name, ScheduleQueue.MaxNameBytes) && Fits(Key, QueueLimits.IdBytes)
        && Fits(Cron, CronTiming.MaxCronBytes) && Fits(Zone, CronTiming.MaxZoneBytes) && Enum.IsDefined(Dialect) && Enum.IsDefined(Missed)
        && Payload.Length <= QueueLimits.BodyBytes;

    public override CallQueue ToCall(long now)
    {
        var timing = new CronTiming(Cron, Dialect, Zone);
        var recurrence = new Recurrence(timing, Missed, Queue, Key, Priority) { IsPaused = IsPaused, Next = Next };
        var call = QueueCall.Of(QueueOperation.Restore, Name) with { Body = Payload, Details = new JobDetails { Recurrence = recurrence } };
        return new CallQueue(ScheduleQueue.Name, call);
    }
}

/// <summary>Comes before the queue's items, so that none starts.</summary>
sealed record PausedQueueLine(string Queue) : BackupLine;
