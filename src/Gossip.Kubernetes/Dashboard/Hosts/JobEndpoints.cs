using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Queues;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Dashboard.Rows;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Jobs;
using Gossip.Node.Queues;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Dashboard.Hosts;

/// <summary>Responds to one authorized request about a queue, a job or a job schedule, through <see cref="IGossipJobs"/>.</summary>
sealed class JobEndpoints(HttpContext context, ClusterAccess node, HostPage hosts, Visitor visitor, DashboardRoute route)
{
    /// <summary>In place of a state: the newest few jobs of each.</summary>
    const string AnyState = "any";

    const int JobsPerState = 10;

    readonly GossipJobs jobs = new(node.AskAsync, node.Clock);

    string Name => route.Subject.Name;

    JobQuery Query => new() { Search = context.Request.Query["search"], MatchesWords = true, Cursor = context.Request.Query["cursor"] };

    public async Task<ApiAnswer> RespondAsync()
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        timeout.CancelAfter(HostActions.Timeout);
        try
        {
            return new ApiAnswer(200, await (route.Page switch
            {
                DashboardPage.Queue => ShowQueueAsync(timeout.Token),
                DashboardPage.Jobs => ListJobsAsync(timeout.Token),
                DashboardPage.AllJobs => ListAllJobsAsync(timeout.Token),
                DashboardPage.RunJobAgain => RunAgainAsync(timeout.Token),
                DashboardPage.Job => ShowJobAsync(timeout.Token),
                DashboardPage.PauseQueue => SetPausedAsync(timeout.Token),
                DashboardPage.ChangeFailed => ChangeFailedAsync(context.RequestAborted), // There may be millions.
                DashboardPage.JobSchedules => ListSchedulesAsync(timeout.Token),
                DashboardPage.JobSchedule => ShowScheduleAsync(timeout.Token),
                _ => ChangeScheduleAsync(timeout.Token),
            }));
        }
        catch (ArgumentException invalid)
        {
            return Statuses.BadRequest(invalid.Message);
        }
        catch (QueueException failed)
        {
            return failed.Error switch
            {
                QueueError.Full => Statuses.TooMany(failed.Message),
                QueueError.NoPayload => Statuses.BadRequest(failed.Message),
                _ => Statuses.Unavailable(failed.Message),
            };
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            return Statuses.Unavailable($"the hosts that store it did not respond within {HostActions.Timeout.TotalSeconds} s: try again");
        }
    }

    /// <summary>A call opens a queue of any name, so a misspelt one would look empty.</summary>
    /// <returns>Why some of its jobs may be missing, or null.</returns>
    async Task<string?> RequireQueueAsync(CancellationToken cancel)
    {
        QueueArguments.CheckQueue(Name);
        var found = await hosts.SurveyAsync(cancel);
        var gap = SurveyGaps.OfQueue(Name, found);
        var mayBeUnlisted = found.CrowdedHost is not null;
        if (mayBeUnlisted || found.Queues.Contains(Name) || HostPage.IsPaused(Name, await node.LookAsync(cancel))) return gap;
        throw NotFound($"queue {Name}", "no host has a handler or a job for it", gap);
    }

    async Task<JsonObject> ShowQueueAsync(CancellationToken cancel)
    {
        var gap = await RequireQueueAsync(cancel);
        return JobJson.Queue(await jobs.GetQueueAsync(Name, cancel), gap)
            .With("now", node.Clock.GetUtcNow().ToUnixTimeMilliseconds()).With("can", JobJson.AllowedOnQueue(visitor, Name));
    }

    async Task<JsonObject> ListJobsAsync(CancellationToken cancel)
    {
        var states = ChosenStates();
        if (JobPages.Parse(Query.Cursor ?? "") is null) throw JobPages.BadCursor("cursor");
        var gap = await RequireQueueAsync(cancel);
        var page = await ListAsync(states, (state, query) => jobs.ListAsync(Name, state, query, cancel), JobJson.Row);
        if (SearchedId() is { } id && await jobs.FindAsync(Name, id, cancel) is { } exact) page["exact"] = JobJson.Row(exact);
        return page.With("gap", gap).With("can", JobJson.AllowedOnQueue(visitor, Name));
    }

    async Task<JsonObject> ListAllJobsAsync(CancellationToken cancel)
    {
        var states = ChosenStates();
        var queues = await jobs.SurveyAsync(cancel);
        var page = await ListAsync(
            states, (state, query) => queues.ListAsync((ItemStage)state, query, cancel),
            job => JobJson.Row(job).With("can", JobJson.AllowedOnQueue(visitor, job.Queue)));
        if (SearchedId() is { } id) page["exact"] = Json.Array((await queues.FindAllAsync(id, cancel)).Select(JobJson.Row));
        return page.With("gap", SurveyGaps.OfAllQueues(queues.Hosts));
    }

    async Task<JsonObject> ListAsync(
        JobState[] states, Func<JobState, JobQuery, Task<JobPage<JobInfo>>> list, Func<JobInfo, JsonObject> row)
    {
        if (states is [var only]) return JobJson.Page(await list(only, Query), row);
        var pages = await Task.WhenAll(states.Select(state => list(state, Query with { Cursor = null, Limit = JobsPerState })));
        var newest = pages.SelectMany(page => page.Items).OrderByDescending(job => job.EnqueuedAt);
        var unfinished = states.Where((_, index) => pages[index].Next is not null);
        return new JsonObject { ["items"] = Json.Array(newest.Select(row)), ["more"] = Json.Texts(unfinished.Select(JobJson.NameOf)) };
    }

    JobState[] ChosenStates()
    {
        var seesFailed = visitor.May(Visitor.OnHosts("get", "queues", "failed", Name));
        if (route.Choice == AnyState) return [.. Enum.GetValues<JobState>().Where(state => state != JobState.Failed || seesFailed)];
        var states = Enum.GetValues<JobState>().ToDictionary(JobJson.NameOf);
        if (!states.TryGetValue(route.Choice, out var state)) throw ActionBody.Bad($"the states are {string.Join(", ", states.Keys)}");
        return [state];
    }

    /// <summary>Someone who pastes an id does not know the job's state.</summary>
    string? SearchedId()
    {
        if (Query.Search is not { Length: > 0 } id || Encoding.UTF8.GetByteCount(id) > QueueLimits.IdBytes) return null;
        return visitor.May(Visitor.OnHosts("get", "queues", "jobs", Name)) ? id : null;
    }

    async Task<JsonObject> RunAgainAsync(CancellationToken cancel)
    {
        var id = (await AdmitActionAsync())["id"].AsText();
        return await jobs.RunAgainAsync(Name, id, cancel)
            ? []
            : throw new RequestRejected(Statuses.Missing($"queue {Name} has no finished job '{id}': its state may have changed"));
    }

    async Task<JsonObject> ShowJobAsync(CancellationToken cancel)
    {
        var id = context.Request.Query["id"].ToString();
        var job = await jobs.FindAsync(Name, id, cancel)
            ?? throw NotFound(
                $"job '{id}' in queue {Name}", "it may have finished too long ago",
                SurveyGaps.OfQueue(Name, await hosts.SurveyAsync(cancel)));
        return JobJson.Details(job, visitor).With("can", JobJson.AllowedOnQueue(visitor, Name));
    }

    async Task<JsonObject> SetPausedAsync(CancellationToken cancel)
    {
        await AdmitActionAsync();
        await RequireQueueAsync(cancel);
        await (route.Choice == "pause" ? jobs.PauseQueueAsync(Name, cancel) : jobs.ResumeQueueAsync(Name, cancel));
        return [];
    }

    async Task<JsonObject> ChangeFailedAsync(CancellationToken cancel)
    {
        await AdmitActionAsync();
        // The count would tell what the errors contain.
        if (!visitor.May(Visitor.OnHosts("get", "queues", "failed", Name)))
            throw new RequestRejected(Statuses.Forbidden($"you may not list the failed jobs of queue {Name}"));
        var operation = route.Choice == "delete" ? QueueOperation.DeleteDead : QueueOperation.RetryDead;
        var changed = await DeadLetters.ChangeAllAsync(new QueueCaller(node.AskAsync), Name, operation, Query, cancel);
        return new JsonObject { ["changed"] = changed };
    }

    async Task<JsonObject> ListSchedulesAsync(CancellationToken cancel) =>
        JobJson.Page(await jobs.ListSchedulesAsync(Query, cancel), schedule => JobJson.Schedule(schedule, visitor))
            .With("gap", SurveyGaps.OfJobSchedules(await hosts.SurveyAsync(cancel)));

    async Task<JsonObject> ShowScheduleAsync(CancellationToken cancel) =>
        JobJson.Schedule(await jobs.FindScheduleAsync(Name, cancel) ?? throw await NoScheduleAsync(cancel), visitor)
            .With("can", JobJson.Allowed(visitor, "jobschedules", Name, "run", "pause", "resume", "delete"));

    async Task<JsonObject> ChangeScheduleAsync(CancellationToken cancel)
    {
        await AdmitActionAsync();
        var exists = route.Choice switch
        {
            "pause" => await jobs.PauseScheduleAsync(Name, cancel),
            "resume" => await jobs.ResumeScheduleAsync(Name, cancel),
            "delete" => await jobs.RemoveScheduleAsync(Name, cancel),
            _ => await jobs.TriggerScheduleAsync(Name, cancel) is not null,
        };
        return exists ? [] : throw await NoScheduleAsync(cancel);
    }

    Task<JsonObject> AdmitActionAsync()
    {
        ActionBody.RejectIfReadOnly(visitor);
        return ActionBody.ReadAsync(context.Request);
    }

    async Task<RequestRejected> NoScheduleAsync(CancellationToken cancel) =>
        NotFound($"job schedule '{Name}'", "it may have been removed", SurveyGaps.OfJobSchedules(await hosts.SurveyAsync(cancel)));

    /// <param name="gap">Why it may exist all the same, or null.</param>
    static RequestRejected NotFound(string what, string hint, string? gap) => new(gap is null
        ? Statuses.Missing($"there is no {what}: {hint}")
        : Statuses.Unavailable($"it is not known whether there is a {what}: {gap}"));
}
