using System.Collections.Concurrent;
using Gossip.Core.Ports;
using Gossip.Core.Shards;
using Gossip.Node.Features;
using Gossip.Node.Locks;
using Gossip.Node.State;
using Gossip.Node.Work;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Singletons;

/// <summary>Waits for each singleton's lock while this host's bid is the best, and runs its code while it holds the lock.</summary>
sealed partial class SingletonFeature(FeatureContext context, LockFeature locks, StateFeature state) : IHostFeature
{
    readonly CancellationTokenSource stopping = new();
    readonly ConcurrentDictionary<string, (Task Loop, CancellationTokenSource Moved)> loops = new(StringComparer.Ordinal);

    public void Start()
    {
        var all = context.Options.Singletons.Values;
        if (all.Count > 0)
            _ = context.Loop.AskAsync(
                new DeclareSingletons([.. all.Select(one => (one.Name, one.Options.ToRules()))]), CancellationToken.None);
    }

    public void OnEvent(HostEvent hostEvent)
    {
        if (hostEvent is not SingletonPlaced { Name: var name } placed) return;
        var (earlier, ended) = loops.GetValueOrDefault(name, (Task.CompletedTask, null!));
        if (!placed.MayRun)
        {
            context.App.Cancel(ended);
            return;
        }
        var moved = new CancellationTokenSource();
        loops[name] = (context.App.Run(async () =>
        {
            await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            using var placement = CancellationTokenSource.CreateLinkedTokenSource(moved.Token, stopping.Token);
            var failures = new FailureReporter($"singleton {name}", context.App.Time, context.Loop);
            await ContendAsync(name, failures, placement.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            failures.Clear();
        }), moved);
    }

    public void BeginStop() => context.App.Cancel(stopping);

    public async Task StopAsync(CancellationToken timeout)
    {
        await Task.WhenAll(loops.Values.Select(one => one.Loop)).WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var (name, _) in loops.Where(one => !one.Value.Loop.IsCompleted)) LogAbandoned(LoggerOf(name), name);
    }

    public void OnLoopEnded() => BeginStop();

    ILogger LoggerOf(string name) => context.App.LoggerOf($"Gossip.Singleton.{name}");

    async Task ContendAsync(string name, FailureReporter failures, CancellationToken placed)
    {
        var (time, restart) = (context.App.Time, new RestartDelay(context.App.Time));
        var fastFailover = context.Options.Singletons[name].Options.FailsOverFast;
        for (var attempt = 1; !placed.IsCancellationRequested; attempt++)
        {
            failures.OnStarting(); // A long wait shows that it runs well on another host.
            await using var held = await locks.AcquireForWorkAsync(LockScope.Singleton, name, fastFailover, placed);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, placed);
            var started = time.GetTimestamp();
            failures.OnStarting();
            var result = await RunAsync(name, attempt, held, stop.Token);
            failures.OnEnded(result);
            if (stop.IsCancellationRequested) continue;

            // The cause of a failure may lie in this host, so another gets its turn at once. After a return, all wait.
            if (result.Outcome == WorkOutcome.Failed) await held.DisposeAsync();
            await restart.WaitAsync(started, stop.Token);
        }
    }

    Task<WorkResult> RunAsync(string name, int attempt, IGossipLock held, CancellationToken stop)
    {
        var declared = context.Options.Singletons[name];
        var logger = LoggerOf(name);
        return context.Runner.RunAsync(new WorkRun(WorkKind.Singleton, name, name, attempt, logger)
        {
            Timeout = declared.Options.Timeout,
            Code = (services, token) =>
            {
                LogStarting(logger, name, held.FencingToken);
                var singleton = new SingletonContext
                {
                    Name = name,
                    FencingToken = held.FencingToken,
                    Node = context.Node,
                    Services = services,
                    Logger = logger,
                    State = state.Of(LockScope.Singleton, held),
                };
                return declared.Run(singleton, token);
            },
            LogEnd = end =>
            {
                if (end.Error is not null) LogFailed(logger, name, end.Error);
                else if (!stop.IsCancellationRequested) LogReturned(logger, name);
            },
        }, stop);
    }

    [LoggerMessage(101, LogLevel.Information, "singleton {Name} starting with fencing token {Token}")]
    static partial void LogStarting(ILogger logger, string name, long token);

    [LoggerMessage(102, LogLevel.Information, "singleton {Name} has returned, and will be started again")]
    static partial void LogReturned(ILogger logger, string name);

    [LoggerMessage(103, LogLevel.Error, "singleton {Name} failed")]
    static partial void LogFailed(ILogger logger, string name, Exception error);

    [LoggerMessage(104, LogLevel.Warning, "singleton {Name} has not stopped in time; another host takes over when its lease has expired")]
    static partial void LogAbandoned(ILogger logger, string name);
}
