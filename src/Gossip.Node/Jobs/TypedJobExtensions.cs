using System.Diagnostics.CodeAnalysis;

namespace Gossip;

/// <summary>The calls of <see cref="IGossipJobs"/> for a <see cref="QueueName{TItem}"/>.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in their required parameters or type arguments.")]
public static class TypedJobExtensions
{
    /// <inheritdoc cref="IGossipJobs.ScheduleAsync{TItem}(string, string, string, TItem, CancellationToken)"/>
    public static Task<JobSchedule> ScheduleAsync<TItem>(
        this IGossipJobs jobs, string name, string cron, QueueName<TItem> queue, TItem item, CancellationToken cancel = default) =>
        jobs.ScheduleAsync(name, cron, queue.Name, item, cancel);

    /// <inheritdoc cref="IGossipJobs.ScheduleAsync{TItem}(string, string, string, TItem, CancellationToken)"/>
    public static Task<JobSchedule> ScheduleAsync<TItem>(
        this IGossipJobs jobs, string name, string cron, QueueName<TItem> queue, TItem item, JobScheduleOptions options,
        CancellationToken cancel = default) =>
        jobs.ScheduleAsync(name, cron, queue.Name, item, options, cancel);

    /// <inheritdoc cref="IGossipJobs.ScheduleAsync{TItem}(string, string, string, TItem, CancellationToken)"/>
    public static Task<JobSchedule> ScheduleAsync<TItem, TResult>(
        this IGossipJobs jobs, string name, string cron, QueueName<TItem, TResult> queue, TItem item, CancellationToken cancel = default) =>
        jobs.ScheduleAsync(name, cron, queue.Name, item, cancel);

    /// <inheritdoc cref="IGossipJobs.ScheduleAsync{TItem}(string, string, string, TItem, CancellationToken)"/>
    public static Task<JobSchedule> ScheduleAsync<TItem, TResult>(
        this IGossipJobs jobs, string name, string cron, QueueName<TItem, TResult> queue, TItem item, JobScheduleOptions options,
        CancellationToken cancel = default) =>
        jobs.ScheduleAsync(name, cron, queue.Name, item, options, cancel);

    /// <inheritdoc cref="IGossipJobs.FindAsync(string, string, CancellationToken)"/>
    public static Task<JobInfo?> FindAsync(this IGossipJobs jobs, IQueueName queue, string id, CancellationToken cancel = default) =>
        jobs.FindAsync(queue.Name, id, cancel);

    /// <inheritdoc cref="IGossipJobs.ListAsync(string, JobState, JobQuery, CancellationToken)"/>
    public static Task<JobPage<JobInfo>> ListAsync(
        this IGossipJobs jobs, IQueueName queue, JobState state, JobQuery? query = null, CancellationToken cancel = default) =>
        jobs.ListAsync(queue.Name, state, query, cancel);

    /// <inheritdoc cref="IGossipJobs.RetryAsync(string, string, CancellationToken)"/>
    public static Task<bool> RetryAsync(this IGossipJobs jobs, IQueueName queue, string id, CancellationToken cancel = default) =>
        jobs.RetryAsync(queue.Name, id, cancel);

    /// <inheritdoc cref="IGossipJobs.RunAgainAsync(string, string, CancellationToken)"/>
    public static Task<bool> RunAgainAsync(this IGossipJobs jobs, IQueueName queue, string id, CancellationToken cancel = default) =>
        jobs.RunAgainAsync(queue.Name, id, cancel);

    /// <inheritdoc cref="IGossipJobs.GetQueueAsync"/>
    public static Task<QueueSummary> GetQueueAsync(this IGossipJobs jobs, IQueueName queue, CancellationToken cancel = default) =>
        jobs.GetQueueAsync(queue.Name, cancel);

    /// <inheritdoc cref="IGossipJobs.PauseQueueAsync"/>
    public static Task PauseQueueAsync(this IGossipJobs jobs, IQueueName queue, CancellationToken cancel = default) =>
        jobs.PauseQueueAsync(queue.Name, cancel);

    /// <inheritdoc cref="IGossipJobs.ResumeQueueAsync"/>
    public static Task ResumeQueueAsync(this IGossipJobs jobs, IQueueName queue, CancellationToken cancel = default) =>
        jobs.ResumeQueueAsync(queue.Name, cancel);
}
