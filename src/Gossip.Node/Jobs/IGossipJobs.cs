using System.Diagnostics.CodeAnalysis;

namespace Gossip;

/// <summary>
/// Inspects and manages the jobs of any queue, and the schedules that are added at run time. A job is an enqueued item. This host needs no
/// handler. Thread-safe. Every call throws <see cref="QueueException"/> if the hosts that store the data do not respond.
/// </summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in their required parameters.")]
public interface IGossipJobs
{
    /// <summary>The latest job with this id.</summary>
    /// <returns>Null if there is none, or it finished more than <see cref="QueueOptions.Retention"/> ago.</returns>
    Task<JobInfo?> FindAsync(string queue, string id, CancellationToken cancel = default);

    /// <summary>A page of the jobs in one state, the latest enqueue first. A queue with several shards is listed shard by shard.</summary>
    Task<JobPage<JobInfo>> ListAsync(string queue, JobState state, JobQuery? query = null, CancellationToken cancel = default);

    /// <summary>Makes a failed job ready again with all its attempts, or ends the delay of a delayed one.</summary>
    /// <returns>False if no job with that id is failed or delayed.</returns>
    Task<bool> RetryAsync(string queue, string id, CancellationToken cancel = default);

    /// <summary>
    /// Enqueues a job that has succeeded or was cancelled once more, with its id, payload, headers, name, key and priority. It has all
    /// its attempts, and no delay or dependencies.
    /// </summary>
    /// <returns>False if there is no job with that id, or the latest is waiting, running or failed.</returns>
    /// <exception cref="QueueException">Its payload was not kept: see <see cref="QueueOptions.KeepPayloads"/>.</exception>
    Task<bool> RunAgainAsync(string queue, string id, CancellationToken cancel = default);

    /// <summary>The latest job with this id, in whichever queue. It asks every host and every queue.</summary>
    /// <returns>Null if no queue has one.</returns>
    /// <exception cref="QueueException">Several queues have the id, or a queue could not be checked.</exception>
    Task<JobInfo?> FindAsync(string id, CancellationToken cancel = default);

    /// <summary>As <see cref="IGossipQueues.CancelAsync"/>, in whichever queue has the id.</summary>
    /// <returns>False if no job with that id waits or runs.</returns>
    /// <exception cref="QueueException">Several queues have the id, or a queue could not be checked.</exception>
    Task<bool> CancelAsync(string id, CancellationToken cancel = default);

    /// <summary>As <see cref="RetryAsync(string, string, CancellationToken)"/>, in whichever queue has the id.</summary>
    /// <returns>False if no job with that id is failed or delayed.</returns>
    /// <exception cref="QueueException">Several queues have the id, or a queue could not be checked.</exception>
    Task<bool> RetryAsync(string id, CancellationToken cancel = default);

    /// <summary>As <see cref="RunAgainAsync(string, string, CancellationToken)"/>, in whichever queue has the id.</summary>
    /// <returns>False if there is no job with that id, or the latest is waiting, running or failed.</returns>
    /// <exception cref="QueueException">Several queues have the id, a queue could not be checked, or the payload was not kept.</exception>
    Task<bool> RunAgainAsync(string id, CancellationToken cancel = default);

    /// <summary>A page of the jobs of all queues in one state, the latest enqueue first.</summary>
    Task<JobPage<JobInfo>> ListAsync(JobState state, JobQuery? query = null, CancellationToken cancel = default);

    /// <summary>A queue's counts, and its activity in the last hour.</summary>
    Task<QueueSummary> GetQueueAsync(string queue, CancellationToken cancel = default);

    /// <summary>Returns when the queue gives out no more jobs. Running jobs finish, and enqueues still succeed.</summary>
    Task PauseQueueAsync(string queue, CancellationToken cancel = default);

    /// <summary>Lets a paused queue run its jobs again.</summary>
    Task ResumeQueueAsync(string queue, CancellationToken cancel = default);

    /// <summary>Adds or replaces a schedule that enqueues the item at each tick. A replaced one keeps its runs, and stays paused.</summary>
    /// <remarks>While the app starts, it waits for the other hosts for 10 s at most, and then keeps trying by itself.</remarks>
    /// <param name="name">Any text of up to 160 bytes. Schedules of <c>AddSchedule</c> have names of their own.</param>
    /// <param name="cron">As for <c>AddSchedule</c>.</param>
    /// <exception cref="ArgumentException">The name, the expression or an option is invalid.</exception>
    Task<JobSchedule> ScheduleAsync<TItem>(string name, string cron, string queue, TItem item, CancellationToken cancel = default);

    /// <inheritdoc cref="ScheduleAsync{TItem}(string, string, string, TItem, CancellationToken)"/>
    Task<JobSchedule> ScheduleAsync<TItem>(
        string name, string cron, string queue, TItem item, JobScheduleOptions options, CancellationToken cancel = default);

    /// <summary>A schedule with its last runs, or null.</summary>
    Task<JobSchedule?> FindScheduleAsync(string name, CancellationToken cancel = default);

    /// <summary>A page of schedules, the newest first.</summary>
    Task<JobPage<JobSchedule>> ListSchedulesAsync(JobQuery? query = null, CancellationToken cancel = default);

    /// <summary>Stops a schedule's ticks.</summary>
    /// <returns>False if there is no such schedule.</returns>
    Task<bool> PauseScheduleAsync(string name, CancellationToken cancel = default);

    /// <summary>Continues with the next tick. Those of the pause are skipped.</summary>
    /// <returns>False if there is no such schedule.</returns>
    Task<bool> ResumeScheduleAsync(string name, CancellationToken cancel = default);

    /// <summary>Enqueues a schedule's item now, even if it is paused.</summary>
    /// <returns>Null if there is no such schedule.</returns>
    Task<IGossipJob?> TriggerScheduleAsync(string name, CancellationToken cancel = default);

    /// <summary>Removes a schedule. The jobs that it has enqueued stay.</summary>
    /// <returns>False if there is no such schedule.</returns>
    Task<bool> RemoveScheduleAsync(string name, CancellationToken cancel = default);
}

/// <summary>Which page of jobs or schedules to list.</summary>
public sealed record JobQuery
{
    /// <summary>The most entries on the page, from 1 to 1,000. Default: 50.</summary>
    public int Limit { get; init; } = 50;

    /// <summary><see cref="JobPage{T}.Next"/> of the previous page.</summary>
    public string? Cursor { get; init; }

    /// <summary>
    /// Text whose first 200 bytes the id or name, the key, the last error or its causes must contain, in any case. One page searches
    /// about 50,000 entries, so it can be empty although more follow.
    /// </summary>
    public string? Search { get; init; }

    /// <summary>Each word of <see cref="Search"/> must occur, in any order and any of those texts.</summary>
    internal bool MatchesWords { get; init; }
}

/// <summary>A page of jobs or schedules.</summary>
/// <param name="Next">The cursor of the next page; null on the last.</param>
public sealed record JobPage<T>(IReadOnlyList<T> Items, string? Next);
