using Gossip.Node.Features;
using Gossip.Node.Locks;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Singletons;

/// <summary>Waits for each singleton's lock, and runs its code while this host holds it.</summary>
sealed partial class SingletonFeature(FeatureContext context, LockFeature locks) : IHostFeature
{
    readonly CancellationTokenSource stopping = new();
    readonly List<(string Name, Task Loop)> loops = [];

    public void Start()
    {
        foreach (var (name, run) in context.Options.Singletons) loops.Add((name, context.App.Run(() => ContendAsync(name, run))));
    }

    public void BeginStop() => context.App.Cancel(stopping);

    public async Task StopAsync(CancellationToken timeout)
    {
        await Task.WhenAll(loops.Select(one => one.Loop)).WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var (name, _) in loops.Where(one => !one.Loop.IsCompleted)) LogAbandoned(LoggerOf(name), name);
    }

    public void OnLoopEnded() => BeginStop();

    ILogger LoggerOf(string name) => context.App.LoggerOf($"Gossip.Singleton.{name}");

    async Task ContendAsync(string name, Func<SingletonContext, CancellationToken, Task> run)
    {
        var (time, restart) = (context.App.Time, new RestartDelay(context.App.Time));
        while (true)
        {
            await using var held = await locks.AcquireAsync(LockScope.Singleton, name, stopping.Token);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, stopping.Token);
            var started = time.GetTimestamp();
            var hasFailed = !await TryRunAsync(name, run, held.FencingToken, stop.Token);
            if (stop.IsCancellationRequested) continue;

            // The cause of a failure may lie in this host, so another gets its turn at once. After a return, all wait.
            if (hasFailed) await held.DisposeAsync();
            await restart.WaitAsync(started, stop.Token);
        }
    }

    async Task<bool> TryRunAsync(string name, Func<SingletonContext, CancellationToken, Task> run, long token, CancellationToken stop)
    {
        var (logger, hasFailed) = (LoggerOf(name), false);
        try
        {
            await context.App.InScopeAsync(async services =>
            {
                stop.ThrowIfCancellationRequested();
                using var tracked = context.App.Track(name);
                LogStarting(logger, name, token);
                await run(
                    new SingletonContext { Name = name, FencingToken = token, Node = context.Node, Services = services, Logger = logger },
                    stop);
            });
            if (!stop.IsCancellationRequested) LogReturned(logger, name);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // It has stopped as it was told to.
        }
        catch (Exception error) // The app's code may throw anything.
        {
            hasFailed = true;
            LogFailed(logger, name, error);
        }
        context.Meter.Ran("singleton", name, hasFailed);
        return !hasFailed;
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
