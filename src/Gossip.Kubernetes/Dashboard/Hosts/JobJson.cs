using System.Text.Json.Nodes;
using Gossip.Kubernetes.Dashboard.Rows;

namespace Gossip.Kubernetes.Dashboard.Hosts;

/// <summary>Queues, jobs and job schedules as the page reads them. Times are Unix milliseconds.</summary>
static class JobJson
{
    public static string NameOf(JobState state) => state.ToString().ToLowerInvariant();

    /// <param name="gap">Why jobs may be missing. A count is then a minimum, and null in place of zero.</param>
    public static JsonObject Queue(QueueSummary queue, string? gap) => new()
    {
        ["gap"] = gap,
        ["paused"] = queue.IsPaused,
        ["waitReason"] = queue.WaitReason,
        ["counts"] = new JsonObject(queue.Counts.Select(count =>
            KeyValuePair.Create(NameOf(count.Key), gap is not null && count.Value == 0 ? null : (JsonNode?)count.Value))),
        ["activity"] = Json.Array(queue.Activity.Select(interval => new JsonObject
        {
            ["at"] = interval.At.ToUnixTimeMilliseconds(),
            ["started"] = interval.Started,
            ["succeeded"] = interval.Succeeded,
            ["failed"] = interval.Failed,
            ["wait"] = (long)interval.MeanWait.TotalMilliseconds,
        })),
    };

    public static JsonObject Page<T>(JobPage<T> page, Func<T, JsonObject> row) =>
        new JsonObject { ["items"] = Json.Array(page.Items.Select(row)) }.With("next", page.Next);

    public static JsonObject Row(JobInfo job) => new()
    {
        ["queue"] = job.Queue,
        ["id"] = job.Id,
        ["name"] = job.Name,
        ["state"] = NameOf(job.State),
        ["key"] = job.Key,
        ["priority"] = job.Priority,
        ["host"] = job.Attempts is [.., var last] ? last.Node : null,
        ["failures"] = job.Failures,
        ["error"] = job.Error,
        ["enqueuedAt"] = job.EnqueuedAt?.ToUnixTimeMilliseconds(),
        ["dueAt"] = job.DueAt?.ToUnixTimeMilliseconds(),
        ["endedAt"] = job.EndedAt?.ToUnixTimeMilliseconds(),
        ["progress"] = job.Progress is var (percent, message) ? new JsonObject { ["percent"] = percent, ["message"] = message } : null,
    };

    public static JsonObject Details(JobInfo job, Visitor visitor) => Row(job)
        .With("waitReason", job.WaitReason)
        .With("traceId", job.TraceId)
        .With("waitsFor", Json.Texts(job.WaitsFor))
        .With("attempts", Json.Array(job.Attempts.Select(attempt => new JsonObject
        {
            ["host"] = attempt.Node,
            ["startedAt"] = attempt.StartedAt.ToUnixTimeMilliseconds(),
            ["endedAt"] = attempt.EndedAt?.ToUnixTimeMilliseconds(),
            ["outcome"] = attempt.Outcome?.ToString().ToLowerInvariant(),
            ["error"] = attempt.Error,
            ["exception"] = attempt.Exception,
        })))
        .WithPrivate("payload", job.ItemJson, job.Queue, visitor)
        .WithPrivate("result", job.ResultJson, job.Queue, visitor);

    public static JsonObject Schedule(JobSchedule schedule, Visitor visitor) => new JsonObject
    {
        ["name"] = schedule.Name,
        ["cron"] = schedule.Cron,
        ["timeZone"] = schedule.TimeZone,
        ["queue"] = schedule.Queue,
        ["paused"] = schedule.IsPaused,
        ["next"] = schedule.NextRun?.ToUnixTimeMilliseconds(),
        ["error"] = schedule.Error,
        ["runs"] = Json.Array(schedule.RecentRuns.Select(run => new JsonObject
        {
            ["at"] = run.ScheduledAt.ToUnixTimeMilliseconds(),
            ["queue"] = run.Queue,
            ["id"] = run.JobId,
            ["state"] = run.State is { } state ? NameOf(state) : null,
            ["error"] = visitor.May(Visitor.OnHosts("get", "queues", "failed", run.Queue)) ? run.Error : null,
        })),
    }.WithPrivate("payload", schedule.ItemJson, schedule.Queue, visitor);

    /// <summary>Which buttons work for the visitor.</summary>
    public static JsonObject Allowed(Visitor visitor, string resource, string name, params string[] actions) => new(actions.Select(action =>
        KeyValuePair.Create(action, (JsonNode?)visitor.MayAct(Visitor.OnHosts("create", resource, action, name)))));

    public static JsonObject AllowedOnQueue(Visitor visitor, string queue) =>
        Allowed(visitor, "queues", queue, "retry", "run", "rerun", "cancel", "delete", "pause", "resume");

    /// <summary>The member is absent if there is no value, and null if the visitor may not see it.</summary>
    static JsonObject WithPrivate(this JsonObject json, string name, string? value, string queue, Visitor visitor)
    {
        if (value is not null) json[name] = visitor.MayAct(Visitor.OnHosts("get", "queues", "payload", queue)) ? value : null;
        return json;
    }
}
