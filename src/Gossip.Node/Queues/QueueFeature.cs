using System.Collections.Concurrent;
using Gossip.Core.Ports;
using Gossip.Core.Queues;
using Gossip.Node.Features;

namespace Gossip.Node.Queues;

/// <summary>Connects the host app's handlers and calls to the node's queues. Every node has it, because any node may hold items.</summary>
sealed class QueueFeature : IHostFeature
{
    readonly FeatureContext context;
    readonly Lazy<QueueJson> json;
    readonly Dictionary<string, QueueRunner> runners;

    /// <summary>By queue: until its options are stored, an item would be placed by the defaults.</summary>
    readonly ConcurrentDictionary<string, Task> declared = new(StringComparer.Ordinal);
    volatile bool hasEnded;

    public QueueFeature(FeatureContext context)
    {
        this.context = context;
        json = new Lazy<QueueJson>(() => new QueueJson(context.Options.Queues.Json, context.Options.Legacy));
        Metrics = new QueueMetrics(context.Meter.Meter);
        Caller = new QueueCaller(context.Loop.AskAsync);
        Handover = new QueueHandover(context);
        runners = context.Options.Queues.Handlers.ToDictionary(
            queue => queue.Key, queue => new QueueRunner(queue.Key, queue.Value, context, Json, Metrics), StringComparer.Ordinal);
    }

    public QueueJson Json => json.Value;

    public QueueMetrics Metrics { get; }

    public QueueCaller Caller { get; }

    public QueueHandover Handover { get; }

    public bool HasEnded => hasEnded;

    TimeSpan Grace => context.Options.LeaveWithin / 4;

    public void Start()
    {
        foreach (var runner in runners.Values) runner.Serve();
        foreach (var (queue, handler) in context.Options.Queues.Handlers)
        {
            var spec = handler.Options.ToSpec();
            var stored = context.App.Run(() => QueueDeclarer.DeclareAsync(queue, spec, context));
            if (!spec.Matches(QueueSpec.Default)) declared[queue] = stored;
        }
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
        _ = ReleaseRunsAsync();
        _ = Handover.WarnWhileSlowAsync();
    }

    /// <summary>Frees running items for other hosts, unless a request in flight may be waiting for one of them.</summary>
    async Task ReleaseRunsAsync()
    {
        await Task.Delay(Grace, context.App.Time).ConfigureAwait(false);
        if (Caller.HasWatches) return;
        foreach (var runner in runners.Values) runner.CancelRunning();
    }

    public async Task StopAsync(CancellationToken timeout)
    {
        await context.Loop.AskAsync(new ServeWaitingCallers(IsOn: false), CancellationToken.None).ConfigureAwait(false);
        await Task.WhenAll(runners.Values.Select(runner => runner.StopAsync(Grace, timeout))).ConfigureAwait(false);
        Task handover = context.Loop.AskAsync(new HandOverQueues(), timeout);
        await handover.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void OnLoopEnded()
    {
        hasEnded = true;
        foreach (var runner in runners.Values) runner.CancelAll();
    }

    /// <exception cref="QueueException">No response came.</exception>
    public async Task<QueueReply> CallAsync(string queue, QueueCall call, CancellationToken cancel)
    {
        try
        {
            if (declared.TryGetValue(queue, out var stored))
                await stored.WaitAsync(QueueClient.Timeout, context.App.Time, cancel).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw QueueCaller.Unavailable(queue, "its options are not stored yet. Check this host's network and disk");
        }
        return await Caller.CallAsync(new CallQueue(queue, call), cancel).ConfigureAwait(false);
    }
}
