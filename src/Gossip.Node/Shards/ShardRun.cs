using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Gossip.Core.Shards;
using Gossip.Node.Features;
using Gossip.Node.Locks;
using Gossip.Node.State;
using Gossip.Node.Work;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Shards;

/// <summary>Keeps one shard's handler running, under its lock if the set is exclusive, for as long as this host owns the shard.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and Stop may come at any time.")]
sealed partial class ShardRun(
    FeatureContext context, LockFeature locks, StateFeature state, ShardCountCheck count, ShardSet set, int index)
{
    const int FailuresBeforeMove = 3;

    /// <summary>Longer than the usual timeouts for a dependency that this host cannot reach.</summary>
    static readonly TimeSpan ShortRun = TimeSpan.FromMinutes(5);

    readonly CancellationTokenSource moved = new();
    readonly ILogger logger = context.App.LoggerOf($"Gossip.Shard.{set.Name}");
    readonly string id = string.Create(CultureInfo.InvariantCulture, $"{set.Name}/{index}");
    readonly FailureReporter failures = new(FormattableString.Invariant($"shard {set.Name}/{index}"), context.App.Time, context.Loop);
    int attempts, shortFailures;

    /// <summary>Runs none of the app's code on the caller's thread.</summary>
    public void Stop() => context.App.Cancel(moved);

    public void LogAbandoned() => LogAbandoned(set.Name, index);

    /// <summary>Never throws. When it returns, the handler has ended or was abandoned, and the lock is released.</summary>
    public async Task RunAsync(CancellationToken shutdown)
    {
        using var owned = CancellationTokenSource.CreateLinkedTokenSource(moved.Token, shutdown);
        while (!owned.IsCancellationRequested)
            try
            {
                await using var held = set.Options.Exclusive
                    ? await locks.AcquireForWorkAsync(LockScope.Shard, id, set.Options.FailsOverFast, owned.Token)
                    : null;
                using var stop = CancellationTokenSource.CreateLinkedTokenSource(owned.Token, held?.Lost ?? default);
                await RestartUntilAsync(held, stop.Token);
            }
            catch (OperationCanceledException)
            {
                return; // The shard has moved, or the node has stopped.
            }
    }

    async Task RestartUntilAsync(IGossipLock? held, CancellationToken stop)
    {
        var time = context.App.Time;
        var restart = new RestartDelay(time);
        while (!stop.IsCancellationRequested)
        {
            var started = time.GetTimestamp();
            failures.OnStarting();
            WorkResult result = default;
            // Its own task, so that even a handler which blocks its thread can be abandoned.
            var handler = context.App.Run(async () => result = await CallAsync(held, stop));
            await handler.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await handler.WaitAsync(set.Options.StopWithin, time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!handler.IsCompleted) LogAbandoned();
            else if (handler.IsCompletedSuccessfully) failures.OnEnded(result);
            var hasFailedSoon = result.Outcome == WorkOutcome.Failed && time.GetElapsedTime(started) < ShortRun;
            shortFailures = hasFailedSoon ? shortFailures + 1 : 0;
            if (shortFailures >= FailuresBeforeMove) _ = context.Loop.AskAsync(new ShardFailed(set.Name, index), CancellationToken.None);
            await restart.WaitAsync(started, stop);
        }
        failures.Clear();
    }

    Task<WorkResult> CallAsync(IGossipLock? held, CancellationToken stop) =>
        context.Runner.RunAsync(new WorkRun(WorkKind.Shard, set.Name, id, ++attempts, logger)
        {
            Index = index,
            Part = $"{index}",
            Timeout = set.Options.Timeout,
            Code = (services, token) =>
            {
                LogStarting(set.Name, index);
                var shard = new ShardContext
                {
                    Name = set.Name,
                    Index = index,
                    Count = set.Count,
                    FencingToken = held?.FencingToken ?? 0,
                    Node = context.Node,
                    Services = services,
                    Logger = logger,
                    State = StateOf(held),
                };
                return set.Run(shard, token);
            },
            LogEnd = end =>
            {
                if (end.Error is not null) LogFailed(set.Name, index, end.Error);
                else if (!stop.IsCancellationRequested) LogReturned(set.Name, index);
            },
        }, stop);

    IDurableState StateOf(IGossipLock? held) => held is null
        ? DurableState.NotExclusive(set.Name)
        : state.Of(LockScope.Shard, held, new ShardStateCalls(count, context.Loop.AskAsync).AskAsync);

    [LoggerMessage(140, LogLevel.Debug, "shard {Name}/{Index} starting")]
    partial void LogStarting(string name, int index);

    [LoggerMessage(141, LogLevel.Information, "shard {Name}/{Index} has returned, and will be started again")]
    partial void LogReturned(string name, int index);

    [LoggerMessage(142, LogLevel.Error, "shard {Name}/{Index} failed, and will be started again")]
    partial void LogFailed(string name, int index, Exception error);

    [LoggerMessage(143, LogLevel.Error, "shard {Name}/{Index} has not stopped in time, and may now run next to its successor")]
    partial void LogAbandoned(string name, int index);
}
