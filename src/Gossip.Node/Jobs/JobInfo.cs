using System.Text.Json.Serialization;
using Gossip.Node.Queues;

namespace Gossip;

/// <summary>Where a job is in its life.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<JobState>))]
public enum JobState
{
    /// <summary>It is due, and waits for a free handler, a limit, or the end of a pause.</summary>
    Ready,

    /// <summary>It waits for its delay or its next attempt.</summary>
    Delayed,

    /// <summary>It waits for an earlier job with its key, or for those of <see cref="EnqueueOptions.After"/>.</summary>
    Blocked,

    /// <summary>A host runs it.</summary>
    Running,

    /// <summary>Its handler has returned.</summary>
    Succeeded,

    /// <summary>It is a dead letter, and stays until it is retried or deleted.</summary>
    Failed,

    /// <summary>It was cancelled, or deleted as a dead letter.</summary>
    Cancelled,
}

/// <summary>How one run of a job ended.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<AttemptOutcome>))]
public enum AttemptOutcome
{
    /// <summary>The handler returned.</summary>
    Succeeded,

    /// <summary>The handler threw, or timed out.</summary>
    Failed,

    /// <summary>Its host shut down, or the job was cancelled.</summary>
    Interrupted,

    /// <summary>The handler postponed the job.</summary>
    Postponed,

    /// <summary>Its host crashed, or was cut off.</summary>
    HostLost,
}

/// <summary>One run of a job.</summary>
/// <param name="Node">The host that it ran on.</param>
/// <param name="EndedAt">Null while it runs, as is <paramref name="Outcome"/>.</param>
/// <param name="Error">The type and message of the exception, or null.</param>
public sealed record JobAttempt(string Node, DateTimeOffset StartedAt, DateTimeOffset? EndedAt, AttemptOutcome? Outcome, string? Error)
{
    /// <summary>
    /// The exception with its inner exceptions, and then their stack traces: up to 8,000 bytes, and 1,000 once a later run has ended.
    /// </summary>
    public string? Exception { get; init; }

    /// <summary>The W3C id of the trace that the run was part of, once it has ended.</summary>
    public string? TraceId { get; init; }
}

/// <summary>What a handler has passed to <see cref="QueueContext.ReportProgress"/>.</summary>
public sealed record JobProgress(int Percent, string? Message);

/// <summary>A job at one moment.</summary>
public sealed record JobInfo
{
    /// <summary>The queue's name.</summary>
    public required string Queue { get; init; }

    /// <inheritdoc cref="IGossipJob.Id"/>
    public required string Id { get; init; }

    /// <summary><see cref="EnqueueOptions.Name"/>. Without one, the name of the schedule whose tick it is, or else its queue's.</summary>
    public string Name { get => field ?? Queue; init; }

    /// <inheritdoc cref="JobState"/>
    public required JobState State { get; init; }

    /// <inheritdoc cref="EnqueueOptions.Key"/>
    public string? Key { get; init; }

    /// <inheritdoc cref="EnqueueOptions.Priority"/>
    public int Priority { get; init; }

    /// <summary>Null if release 0.2.0 stored the job.</summary>
    public DateTimeOffset? EnqueuedAt { get; init; }

    /// <summary>When a delayed job becomes ready, or since when a ready one waits.</summary>
    public DateTimeOffset? DueAt { get; init; }

    /// <summary>When it succeeded, failed for good, or was cancelled.</summary>
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>The failed attempts that count towards <see cref="QueueOptions.MaxAttempts"/>.</summary>
    public int Failures { get; init; }

    /// <summary>Its last 10 runs, oldest first.</summary>
    public IReadOnlyList<JobAttempt> Attempts { get; init; } = [];

    /// <summary>The jobs that it still waits for, each as <c>QUEUE/ID</c>.</summary>
    public IReadOnlyList<string> WaitsFor { get; init; } = [];

    /// <summary>Why it has not started, in words for people. A list has none for a ready job.</summary>
    public string? WaitReason { get; init; }

    /// <summary>The W3C id of the trace of its last run, or else of its enqueue.</summary>
    public string? TraceId { get; init; }

    /// <summary>The last report of its latest run.</summary>
    public JobProgress? Progress { get; init; }

    /// <summary>Why it last failed, or why the queue cancelled it.</summary>
    public string? Error { get; init; }

    /// <summary>
    /// The serialized item. Null in a list, and once the job has succeeded or is cancelled, unless its queue has
    /// <see cref="QueueOptions.KeepPayloads"/>.
    /// </summary>
    public string? ItemJson { get; init; }

    /// <summary>Its headers. Empty whenever <see cref="ItemJson"/> is null.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = JobHeaders.None;

    /// <summary>The serialized result, if it has one. Null in a list.</summary>
    public string? ResultJson { get; init; }

    internal IGossipJob? Job { get; init; }

    /// <summary>The job, to wait for it or to pass it to <see cref="EnqueueOptions.After"/>.</summary>
    public IGossipJob AsJob() =>
        Job ?? throw new InvalidOperationException($"only a {nameof(JobInfo)} from {nameof(IGossipJobs)} has a job");
}
