using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Gossip.Core.Instances;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node.Features;
using Gossip.Node.Locks;
using Gossip.Node.Queues;
using Gossip.Node.State;
using Gossip.Node.Work;
using Gossip.Node.Workloads;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Instances;

/// <summary>Runs the app's code for the pods of instances, under their locks if they are exclusive.</summary>
sealed partial class InstanceFeature(FeatureContext context, LockFeature locks, StateFeature state, LocalInstances local) : IHostFeature
{
    static readonly TimeSpan CountTimeout = TimeSpan.FromMilliseconds(200);

    readonly ConcurrentDictionary<string, int> runs = new(StringComparer.Ordinal);
    volatile InstanceSetCount[] counts = [];

    public QueueJson Json => field ??= new QueueJson(context.Options.Queues.Json);

    public StartReporter.Budget SlowStarts { get; } = new(context.App.Time);

    public void Start()
    {
        foreach (var workload in context.Options.Workloads.Values.Where(one => one.Instances is not null)) runs.TryAdd(workload.Name, 0);
        if (runs.IsEmpty) return;
        var meter = context.Meter.Meter;
        meter.CreateObservableGauge("gossip.instances", CountStates, "{instance}", "instances in the cluster, by state");
        meter.CreateObservableGauge("gossip.instances.local", CountRuns, "{instance}", "instances that run on this host");
    }

    public async Task<WorkResult> RunAsync(
        Workload workload, ContainerStart start, InstanceRun? run, StartReporter reporter, CancellationToken stop)
    {
        // The instance was stopped a moment ago, and its pod is about to be.
        if (run is null || start.Instance is not { } instance) return new WorkResult(WorkOutcome.Interrupted);
        reporter.WaitsFor("its lock, which needs a majority of the voters and the end of its previous run");
        try
        {
            await using var held = workload.Instances!.Options.Exclusive
                ? await locks.AcquireForWorkAsync(LockScope.Instance, run.Id.Hash, fastFailover: false, stop)
                : null;
            using var owned = held is null ? null : CancellationTokenSource.CreateLinkedTokenSource(stop, held.Lost);
            var token = owned?.Token ?? stop;
            reporter.WaitsFor("the app's start, its middleware, or its turn after a crash of its host");
            var running = context.Runner.RunAsync(RunOf(workload.Instances, run, start, held, reporter), token);
            if (held is null) return await running;

            // Code that ignores its token must not keep the lock from its successor.
            await ((Task)running).WaitAsync(token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return await EndAsync(running, run).WaitAsync(workload.Options.StopWithin, context.App.Time, CancellationToken.None);
        }
        catch (Exception ended) when (ended is OperationCanceledException or TimeoutException)
        {
            if (ended is TimeoutException) LogAbandoned(context.App.Logger, workload.Name, ShownText.Of(instance.Key));
            return new WorkResult(WorkOutcome.Interrupted);
        }
    }

    /// <summary>The handlers of routed requests use the run's objects, so the lock covers them too.</summary>
    static async Task<WorkResult> EndAsync(Task<WorkResult> running, InstanceRun run)
    {
        var result = await running;
        await run.WaitForHandlersAsync();
        return result;
    }

    WorkRun RunOf(InstanceHandler handler, InstanceRun run, ContainerStart start, IGossipLock? held, StartReporter reporter)
    {
        var (key, argument, isRerun) = start.Instance!;
        var name = run.Id.Set;
        var logger = context.App.LoggerOf($"Gossip.Instance.{name}");
        return new WorkRun(WorkKind.Instance, name, key, start.Attempt + 1, logger)
        {
            Part = run.Id.PodNameFor(key),
            CountsCrashes = isRerun,
            Timeout = handler.Options.Timeout,
            Code = CallAsync,
            LogEnd = end =>
            {
                if (end.Error is not null) LogFailed(logger, name, ShownText.Of(key), end.Error);
            },
        };

        async Task CallAsync(IServiceProvider services, CancellationToken stop)
        {
            LogStarting(logger, name, ShownText.Of(key));
            var instance = new InstanceContext
            {
                Name = name,
                Key = key,
                FencingToken = held?.FencingToken ?? 0,
                Node = context.Node,
                Services = services,
                Logger = logger,
                State = held is null ? DurableState.NotExclusive(name, "instances") : state.Of(LockScope.Instance, held),
                OnReady = ready =>
                {
                    local.Open(run, ready, stop);
                    reporter.OnReady();
                },
            };
            reporter.WaitsFor(handler.Options.WaitForReady ? "its code to call SetReady" : "its code's first await");
            runs.AddOrUpdate(name, 1, (_, count) => count + 1);
            try
            {
                OwnRun.Current = new OwnRun(run.Id, stop);
                var code = handler.Run(Json, argument, instance, stop);
                if (!handler.Options.WaitForReady && !code.IsCompleted) instance.SetReady();
                await code;
                if (stop.IsCancellationRequested) return;
                LogReturned(logger, name, ShownText.Of(key));
                await run.FinishAsync();
            }
            finally
            {
                local.End(run);
                runs.AddOrUpdate(name, 0, (_, count) => count - 1);
            }
        }
    }

    IEnumerable<Measurement<int>> CountRuns() => runs.Select(set => new Measurement<int>(set.Value, [new("name", set.Key)]));

    IEnumerable<Measurement<int>> CountStates()
    {
        // A busy node delays a scrape only briefly, and then shows the previous counts.
        CountAsync().Wait(CountTimeout);
        foreach (var set in counts)
        {
            yield return new(set.Running, new("name", set.Name), new("state", "running"));
            yield return new(set.Waiting, new("name", set.Name), new("state", "waiting"));
            yield return new(set.Asleep, new("name", set.Name), new("state", "asleep"));
        }
    }

    async Task CountAsync()
    {
        var reply = await context.Loop.AskAsync(new CountInstances(), CancellationToken.None).ConfigureAwait(false);
        counts = (reply as InstanceCounts)?.Sets ?? [];
    }

    [LoggerMessage(300, LogLevel.Debug, "instance {Name}/{Key} starting")]
    static partial void LogStarting(ILogger logger, string name, string key);

    [LoggerMessage(301, LogLevel.Information, "instance {Name}/{Key} has returned, and will be started again unless it was stopped")]
    static partial void LogReturned(ILogger logger, string name, string key);

    [LoggerMessage(302, LogLevel.Error, "instance {Name}/{Key} failed")]
    static partial void LogFailed(ILogger logger, string name, string key, Exception error);

    [LoggerMessage(303, LogLevel.Error, "instance {Name}/{Key} has not stopped in time, and may now run next to its successor")]
    static partial void LogAbandoned(ILogger logger, string name, string key);
}
