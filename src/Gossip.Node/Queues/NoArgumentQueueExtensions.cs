using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Gossip.Node;

namespace Gossip;

/// <summary><c>AddQueue</c>, enqueues and schedules for a <see cref="QueueName"/>, whose jobs have no argument.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in their required parameters or type arguments.")]
public static class NoArgumentQueueExtensions
{
    /// <summary>Lets this host run the jobs of a queue with a delegate.</summary>
    public static GossipOptions AddQueue(
        this GossipOptions gossip, QueueName queue, Func<QueueContext, CancellationToken, Task> handle,
        Action<QueueOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(handle);
        return GossipQueueExtensions.AddHandler(gossip, queue.Name, [typeof(string)], configure, async (_, body, context, stop) =>
        {
            RejectArgument(body, context);
            await handle(context, stop);
            return [];
        });
    }

    /// <summary>Lets this host run the jobs of a queue with a delegate, which returns a result for each.</summary>
    public static GossipOptions AddQueue<TResult>(
        this GossipOptions gossip, QueueName queue, Func<QueueContext, CancellationToken, Task<TResult>> handle,
        Action<QueueOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(handle);
        Type[] types = [typeof(string), typeof(TResult)];
        return GossipQueueExtensions.AddHandler(gossip, queue.Name, types, configure, async (json, body, context, stop) =>
        {
            RejectArgument(body, context);
            return GossipQueueExtensions.WriteResult(json, await handle(context, stop));
        });
    }

    /// <summary>Lets this host run the jobs of a queue with a class.</summary>
    public static GossipOptions AddQueue<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        this GossipOptions gossip, QueueName queue, Action<QueueOptions>? configure = null)
        where THandler : class, IQueueHandler =>
        gossip.AddQueue(
            queue,
            (context, stop) => HostApp.CallAsync<THandler>(context.Services, handler => handler.HandleAsync(context, stop)),
            configure);

    /// <summary>Enqueues a job without an argument. Returns when two hosts have it on disk, or one if there is no other.</summary>
    /// <exception cref="QueueException">The queue is full, or no response came.</exception>
    public static Task<IGossipJob> EnqueueAsync(this IGossipQueues queues, QueueName queue, CancellationToken cancel = default) =>
        queues.EnqueueAsync(queue.Name, QueueName.NoItem, cancel);

    /// <inheritdoc cref="EnqueueAsync(IGossipQueues, QueueName, CancellationToken)"/>
    public static Task<IGossipJob> EnqueueAsync(
        this IGossipQueues queues, QueueName queue, EnqueueOptions options, CancellationToken cancel = default) =>
        queues.EnqueueAsync(queue.Name, QueueName.NoItem, options, cancel);

    /// <inheritdoc cref="EnqueueAsync(IGossipQueues, QueueName, CancellationToken)"/>
    public static Task<IGossipJob<TResult>> EnqueueAsync<TResult>(
        this IGossipQueues queues, QueueName queue, CancellationToken cancel = default) =>
        queues.EnqueueAsync<string?, TResult>(queue.Name, QueueName.NoItem, cancel);

    /// <inheritdoc cref="EnqueueAsync(IGossipQueues, QueueName, CancellationToken)"/>
    public static Task<IGossipJob<TResult>> EnqueueAsync<TResult>(
        this IGossipQueues queues, QueueName queue, EnqueueOptions options, CancellationToken cancel = default) =>
        queues.EnqueueAsync<string?, TResult>(queue.Name, QueueName.NoItem, options, cancel);

    /// <inheritdoc cref="IGossipJobs.ScheduleAsync{TItem}(string, string, string, TItem, CancellationToken)"/>
    public static Task<JobSchedule> ScheduleAsync(
        this IGossipJobs jobs, string name, string cron, QueueName queue, CancellationToken cancel = default) =>
        jobs.ScheduleAsync(name, cron, queue.Name, QueueName.NoItem, cancel);

    /// <inheritdoc cref="IGossipJobs.ScheduleAsync{TItem}(string, string, string, TItem, CancellationToken)"/>
    public static Task<JobSchedule> ScheduleAsync(
        this IGossipJobs jobs, string name, string cron, QueueName queue, JobScheduleOptions options, CancellationToken cancel = default) =>
        jobs.ScheduleAsync(name, cron, queue.Name, QueueName.NoItem, options, cancel);

    /// <summary>A job that was meant for one customer must not run as one for all. An empty object has nothing to lose.</summary>
    static void RejectArgument(ReadOnlyMemory<byte> body, QueueContext context)
    {
        if (body.Span.SequenceEqual("null"u8) || body.Span.SequenceEqual("{}"u8)) return;
        throw new JsonException($"The job has an argument, but the handler of queue {context.Queue} takes none. "
            + "Enqueue it without one, or give jobs with an argument a queue of their own.");
    }
}
