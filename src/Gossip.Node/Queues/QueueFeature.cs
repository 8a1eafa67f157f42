using System.Collections.Concurrent;
using Gossip.Core.Ports;
using Gossip.Core.Queues;
using Gossip.Core.Shutdown;
using Gossip.Node.Features;
using Gossip.Node.Loop;

namespace Gossip.Node.Queues;

/// <summary>Connects the host app's handlers and calls to the node's queues. Every node has it, because any node may hold items.</summary>
sealed class QueueFeature : IHostFeature
{
    readonly FeatureContext context;
    readonly ClusterTime time;
    readonly Lazy<QueueJson> json;
    readonly Dictionary<string, QueueRunner> runners;

    /// <summary>By queue: until its options are stored, an item would be placed by the defaults.</summary>
    readonly ConcurrentDictionary<string, Task> declared = new(StringComparer.Ordinal);
    volatile bool hasEnded;

    public QueueFeature(FeatureContext context)
    {
        this.context = context;
        time = new ClusterTime(() => context.Loop);
        json = new Lazy<QueueJson>(() => new QueueJson(context.Options.Queues.Json));
        Metrics = new QueueMetrics(context.Meter.Meter);
        Caller = new QueueCaller(context.Loop.AskAsync);
        runners = context.Options.Queues.Handlers.ToDictionary(
            queue => queue.Key, queue => new QueueRunner(queue.Key, queue.Value, context, Json, Metrics), StringComparer.Ordinal);
    }

    public QueueJson Json => json.Value;

    public QueueMetrics Metrics { get; }

    public QueueCaller Caller { get; }

    public DateTimeOffset Now => time.GetUtcNow();
    public bool HasEnded => hasEnded;
    public bool HasHandlers => runners.Count > 0;

    public void Start()
    {
        if (HasHandlers) _ = LimitRunsAsync();
        if (HasHandlers) QueuePriorities.Warn(context.Options.Queues.Handlers, context.Options.MaxConcurrentJobs, context.App.Logger);
        foreach (var runner in runners.Values) runner.Serve();
        foreach (var (queue, handler) in context.Options.Queues.Handlers)
        {
            var spec = handler.Options.ToSpec();
            var stored = context.App.Run(() => QueueDeclarer.DeclareAsync(queue, spec, context));
            if (!spec.Matches(QueueSpec.Default)) declared[queue] = stored;
        }
    }

    /// <summary>A node that has started before its host takes no items, because they could not run yet.</summary>
    async Task LimitRunsAsync()
    {
        if (!context.App.Ready.IsCompleted)
        {
            await context.Loop.AskAsync(new LimitRuns(0), CancellationToken.None).ConfigureAwait(false);
            await context.App.Ready.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await context.Loop.AskAsync(new LimitRuns(context.Options.MaxConcurrentJobs), CancellationToken.None).ConfigureAwait(false);
    }

    public void OnEvent(HostEvent hostEvent)
    {
        if (hostEvent is RunItem run) runners[run.Queue].Start(run.Item);
        else if (hostEvent is CancelRun cancel) runners[cancel.Queue].Cancel(cancel.Key);
        else if (hostEvent is QueueCounted count) Metrics.Set(count);
    }

    public void BeginStop()
    {
        _ = context.Loop.AskAsync(new ServeWaitingCallers(IsOn: true), CancellationToken.None);
        if (HasHandlers) _ = ReleaseRunsAsync();
    }

    /// <summary>Frees running items for other hosts, unless a request in flight may be waiting for one of them.</summary>
    async Task ReleaseRunsAsync()
    {
        await Task.Delay(context.Shutdown.Jobs, context.App.Time).ConfigureAwait(false);
        if (Caller.HasWatches) return;
        foreach (var runner in runners.Values) runner.CancelRunning();
    }

    /// <summary>Follows <see cref="BeginStop"/>. Lets the running items finish, and cancels those that take too long.</summary>
    /// <param name="hurry">The host's shutdown timeout.</param>
    public async Task DrainAsync(ShutdownStep.FinishJobs step, CancellationToken hurry)
    {
        if (!HasHandlers) return;
        var deadline = hasEnded ? Task.CompletedTask : Task.Delay(step.Timeout, context.App.Time, CancellationToken.None);
        // A running item may await another, for which this host has the only handler.
        await Task.WhenAll(runners.Values.Select(runner => runner.FinishAsync(deadline, hurry))).ConfigureAwait(false);
        await context.Loop.AskAsync(new ServeWaitingCallers(IsOn: false), CancellationToken.None).ConfigureAwait(false);
        await Task.WhenAll(runners.Values.Select(runner => runner.StopAsync(deadline, step.Grace, hurry))).ConfigureAwait(false);
    }

    /// <summary>Completes when no item runs here that holds a key, or counts towards a limit of the whole cluster.</summary>
    public Task ExclusiveRuns() => hasEnded ? Task.CompletedTask : Task.WhenAll(runners.Values.Select(runner => runner.ExclusiveRuns()));

    public void OnLoopEnded()
    {
        hasEnded = true;
        foreach (var runner in runners.Values) runner.CancelAll();
    }

    /// <exception cref="QueueException">No response came.</exception>
    public Task<QueueReply> CallAsync(string queue, QueueCall call, CancellationToken cancel) =>
        declared.TryGetValue(queue, out var stored) && !stored.IsCompletedSuccessfully
            ? CallAfterAsync(stored, queue, call, cancel)
            : Caller.CallAsync(new CallQueue(queue, call), cancel);

    async Task<QueueReply> CallAfterAsync(Task stored, string queue, QueueCall call, CancellationToken cancel)
    {
        try
        {
            await stored.WaitAsync(QueueClient.Timeout, context.App.Time, cancel).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw QueueCaller.Unavailable(queue, "its options are not stored yet. Check this host's network and disk");
        }
        return await Caller.CallAsync(new CallQueue(queue, call), cancel).ConfigureAwait(false);
    }
}
