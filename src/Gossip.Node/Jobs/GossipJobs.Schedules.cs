using Gossip.Core.Queues;
using Gossip.Core.Schedules;
using Gossip.Node.Queues;
using Gossip.Node.Schedules;

namespace Gossip.Node.Jobs;

sealed partial class GossipJobs
{
    static readonly JobScheduleOptions Defaults = new();

    public Task<JobSchedule> ScheduleAsync<TItem>(string name, string cron, string queue, TItem item, CancellationToken cancel = default) =>
        ScheduleAsync(name, cron, queue, item, Defaults, cancel);

    public async Task<JobSchedule> ScheduleAsync<TItem>(
        string name, string cron, string queue, TItem item, JobScheduleOptions options, CancellationToken cancel = default)
    {
        var recurrence = Check(cron, queue, options);
        var spec = Parse(recurrence.Timing);
        if (queues is null) throw new InvalidOperationException("only a host app can add a schedule");
        var call = ScheduleCall(QueueOperation.SetSchedule, name) with
        {
            Body = (await queues.FeatureAsync(cancel).ConfigureAwait(false)).Json.Write(item),
            Details = new JobDetails { Recurrence = recurrence },
        };
        QueueArguments.CheckSize(queue, call.Body.Length);
        var result = await CallAsync(new CallQueue(ScheduleQueue.Name, call), cancel).ConfigureAwait(false);
        if (result.Status == QueueStatus.TooManyItems)
            throw new QueueException(QueueError.Full, $"the cluster has {result.Limit} schedules, which is the limit. Remove some first");
        if (result.Items is not [var stored]) throw QueueCaller.Rejection(ScheduleQueue.Name, result);
        var withoutDialect = options.Dialect == CronDialect.Unspecified ? cron : null;
        ScheduleLog.Describe(logger, spec with { Name = name }, withoutDialect, options.TimeZone, stored.Since.UnixMilliseconds);
        return JobViews.Schedule(stored);
    }

    public async Task<JobSchedule?> FindScheduleAsync(string name, CancellationToken cancel = default)
    {
        if ((await CallScheduleAsync(QueueOperation.Find, name, cancel).ConfigureAwait(false)).Items is not [var item]) return null;
        var schedule = JobViews.Schedule(item);
        return schedule with { RecentRuns = await Task.WhenAll(schedule.RecentRuns.Select(RefreshAsync)).ConfigureAwait(false) };

        // The schedule knows only how a job first ended, and a dead letter may have been retried since.
        async Task<JobScheduleRun> RefreshAsync(JobScheduleRun run)
        {
            if (run.State is JobState.Succeeded or JobState.Cancelled) return run;
            try
            {
                var job = await FindAsync(run.Queue, run.JobId, cancel).ConfigureAwait(false);
                return job is null ? run : run with { State = job.State, Error = job.Error };
            }
            catch (QueueException)
            {
                return run; // The schedule is worth seeing while its queue is down.
            }
        }
    }

    public async Task<JobPage<JobSchedule>> ListSchedulesAsync(JobQuery? query = null, CancellationToken cancel = default)
    {
        var caller = await connect(cancel).ConfigureAwait(false);
        return await JobPages.ReadAsync(caller, ScheduleQueue.Name, null, query ?? FirstPage, JobViews.Schedule, cancel)
            .ConfigureAwait(false);
    }

    public Task<bool> PauseScheduleAsync(string name, CancellationToken cancel = default) =>
        ChangeScheduleAsync(QueueOperation.PauseSchedule, name, cancel);

    public Task<bool> ResumeScheduleAsync(string name, CancellationToken cancel = default) =>
        ChangeScheduleAsync(QueueOperation.ResumeSchedule, name, cancel);

    public Task<bool> RemoveScheduleAsync(string name, CancellationToken cancel = default) =>
        ChangeScheduleAsync(QueueOperation.Cancel, name, cancel);

    public async Task<IGossipJob?> TriggerScheduleAsync(string name, CancellationToken cancel = default)
    {
        if ((await CallScheduleAsync(QueueOperation.Find, name, cancel).ConfigureAwait(false)).Items is not [var item]) return null;
        var caller = await connect(cancel).ConfigureAwait(false);
        var enqueue = item.Details.Recurrence!.Enqueue("", item.Body);
        var reply = await caller.CallAsync(enqueue, cancel).ConfigureAwait(false);
        if (reply.Result.Status != QueueStatus.Done) throw QueueCaller.Rejection(enqueue.Queue, reply.Result);
        var job = JobRef.Of(enqueue.Queue, reply);
        var record = ScheduleCall(QueueOperation.RecordTrigger, name) with { Details = new JobDetails { After = [job] } };
        await caller.CallAsync(new CallQueue(ScheduleQueue.Name, record), cancel).ConfigureAwait(false);
        return new GossipJob(caller, job, isDuplicate: false);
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

    static QueueCall ScheduleCall(QueueOperation operation, string name)
    {
        QueueArguments.CheckText(name, nameof(name), ScheduleQueue.MaxNameBytes);
        return QueueCall.Of(operation, name);
    }

    async Task<bool> ChangeScheduleAsync(QueueOperation operation, string name, CancellationToken cancel) =>
        (await CallScheduleAsync(operation, name, cancel).ConfigureAwait(false)).Status == QueueStatus.Done;

    Task<QueueResult> CallScheduleAsync(QueueOperation operation, string name, CancellationToken cancel) =>
        CallAsync(new CallQueue(ScheduleQueue.Name, ScheduleCall(operation, name)), cancel);
}
