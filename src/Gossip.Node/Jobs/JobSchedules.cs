using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Schedules;
using Gossip.Node.Queues;
using Gossip.Node.Schedules;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Jobs;

/// <summary>The calls on schedules that are added at run time.</summary>
sealed class JobSchedules(QueueCaller caller, ILogger logger, TimeProvider time)
{
    public StartupSchedules? Startup { get; init; }

    public async Task<JobSchedule> SetAsync(
        string name, string cron, string queue, byte[] item, JobScheduleOptions options, CancellationToken cancel)
    {
        var recurrence = Check(cron, queue, options);
        var spec = Parse(recurrence.Timing) with { Name = name };
        QueueArguments.CheckSize(queue, item);
        var call = CallOf(QueueOperation.SetSchedule, name) with { Body = item, Details = new JobDetails { Recurrence = recurrence } };
        QueueItem? stored;
        if (Startup is { IsStarting: true })
            stored = await Startup.SetAsync(name, () => StoreAsync(call, CancellationToken.None), cancel).ConfigureAwait(false);
        else
        {
            if (Startup is not null) await Startup.WaitForAsync(name, cancel).ConfigureAwait(false);
            stored = await StoreAsync(call, cancel).ConfigureAwait(false);
        }
        var now = new WallTime(time.GetUtcNow().ToUnixTimeMilliseconds());
        stored ??= ScheduleEdits.Create(call, Dot.None, null, now) with { Error = "it is not stored yet, and this host keeps trying" };
        var withoutDialect = options.Dialect == CronDialect.Unspecified ? cron : null;
        ScheduleLog.Describe(logger, spec, withoutDialect, options.TimeZone, now.UnixMilliseconds);
        return JobViews.Schedule(stored);
    }

    public async Task<JobSchedule?> FindAsync(string name, CancellationToken cancel)
    {
        if ((await CallAsync(CallOf(QueueOperation.Find, name), cancel).ConfigureAwait(false)).Items is not [var item]) return null;
        var recurrence = item.Details.Recurrence!;
        var ticks = await Task.WhenAll(recurrence.Ticks.Select(tick => RefreshAsync(tick, cancel))).ConfigureAwait(false);
        return JobViews.Schedule(item with { Details = item.Details with { Recurrence = recurrence with { Ticks = ticks } } });
    }

    public async Task<bool> ChangeAsync(QueueOperation operation, string name, CancellationToken cancel) =>
        (await CallAsync(CallOf(operation, name), cancel).ConfigureAwait(false)).Status == QueueStatus.Done;

    public async Task<IGossipJob?> TriggerAsync(string name, CancellationToken cancel)
    {
        if ((await CallAsync(CallOf(QueueOperation.Find, name), cancel).ConfigureAwait(false)).Items is not [var item]) return null;
        var enqueue = item.Details.Recurrence!.Enqueue(ScheduleQueue.TriggeredJobIdOf(name, Random.Shared.NextInt64()), item.Body);
        var reply = await caller.CallAsync(enqueue, cancel).ConfigureAwait(false);
        if (reply.Result.Status != QueueStatus.Done) throw QueueCaller.Rejection(enqueue.Queue, reply.Result);
        var job = JobRef.Of(enqueue.Queue, reply);
        var record = CallOf(QueueOperation.RecordTrigger, name) with { Details = new JobDetails { After = [job] } };
        await CallAsync(record, cancel).ConfigureAwait(false);
        return new GossipJob(caller, job, isDuplicate: false);
    }

    /// <summary>The schedule knows only how a job first ended, and a dead letter may have been retried since.</summary>
    async Task<TickRecord> RefreshAsync(TickRecord tick, CancellationToken cancel)
    {
        if (tick.Outcome is ItemStage.Succeeded or ItemStage.Cancelled) return tick;
        try
        {
            var reply = await caller.CallAsync(tick.Job.Call(QueueOperation.Find), cancel).ConfigureAwait(false);
            return reply.Result.Items is [var job] ? tick with { Outcome = job.Stage, Error = job.Error } : tick;
        }
        catch (QueueException)
        {
            return tick; // The schedule is worth seeing while its queue is down.
        }
    }

    async Task<QueueItem> StoreAsync(QueueCall call, CancellationToken cancel)
    {
        var result = (await caller.CallAsync(new CallQueue(ScheduleQueue.Name, call), cancel).ConfigureAwait(false)).Result;
        if (result.Status == QueueStatus.TooManyItems)
            throw new QueueException(QueueError.Full, $"the cluster has {result.Limit} schedules, which is the limit. Remove some first");
        return result.Items is [var stored] ? stored : throw QueueCaller.Rejection(ScheduleQueue.Name, result);
    }

    async Task<QueueResult> CallAsync(QueueCall call, CancellationToken cancel)
    {
        if (Startup is not null) await Startup.WaitForAsync(call.Id, cancel).ConfigureAwait(false);
        return (await caller.CallAsync(new CallQueue(ScheduleQueue.Name, call), cancel).ConfigureAwait(false)).Result;
    }

    static Recurrence Check(string cron, string queue, JobScheduleOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(options.TimeZone);
        QueueArguments.CheckQueue(queue);
        QueueArguments.CheckText(cron, nameof(cron), CronTiming.MaxCronBytes);
        QueueArguments.CheckText(options.TimeZone.Id, nameof(options.TimeZone), CronTiming.MaxZoneBytes);
        QueueArguments.CheckOrder(options.Key, options.Priority);
        if (!Enum.IsDefined(options.Dialect) || !Enum.IsDefined(options.MissedTicks))
            throw new ArgumentException("Dialect or MissedTicks has an unknown value", nameof(options));
        var timing = new CronTiming(cron, (CronSyntax)options.Dialect, options.TimeZone.Id);
        return new Recurrence(timing, (MissedTickRule)options.MissedTicks, queue, options.Key ?? "", options.Priority);
    }

    static ScheduleSpec Parse(CronTiming cron)
    {
        try
        {
            return cron.Parse();
        }
        catch (FormatException invalid)
        {
            throw new ArgumentException(invalid.Message, nameof(cron), invalid);
        }
    }

    static QueueCall CallOf(QueueOperation operation, string name)
    {
        QueueArguments.CheckText(name, nameof(name), ScheduleQueue.MaxNameBytes);
        return QueueCall.Of(operation, name);
    }
}
