using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;

namespace Gossip;

/// <summary>The calls of <see cref="IGossipOutbox"/> for a <see cref="QueueName{TItem}"/>.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in their required parameters or type arguments.")]
public static class TypedOutboxExtensions
{
    /// <inheritdoc cref="IGossipOutbox.EnqueueAsync"/>
    public static Task<string> EnqueueAsync<TItem>(
        this IGossipOutbox outbox, DbContext context, QueueName<TItem> queue, TItem item, EnqueueOptions? options = null,
        CancellationToken cancel = default) =>
        outbox.EnqueueAsync(context, queue.Name, item, options, cancel);

    /// <inheritdoc cref="IGossipOutbox.EnqueueAsync"/>
    public static string Enqueue<TItem>(
        this IGossipOutbox outbox, DbContext context, QueueName<TItem> queue, TItem item, EnqueueOptions? options = null) =>
        outbox.Enqueue(context, queue.Name, item, options);

    /// <inheritdoc cref="IGossipOutbox.EnqueueAsync"/>
    public static Task<string> EnqueueAsync<TItem, TResult>(
        this IGossipOutbox outbox, DbContext context, QueueName<TItem, TResult> queue, TItem item, EnqueueOptions? options = null,
        CancellationToken cancel = default) =>
        outbox.EnqueueAsync(context, queue.Name, item, options, cancel);

    /// <inheritdoc cref="IGossipOutbox.EnqueueAsync"/>
    public static string Enqueue<TItem, TResult>(
        this IGossipOutbox outbox, DbContext context, QueueName<TItem, TResult> queue, TItem item, EnqueueOptions? options = null) =>
        outbox.Enqueue(context, queue.Name, item, options);

    /// <inheritdoc cref="IGossipOutbox.EnqueueAsync"/>
    public static Task<string> EnqueueAsync(
        this IGossipOutbox outbox, DbContext context, QueueName queue, EnqueueOptions? options = null,
        CancellationToken cancel = default) =>
        outbox.EnqueueAsync(context, queue.Name, QueueName.NoItem, options, cancel);

    /// <inheritdoc cref="IGossipOutbox.EnqueueAsync"/>
    public static string Enqueue(this IGossipOutbox outbox, DbContext context, QueueName queue, EnqueueOptions? options = null) =>
        outbox.Enqueue(context, queue.Name, QueueName.NoItem, options);
}
