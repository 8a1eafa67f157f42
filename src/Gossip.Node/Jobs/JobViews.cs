using System.Diagnostics;
using System.Text;
using Gossip.Core.Queues;
using Gossip.Node.Queues;

namespace Gossip.Node.Jobs;

/// <summary>Turns the items of queues into what users see. The public enums have the numbers of the stored ones.</summary>
static class JobViews
{
    public static JobInfo Job(string queue, QueueItem item, QueueCaller caller, QueueObstacle obstacle = QueueObstacle.None)
    {
        var details = item.Details;
        var (headers, json) = JobHeaders.Read(item.IsFinal ? details.Payload : item.Body);
        return new JobInfo
        {
            Queue = queue,
            Id = item.Id,
            Name = Text(details.Name) ?? ScheduleQueue.ScheduleOf(item.Id) ?? queue,
            State = (JobState)item.Stage,
            Key = Text(details.OrderKey),
            Priority = details.Priority,
            EnqueuedAt = TimeOrNull(details.EnqueuedAt),
            DueAt = item.Stage is ItemStage.Ready or ItemStage.Delayed ? Time(item.Since.UnixMilliseconds + item.Wait) : null,
            EndedAt = item.Stage > ItemStage.Running ? item.Since.ToDateTimeOffset() : null,
            Failures = item.Failures,
            Attempts = Array.ConvertAll(details.Runs, Attempt),
            WaitReason = WaitReason(item, obstacle),
            TraceId = details.Runs is [.., { TraceId.Length: > 0 } last] ? last.TraceId : TraceIdOf(item.Trace),
            WaitsFor = item.IsFinal ? [] : Array.ConvertAll(details.After, parent => parent.ToString()),
            Progress = details.Percent < 0 ? null : new JobProgress(details.Percent, Text(details.Message)),
            Error = Text(item.Error),
            ItemJson = Json(json),
            Headers = headers,
            ResultJson = item.IsFinal ? Json(item.Body) : null,
            Job = new GossipJob(caller, new JobRef(queue, item.Id, item.Key, item.Slot), isDuplicate: false)
            {
                IsKnownToHaveSucceeded = item.State == ItemState.Succeeded,
            },
        };
    }

    public static JobSchedule Schedule(QueueItem item)
    {
        var recurrence = item.Details.Recurrence!;
        var (headers, json) = JobHeaders.Read(item.Body);
        return new JobSchedule
        {
            Name = item.Id,
            Cron = recurrence.Timing.Cron,
            Queue = recurrence.Queue,
            TimeZone = recurrence.Timing.Zone,
            IsPaused = recurrence.IsPaused,
            NextRun = recurrence.IsPaused ? null : TimeOrNull(recurrence.Next),
            Error = Text(item.Error),
            ItemJson = Json(json),
            Headers = headers,
            RecentRuns = Array.ConvertAll(recurrence.Ticks, tick =>
                new JobScheduleRun(Time(tick.At), tick.Job.Queue, tick.Job.Id, (JobState?)tick.Outcome, Text(tick.Error))),
        };
    }

    /// <param name="results">One from each owner.</param>
    public static QueueSummary Queue(List<QueueResult> results) => Sum(results.ConvertAll(result => result.Report!)) with
    {
        WaitReason = results.Select(result => result.Obstacle.Explain()).FirstOrDefault(reason => reason is not null),
    };

    /// <param name="trace">An item's traceparent, and perhaps a tracestate.</param>
    public static string? TraceIdOf(string trace) =>
        trace.Length > 0 && ActivityContext.TryParse(trace.Split(' ')[0], null, out var parent) ? parent.TraceId.ToHexString() : null;

    static JobAttempt Attempt(RunRecord run)
    {
        AttemptOutcome? outcome = run.Result == RunResult.Running ? null : (AttemptOutcome)run.Result;
        return new JobAttempt(run.Node, Time(run.StartedAt), TimeOrNull(run.EndedAt), outcome, Text(run.Error))
        {
            Exception = Text(run.Exception),
            TraceId = Text(run.TraceId),
        };
    }

    static string? WaitReason(QueueItem item, QueueObstacle obstacle) => item switch
    {
        { Stage: <= ItemStage.Running } when obstacle is QueueObstacle.Rejoining or QueueObstacle.SilentHost => obstacle.Explain(),
        { Stage: ItemStage.Ready } => obstacle.Explain(),
        { IsAwaiting: true } => "it runs after other jobs, which have not ended or are dead letters",
        { Stage: ItemStage.Blocked } => "an earlier job with its key has not ended",
        { Details.Isolation: IsolationStep.Requested } => "it may crash its host, so that host first finishes its other jobs",
        { Stage: not ItemStage.Delayed } => null,
        { Interruptions: > 0 } => "a host was lost while it ran, so it waits for its turn, or for a second host with its handler",
        { Details.Runs: [.., { Result: RunResult.Postponed }] } => "its handler has postponed it",
        { Details.Runs: [.., { Result: RunResult.Failed }] } => "it has failed, and its next attempt is not due yet",
        _ => "it is not due yet",
    };

    static QueueSummary Sum(List<QueueReport> reports) => new(
        reports.TrueForAll(report => report.IsPaused),
        Enum.GetValues<JobState>().ToDictionary(state => state, state => reports.Sum(report => report.Counts[(int)state])),
        Array.ConvertAll(ActivitySample.Sum(reports.SelectMany(report => report.Activity)), sample => new QueueActivity(
            Time(sample.At), sample.Started, sample.Succeeded, sample.Failed,
            TimeSpan.FromMilliseconds(sample.Waited / (double)Math.Max(1, sample.Started)))));

    static string? Json(ReadOnlyMemory<byte> json) => Text(Encoding.UTF8.GetString(json.Span));

    static string? Text(string text) => text.Length == 0 ? null : text;

    static DateTimeOffset Time(long milliseconds) => DateTimeOffset.FromUnixTimeMilliseconds(milliseconds);

    static DateTimeOffset? TimeOrNull(long milliseconds) => milliseconds == 0 ? null : Time(milliseconds);
}
