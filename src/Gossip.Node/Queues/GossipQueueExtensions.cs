using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Gossip.Node;
using Gossip.Node.Queues;

namespace Gossip;

/// <summary>Registers the handlers of queues.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in their required parameters or type arguments.")]
public static class GossipQueueExtensions
{
    const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    /// <summary>Lets this host run the items of a queue, and return a result for each. The same name again replaces the handler.</summary>
    /// <param name="name">A DNS label.</param>
    /// <param name="handle">As <see cref="IQueueHandler{TItem, TResult}.HandleAsync"/>. Its result may take 256 KiB as JSON.</param>
    public static GossipOptions AddQueue<TItem, TResult>(
        this GossipOptions gossip, string name, Func<TItem, QueueContext, CancellationToken, Task<TResult>> handle,
        Action<QueueOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(handle);
        return AddHandler(gossip, name, [typeof(TItem), typeof(TResult)], configure,
            async (json, body, context, stop) => WriteResult(json, await handle(json.Read<TItem>(body), context, stop)));
    }

    /// <summary>Lets this host run the items of a queue. The same name again replaces the handler.</summary>
    /// <param name="name">A DNS label.</param>
    /// <param name="handle">As <see cref="IQueueHandler{TItem}.HandleAsync"/>.</param>
    public static GossipOptions AddQueue<TItem>(
        this GossipOptions gossip, string name, Func<TItem, QueueContext, CancellationToken, Task> handle,
        Action<QueueOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(handle);
        return AddHandler(gossip, name, [typeof(TItem)], configure, async (json, body, context, stop) =>
        {
            await handle(json.Read<TItem>(body), context, stop);
            return [];
        });
    }

    /// <summary>Lets this host run the items of a queue with a class, which returns a result for each.</summary>
    /// <param name="name">A DNS label.</param>
    public static GossipOptions AddQueue<TItem, TResult, [DynamicallyAccessedMembers(Constructors)] THandler>(
        this GossipOptions gossip, string name, Action<QueueOptions>? configure = null)
        where THandler : class, IQueueHandler<TItem, TResult> =>
        gossip.AddQueue<TItem, TResult>(name, async (item, context, stop) =>
        {
            TResult result = default!;
            await HostApp.CallAsync<THandler>(context.Services, async handler => result = await handler.HandleAsync(item, context, stop));
            return result;
        }, configure);

    /// <summary>Lets this host run the items of a queue with a class.</summary>
    /// <param name="name">A DNS label.</param>
    public static GossipOptions AddQueue<TItem, [DynamicallyAccessedMembers(Constructors)] THandler>(
        this GossipOptions gossip, string name, Action<QueueOptions>? configure = null)
        where THandler : class, IQueueHandler<TItem> =>
        gossip.AddQueue<TItem>(
            name,
            (item, context, stop) => HostApp.CallAsync<THandler>(context.Services, handler => handler.HandleAsync(item, context, stop)),
            configure);

    /// <summary>
    /// Sets how items, results and durable state are serialized. An app that is trimmed or compiled ahead of time passes the
    /// <c>Options</c> of its <c>JsonSerializerContext</c>. Strings, common numbers and GUIDs work without.
    /// </summary>
    public static GossipOptions UseQueueJson(this GossipOptions gossip, JsonSerializerOptions json)
    {
        ArgumentNullException.ThrowIfNull(json);
        gossip.Queues.Json = json;
        return gossip;
    }

    /// <summary>
    /// Adds a hook that sets headers on each job that this host's app enqueues, adds to an outbox, or schedules. Hooks run within that
    /// call, in the order in which they were added. If one throws, so does the call, and nothing is stored.
    /// </summary>
    public static GossipOptions OnEnqueue(this GossipOptions gossip, Action<EnqueueContext> hook)
    {
        ArgumentNullException.ThrowIfNull(hook);
        gossip.Queues.Hooks.Add(hook);
        return gossip;
    }

    /// <summary>The handler has done its work, and another attempt would only repeat that.</summary>
    internal static byte[] WriteResult<TResult>(QueueJson json, TResult result)
    {
        try
        {
            return json.Write(result, reader: QueueType<TResult>.IsDeclared ? typeof(TResult) : null);
        }
        catch (NotSupportedException error)
        {
            throw new PermanentFailureException($"the handler has returned, but its result cannot be stored: {error.Message}", error);
        }
    }

    internal static GossipOptions AddHandler(
        GossipOptions gossip, string name, Type[] types, Action<QueueOptions>? configure, HandleItem handle)
    {
        var options = new QueueOptions();
        configure?.Invoke(options);
        gossip.Queues.Handlers[name] = new QueueHandler(options, types, handle);
        return gossip;
    }
}
