using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Requests;
using Gossip.Node.Queues;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Node.Jobs;

/// <summary><see cref="IGossipJobs"/> through one node.</summary>
sealed class GossipJobs : IGossipJobs
{
    static readonly JobQuery FirstPage = new();
    static readonly TimeSpan PausePollInterval = TimeSpan.FromMilliseconds(20);

    readonly GossipQueues? queues;
    readonly QueueCaller caller;
    readonly JobSchedules schedules;
    readonly TimeProvider time;

    public GossipJobs(GossipNode node)
    {
        queues = new GossipQueues(node);
        caller = new QueueCaller(async (request, cancel) =>
        {
            var running = (await queues.FeatureAsync(cancel).ConfigureAwait(false)).Caller;
            return request is CallQueue { Call.IsWatch: true } watch // A stopping host must know that its app waits.
                ? await running.CallAsync(watch, cancel).ConfigureAwait(false)
                : await running.AskAsync(request, cancel).ConfigureAwait(false);
        });
        var logger = node.App.LoggerOf("Gossip.Schedule");
        schedules = new JobSchedules(caller, logger, node.App.Time) { Startup = new StartupSchedules(node, logger) };
        time = node.App.Time;
    }

    /// <summary>For callers without the app's serializer, which cannot add schedules.</summary>
    internal GossipJobs(Func<Request, CancellationToken, Task<Reply>> ask, TimeProvider time)
    {
        caller = new QueueCaller(ask);
        schedules = new JobSchedules(caller, NullLogger.Instance, time);
        this.time = time;
    }

    public async Task<JobInfo?> FindAsync(string queue, string id, CancellationToken cancel = default) =>
        await CallJobAsync(QueueOperation.Find, queue, id, cancel).ConfigureAwait(false) is { Items: [var item] } found
            ? JobViews.Job(queue, item, caller, found.Obstacle)
            : null;

    public async Task<JobPage<JobInfo>> ListAsync(string queue, JobState state, JobQuery? query = null, CancellationToken cancel = default)
    {
        QueueArguments.CheckQueue(queue);
        return await JobPages.ReadAsync(
            caller, queue, StageOf(state), query ?? FirstPage, item => JobViews.Job(queue, item, caller), cancel).ConfigureAwait(false);
    }

    public async Task<bool> RetryAsync(string queue, string id, CancellationToken cancel = default) =>
        (await CallJobAsync(QueueOperation.RetryDead, queue, id, cancel).ConfigureAwait(false)).Status == QueueStatus.Done
        || (await CallJobAsync(QueueOperation.EndDelay, queue, id, cancel).ConfigureAwait(false)).Status == QueueStatus.Done;

    public async Task<bool> RunAgainAsync(string queue, string id, CancellationToken cancel = default)
    {
        var found = await CallJobAsync(QueueOperation.Find, queue, id, cancel).ConfigureAwait(false);
        if (found.Items is not [{ IsFinal: true, Details: var finished }]) return false;
        if (finished.Payload.IsEmpty)
            throw new QueueException(QueueError.NoPayload,
                $"queue {queue}: job {ShownText.Of(id)} cannot run again, because its payload was not kept. "
                + "That needs KeepPayloads in the queue's options before the job ends. "
                + $"A queue keeps the latest {QueueLimits.QueueBytes >> 20} MiB");
        // A final state wins over any later version, so this is a new item. As a unique job, it is added once if two callers race.
        var call = QueueCall.Of(QueueOperation.Enqueue, id) with
        {
            Trace = QueueTracing.Capture(),
            Body = finished.Payload,
            Details = new JobDetails
            {
                Name = finished.Name,
                OrderKey = finished.OrderKey,
                Priority = finished.Priority,
                IsUniqueWhileActive = true,
            },
        };
        var result = await CallAsync(new CallQueue(queue, call), cancel).ConfigureAwait(false);
        if (result.Status is not (QueueStatus.Done or QueueStatus.Duplicate)) throw QueueCaller.Rejection(queue, result);
        return result.Status == QueueStatus.Done;
    }

    public async Task<JobInfo?> FindAsync(string id, CancellationToken cancel = default)
    {
        QueueArguments.CheckText(id, nameof(id));
        return await (await SurveyAsync(cancel).ConfigureAwait(false)).FindAsync(id, cancel).ConfigureAwait(false);
    }

    public async Task<bool> CancelAsync(string id, CancellationToken cancel = default) =>
        await FindAsync(id, cancel).ConfigureAwait(false) is { } job
        && (await CallJobAsync(QueueOperation.Cancel, job.Queue, id, cancel).ConfigureAwait(false)).Status == QueueStatus.Done;

    public async Task<bool> RetryAsync(string id, CancellationToken cancel = default) =>
        await FindAsync(id, cancel).ConfigureAwait(false) is { } job && await RetryAsync(job.Queue, id, cancel).ConfigureAwait(false);

    public async Task<bool> RunAgainAsync(string id, CancellationToken cancel = default) =>
        await FindAsync(id, cancel).ConfigureAwait(false) is { } job && await RunAgainAsync(job.Queue, id, cancel).ConfigureAwait(false);

    public async Task<JobPage<JobInfo>> ListAsync(JobState state, JobQuery? query = null, CancellationToken cancel = default)
    {
        var stage = StageOf(state);
        return await (await SurveyAsync(cancel).ConfigureAwait(false)).ListAsync(stage, query ?? FirstPage, cancel).ConfigureAwait(false);
    }

    public Task<AllQueues> SurveyAsync(CancellationToken cancel) => AllQueues.SurveyAsync(this, caller, time, cancel);

    public async Task<QueueSummary> GetQueueAsync(string queue, CancellationToken cancel = default) =>
        JobViews.Queue(await DescribeAsync(queue, cancel).ConfigureAwait(false));

    public Task PauseQueueAsync(string queue, CancellationToken cancel = default) => SetPausedAsync(queue, true, cancel);

    public Task ResumeQueueAsync(string queue, CancellationToken cancel = default) => SetPausedAsync(queue, false, cancel);

    public Task<JobSchedule> ScheduleAsync<TItem>(string name, string cron, string queue, TItem item, CancellationToken cancel = default) =>
        ScheduleAsync(name, cron, queue, item, new JobScheduleOptions(), cancel);

    public async Task<JobSchedule> ScheduleAsync<TItem>(
        string name, string cron, string queue, TItem item, JobScheduleOptions options, CancellationToken cancel = default)
    {
        if (queues is null) throw new InvalidOperationException("only a host app can add a schedule");
        ArgumentNullException.ThrowIfNull(options);
        var headers = queues.Hooks.Run(queue, options.Headers);
        var json = await queues.Items.WriteAsync(queue, item, cancel).ConfigureAwait(false);
        return await schedules.SetAsync(name, cron, queue, JobEnvelope.Wrap(headers, json), options, cancel).ConfigureAwait(false);
    }

    public Task<JobSchedule?> FindScheduleAsync(string name, CancellationToken cancel = default) => schedules.FindAsync(name, cancel);

    public Task<JobPage<JobSchedule>> ListSchedulesAsync(JobQuery? query = null, CancellationToken cancel = default) =>
        JobPages.ReadAsync(caller, ScheduleQueue.Name, null, query ?? FirstPage, JobViews.Schedule, cancel);

    public Task<bool> PauseScheduleAsync(string name, CancellationToken cancel = default) =>
        schedules.ChangeAsync(QueueOperation.PauseSchedule, name, cancel);

    public Task<bool> ResumeScheduleAsync(string name, CancellationToken cancel = default) =>
        schedules.ChangeAsync(QueueOperation.ResumeSchedule, name, cancel);

    public Task<bool> RemoveScheduleAsync(string name, CancellationToken cancel = default) =>
        schedules.ChangeAsync(QueueOperation.Cancel, name, cancel);

    public Task<IGossipJob?> TriggerScheduleAsync(string name, CancellationToken cancel = default) => schedules.TriggerAsync(name, cancel);

    static ItemStage StageOf(JobState state) => Enum.IsDefined(state)
        ? (ItemStage)state
        : throw new ArgumentOutOfRangeException(nameof(state), state, $"it is no {nameof(JobState)}");

    /// <summary>The setting travels by gossip, so the owners are asked until all follow it.</summary>
    async Task SetPausedAsync(string queue, bool isPaused, CancellationToken cancel)
    {
        await DescribeAsync(queue, cancel).ConfigureAwait(false); // Waits for the cluster, and fails if it has hosts that cannot pause.
        var name = QueuePause.NameOf(queue);
        ImmutableArray<ObjectField> fields = [QueuePause.ToField(isPaused)];
        for (var started = time.GetTimestamp(); time.GetElapsedTime(started) < QueueClient.Timeout;)
        {
            // Written again each time, because this host may not have seen the value that it must replace.
            var reply = await caller.AskAsync(new ReplaceObject(name, 0, fields), cancel).ConfigureAwait(false);
            if (reply is Refused { Because: RefusedBecause.NotFound })
                reply = await caller.AskAsync(new CreateObject(name, "v1", fields), cancel).ConfigureAwait(false);
            if (reply is Refused { Because: not (RefusedBecause.AlreadyExists or RefusedBecause.Conflict) } refused)
                throw QueueCaller.Unavailable(queue, refused.Message);
            var reports = await DescribeAsync(queue, cancel).ConfigureAwait(false);
            if (reply is not Refused && reports.TrueForAll(owner => owner.Report!.IsPaused == isPaused)) return;
            await Task.Delay(PausePollInterval, time, cancel).ConfigureAwait(false);
        }
        throw QueueCaller.Unavailable(queue, "the setting is stored, but has not reached the queue's owner. Check the hosts' network");
    }

    async Task<List<QueueResult>> DescribeAsync(string queue, CancellationToken cancel)
    {
        QueueArguments.CheckQueue(queue);
        List<QueueResult> reports = [];
        for (QueueCursor? next = QueueCursor.Start; next is { } cursor;)
        {
            var result = await CallAsync(new CallQueue(queue, cursor.Call(QueueOperation.Describe)), cancel).ConfigureAwait(false);
            reports.Add(result);
            next = cursor.Next(result);
        }
        return reports;
    }

    Task<QueueResult> CallJobAsync(QueueOperation operation, string queue, string id, CancellationToken cancel)
    {
        QueueArguments.CheckQueue(queue);
        QueueArguments.CheckText(id, nameof(id));
        return CallAsync(new CallQueue(queue, QueueCall.Of(operation, id)), cancel);
    }

    async Task<QueueResult> CallAsync(CallQueue request, CancellationToken cancel) =>
        (await caller.CallAsync(request, cancel).ConfigureAwait(false)).Result;
}
