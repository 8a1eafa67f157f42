using System.Diagnostics.CodeAnalysis;
using Gossip.Core.Queues;
using Gossip.Node.Queues;

namespace Gossip;

/// <summary>
/// Enqueues items for the hosts that have called <c>AddQueue</c>. This host needs no handler. Items run at least once, in no particular
/// order unless they have a key. Thread-safe. A call before the host runs starts the node.
/// </summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in their required parameters or type arguments.")]
public interface IGossipQueues
{
    /// <summary>Returns when two hosts have the item on disk, or one if there is no other.</summary>
    /// <param name="queue">A DNS label. If no host handles it yet, the item waits for one.</param>
    /// <param name="item">Serialized as JSON, to at most 256 KiB.</param>
    /// <param name="cancel">Ends the wait. The item may have been stored anyway.</param>
    /// <exception cref="QueueException">The item is too large, the queue is full, or no response came.</exception>
    Task<IGossipJob<TResult>> EnqueueAsync<TItem, TResult>(string queue, TItem item, CancellationToken cancel = default);

    /// <inheritdoc cref="EnqueueAsync{TItem, TResult}(string, TItem, CancellationToken)"/>
    Task<IGossipJob<TResult>> EnqueueAsync<TItem, TResult>(
        string queue, TItem item, EnqueueOptions options, CancellationToken cancel = default);

    /// <inheritdoc cref="EnqueueAsync{TItem, TResult}(string, TItem, CancellationToken)"/>
    Task<IGossipJob> EnqueueAsync<TItem>(string queue, TItem item, CancellationToken cancel = default);

    /// <inheritdoc cref="EnqueueAsync{TItem, TResult}(string, TItem, CancellationToken)"/>
    Task<IGossipJob> EnqueueAsync<TItem>(string queue, TItem item, EnqueueOptions options, CancellationToken cancel = default);

    /// <summary>
    /// Enqueues the items in batches, and returns their jobs in the same order. If one is invalid, none is stored. But it is no
    /// transaction: after another error some may be stored, so give them ids and repeat the call.
    /// </summary>
    /// <param name="options">For each item.</param>
    async Task<IReadOnlyList<IGossipJob>> EnqueueManyAsync<TItem>(
        string queue, IEnumerable<TItem> items, Func<TItem, EnqueueOptions>? options = null, CancellationToken cancel = default)
    {
        List<IGossipJob> jobs = [];
        foreach (var item in items) jobs.Add(await EnqueueAsync(queue, item, options?.Invoke(item) ?? new(), cancel).ConfigureAwait(false));
        return jobs;
    }

    /// <summary>Removes a waiting item, or cancels the token of a running one. The item is not retried, and its id is free again.</summary>
    /// <returns>False if no item with that id waits or runs.</returns>
    Task<bool> CancelAsync(string queue, string id, CancellationToken cancel = default);

    /// <summary>Lists the items that have used up their attempts. They are kept until they are retried or deleted.</summary>
    IAsyncEnumerable<DeadLetter> GetDeadLettersAsync(string queue, CancellationToken cancel = default);

    /// <summary>Puts a dead letter back into its queue, with all its attempts.</summary>
    /// <returns>False if there is no dead letter with that id.</returns>
    Task<bool> RetryDeadLetterAsync(string queue, string id, CancellationToken cancel = default);

    /// <summary>Deletes a dead letter. Its id is free again.</summary>
    /// <returns>False if there is no dead letter with that id.</returns>
    Task<bool> DeleteDeadLetterAsync(string queue, string id, CancellationToken cancel = default);

    /// <summary>Puts all dead letters back into their queue, or those that match a search. After an error, repeat the call.</summary>
    /// <param name="search">At most 200 bytes that the id, name, key, last error or its causes must contain, in any case.</param>
    /// <returns>How many.</returns>
    Task<int> RetryDeadLettersAsync(string queue, string? search = null, CancellationToken cancel = default) =>
        DeadLetters.ChangeEachAsync(GetDeadLettersAsync(queue, cancel), search, id => RetryDeadLetterAsync(queue, id, cancel));

    /// <summary>Deletes all dead letters, or those that match a search. After an error, repeat the call.</summary>
    /// <inheritdoc cref="RetryDeadLettersAsync"/>
    Task<int> DeleteDeadLettersAsync(string queue, string? search = null, CancellationToken cancel = default) =>
        DeadLetters.ChangeEachAsync(GetDeadLettersAsync(queue, cancel), search, id => DeleteDeadLetterAsync(queue, id, cancel));
}

/// <summary>How one item is enqueued.</summary>
public sealed class EnqueueOptions
{
    /// <summary>
    /// An id against duplicates, of at most 200 bytes. While the queue remembers an item with this id, the enqueue returns that item's
    /// job: until <see cref="QueueOptions.Retention"/> after it has succeeded, unless <see cref="UniqueWhileActive"/> is set.
    /// </summary>
    public string? Id { get; init; }

    /// <summary>
    /// What the dashboard and <see cref="JobInfo.Name"/> call the job, in at most 200 bytes. It need not be unique. Those who may not
    /// see payloads see it too.
    /// </summary>
    public string? Name { get; init; }

    /// <summary>
    /// Enqueues the item unless a job with its <see cref="Id"/> is waiting or running, which includes delays and retries. An earlier
    /// success or failure does not count. Dead letters with the id stay.
    /// </summary>
    public bool UniqueWhileActive { get; init; }

    /// <summary>For middleware and the handler, such as a tenant. Names are case-sensitive. Up to 8 KiB of UTF-8 in all.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = JobHeaders.None;

    /// <summary>The item does not start earlier. At most 3,650 days.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>In place of <see cref="Delay"/>: the item does not start before this time. One in the past means now.</summary>
    public DateTimeOffset? RunAt { get; init; }

    /// <summary>
    /// Items of one queue with the same key run one at a time, in the order of their enqueues. One that is delayed or waits for a retry
    /// holds up those behind it; a dead letter does not. At most 200 bytes.
    /// </summary>
    public string? Key { get; init; }

    /// <summary>Of the items that may start, those with the highest priority go first. From -100,000 to 100,000. Default: 0.</summary>
    public int Priority { get; init; }

    /// <summary>
    /// Up to 1,000 jobs of any queue that must succeed before the item starts. It keeps waiting while one is a dead letter, and is
    /// cancelled when one is cancelled or deleted.
    /// </summary>
    public IReadOnlyList<IGossipJob> After { get; init; } = [];

    /// <summary>
    /// Jobs that must end before the item starts, in any way: by succeeding, becoming a dead letter, or being cancelled or lost. With
    /// those of <see cref="After"/>, up to 1,000.
    /// </summary>
    public IReadOnlyList<IGossipJob> AfterEnded { get; init; } = [];

    /// <exception cref="ArgumentOutOfRangeException">The time is too far ahead.</exception>
    internal TimeSpan DelayFrom(DateTimeOffset now)
    {
        if (RunAt is not { } time) return Delay;
        return (time - now).TotalMilliseconds <= QueueCodec.MaxDuration
            ? time - now
            : throw new ArgumentOutOfRangeException(nameof(RunAt), time, "RunAt must be at most 3,650 days ahead");
    }
}

/// <summary>An item that has used up its attempts.</summary>
/// <param name="Id">The item's id.</param>
/// <param name="Json">The serialized item. It is text because it may be the reason for the failure.</param>
/// <param name="Attempts">How often its handler failed.</param>
/// <param name="Error">The type and message of the last exception.</param>
/// <param name="FailedAt">When the last attempt ended.</param>
public sealed record DeadLetter(string Id, string Json, int Attempts, string Error, DateTimeOffset FailedAt)
{
    /// <summary>The job's headers. A retry keeps them.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = JobHeaders.None;
}
