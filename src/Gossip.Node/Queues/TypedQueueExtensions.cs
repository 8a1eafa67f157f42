using System.Diagnostics.CodeAnalysis;

namespace Gossip;

/// <summary><c>AddQueue</c> and the calls of <see cref="IGossipQueues"/> for a <see cref="QueueName{TItem}"/>.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in their required parameters or type arguments.")]
public static class TypedQueueExtensions
{
    const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    /// <summary>Lets this host run the items of a queue with a delegate.</summary>
    public static GossipOptions AddQueue<TItem>(
        this GossipOptions gossip, QueueName<TItem> queue, Func<TItem, QueueContext, CancellationToken, Task> handle,
        Action<QueueOptions>? configure = null) =>
        gossip.AddQueue(queue.Name, handle, configure);

    /// <summary>Lets this host run the items of a queue with a class.</summary>
    public static GossipOptions AddQueue<TItem, [DynamicallyAccessedMembers(Constructors)] THandler>(
        this GossipOptions gossip, QueueName<TItem> queue, Action<QueueOptions>? configure = null)
        where THandler : class, IQueueHandler<TItem> =>
        gossip.AddQueue<TItem, THandler>(queue.Name, configure);

    /// <summary>Lets this host run the items of a queue with a delegate, which returns a result for each.</summary>
    public static GossipOptions AddQueue<TItem, TResult>(
        this GossipOptions gossip, QueueName<TItem, TResult> queue, Func<TItem, QueueContext, CancellationToken, Task<TResult>> handle,
        Action<QueueOptions>? configure = null) =>
        gossip.AddQueue(queue.Name, handle, configure);

    /// <summary>Lets this host run the items of a queue with a class, which returns a result for each.</summary>
    public static GossipOptions AddQueue<TItem, TResult, [DynamicallyAccessedMembers(Constructors)] THandler>(
        this GossipOptions gossip, QueueName<TItem, TResult> queue, Action<QueueOptions>? configure = null)
        where THandler : class, IQueueHandler<TItem, TResult> =>
        gossip.AddQueue<TItem, TResult, THandler>(queue.Name, configure);

    /// <inheritdoc cref="IGossipQueues.EnqueueAsync{TItem}(string, TItem, CancellationToken)"/>
    public static Task<IGossipJob> EnqueueAsync<TItem>(
        this IGossipQueues queues, QueueName<TItem> queue, TItem item, CancellationToken cancel = default) =>
        queues.EnqueueAsync(queue.Name, item, cancel);

    /// <inheritdoc cref="IGossipQueues.EnqueueAsync{TItem}(string, TItem, CancellationToken)"/>
    public static Task<IGossipJob> EnqueueAsync<TItem>(
        this IGossipQueues queues, QueueName<TItem> queue, TItem item, EnqueueOptions options, CancellationToken cancel = default) =>
        queues.EnqueueAsync(queue.Name, item, options, cancel);

    /// <inheritdoc cref="IGossipQueues.EnqueueManyAsync"/>
    public static Task<IReadOnlyList<IGossipJob>> EnqueueManyAsync<TItem>(
        this IGossipQueues queues, QueueName<TItem> queue, IEnumerable<TItem> items, Func<TItem, EnqueueOptions>? options = null,
        CancellationToken cancel = default) =>
        queues.EnqueueManyAsync(queue.Name, items, options, cancel);

    /// <inheritdoc cref="IGossipQueues.EnqueueAsync{TItem, TResult}(string, TItem, CancellationToken)"/>
    public static Task<IGossipJob<TResult>> EnqueueAsync<TItem, TResult>(
        this IGossipQueues queues, QueueName<TItem, TResult> queue, TItem item, CancellationToken cancel = default) =>
        queues.EnqueueAsync<TItem, TResult>(queue.Name, item, cancel);

    /// <inheritdoc cref="IGossipQueues.EnqueueAsync{TItem, TResult}(string, TItem, CancellationToken)"/>
    public static Task<IGossipJob<TResult>> EnqueueAsync<TItem, TResult>(
        this IGossipQueues queues, QueueName<TItem, TResult> queue, TItem item, EnqueueOptions options,
        CancellationToken cancel = default) =>
        queues.EnqueueAsync<TItem, TResult>(queue.Name, item, options, cancel);

    /// <inheritdoc cref="IGossipQueues.EnqueueManyAsync"/>
    public static Task<IReadOnlyList<IGossipJob>> EnqueueManyAsync<TItem, TResult>(
        this IGossipQueues queues, QueueName<TItem, TResult> queue, IEnumerable<TItem> items, Func<TItem, EnqueueOptions>? options = null,
        CancellationToken cancel = default) =>
        queues.EnqueueManyAsync(queue.Name, items, options, cancel);

    /// <inheritdoc cref="IGossipQueues.CancelAsync"/>
    public static Task<bool> CancelAsync(this IGossipQueues queues, IQueueName queue, string id, CancellationToken cancel = default) =>
        queues.CancelAsync(queue.Name, id, cancel);

    /// <inheritdoc cref="IGossipQueues.RetryDeadLetterAsync"/>
    public static Task<bool> RetryDeadLetterAsync(
        this IGossipQueues queues, IQueueName queue, string id, CancellationToken cancel = default) =>
        queues.RetryDeadLetterAsync(queue.Name, id, cancel);

    /// <inheritdoc cref="IGossipQueues.DeleteDeadLetterAsync"/>
    public static Task<bool> DeleteDeadLetterAsync(
        this IGossipQueues queues, IQueueName queue, string id, CancellationToken cancel = default) =>
        queues.DeleteDeadLetterAsync(queue.Name, id, cancel);

    /// <inheritdoc cref="IGossipQueues.RetryDeadLettersAsync"/>
    public static Task<int> RetryDeadLettersAsync(
        this IGossipQueues queues, IQueueName queue, string? search = null, CancellationToken cancel = default) =>
        queues.RetryDeadLettersAsync(queue.Name, search, cancel);

    /// <inheritdoc cref="IGossipQueues.DeleteDeadLettersAsync"/>
    public static Task<int> DeleteDeadLettersAsync(
        this IGossipQueues queues, IQueueName queue, string? search = null, CancellationToken cancel = default) =>
        queues.DeleteDeadLettersAsync(queue.Name, search, cancel);

    /// <inheritdoc cref="IGossipQueues.GetDeadLettersAsync"/>
    public static IAsyncEnumerable<DeadLetter> GetDeadLettersAsync(
        this IGossipQueues queues, IQueueName queue, CancellationToken cancel = default) =>
        queues.GetDeadLettersAsync(queue.Name, cancel);
}
