using System.Diagnostics;
using Gossip.Node.Metrics;
using Gossip.Node.Queues;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Node.Work;

/// <summary>
/// The one place that runs the app's work: in a service scope, a logging scope and a span, through the middleware, and with a timeout.
/// Where work runs, and what follows its end, is up to the caller.
/// </summary>
sealed class WorkRunner(string node, HostApp app, NodeMeter? meter = null)
{
    public Func<WorkContext, Func<Task>, CancellationToken, Task>[] Middleware { get; init; } = [];

    public CrashGate? Crashes { get; init; }

    /// <summary>Whatever the app's code throws is in the result.</summary>
    public Task<WorkResult> RunAsync(WorkRun run, CancellationToken stop)
    {
        if (!app.Ready.IsCompleted) return RunWhenReadyAsync(run, stop);

        // A queue counts the crashes of its items itself, in the items.
        var isUncounted = run.Kind == WorkKind.Queue || !run.CountsCrashes;
        return Crashes is null || isUncounted ? StartAsync(run, stop) : Crashes.RunAsync(run, StartAsync, stop);
    }

    async Task<WorkResult> RunWhenReadyAsync(WorkRun run, CancellationToken stop)
    {
        await app.Ready.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await RunAsync(run, stop);
    }

    async Task<WorkResult> StartAsync(WorkRun run, CancellationToken stop)
    {
        using var scope = run.Logger.BeginScope(run);
        using var span = StartSpan(run);
        var started = app.Time.GetTimestamp();
        var result = new WorkResult(WorkOutcome.Returned);
        try
        {
            if (run.Timeout > TimeSpan.Zero) await WorkTimeout.RunAsync(run, token => GuardAsync(run, token), app, stop);
            else await GuardAsync(run, stop);
        }
        catch (Exception error) // The app's code may throw anything.
        {
            result = ResultOf(run, error, stop.IsCancellationRequested || run.IsStopping?.Invoke() == true);
        }
        if (result.Error is { } thrown) result = result with { Error = Printable(thrown) };
        var hasFailed = result.Outcome == WorkOutcome.Failed;
        if (hasFailed) span?.SetStatus(ActivityStatusCode.Error, result.Error!.Message).AddException(result.Error);
        if (hasFailed) span?.SetTag("error.type", result.Error!.GetType().FullName);
        meter?.Ran(run.KindName, run.Name, hasFailed);
        meter?.RunTook(run.KindName, run.Name, app.Time.GetElapsedTime(started));
        try
        {
            run.LogEnd(result);
        }
        catch (AggregateException)
        {
            // A logging provider has thrown. The others have the entry, and the run must end anyway.
        }
        return result;
    }

    /// <summary>An exception's message is the app's code too, and can throw.</summary>
    static Exception Printable(Exception error)
    {
        try
        {
            _ = error.ToString();
            _ = ExceptionText.Whole(error);
            return error;
        }
        catch (Exception failure)
        {
            var message = $"{error.GetType().FullName} was thrown, and reading its text failed with {failure.GetType().FullName}";
            return error is PermanentFailureException ? new PermanentFailureException(message) : new InvalidOperationException(message);
        }
    }

    static WorkResult ResultOf(WorkRun run, Exception error, bool isStopping) => error switch
    {
        PostponeJobException when run.Kind == WorkKind.Queue => new(WorkOutcome.Postponed, error),
        PermanentFailureException or WorkTimeoutException => new(WorkOutcome.Failed, error),
        OperationCanceledException when isStopping => new(WorkOutcome.Interrupted),

        // Libraries such as database clients report a cancellation with exceptions of their own.
        _ => new(isStopping ? WorkOutcome.Interrupted : WorkOutcome.Failed, error),
    };

    /// <summary>Jobs and ticks are guarded from the moment that they are queued.</summary>
    Task GuardAsync(WorkRun run, CancellationToken stop) =>
        run.Kind is WorkKind.Queue or WorkKind.Schedule ? CallAsync(run, stop) : PoolGuard.CallLasting(app, () => CallAsync(run, stop));

    async Task CallAsync(WorkRun run, CancellationToken stop)
    {
        await app.Ready;
        stop.ThrowIfCancellationRequested();
        await using var scope = app.Services?.GetService<IServiceScopeFactory>()?.CreateAsyncScope();
        using var tracked = app.Track(run.Name, run.Index);
        var services = scope?.ServiceProvider ?? NoServices.Instance;
        await (Middleware is [] ? run.Code(services, stop) : CallMiddlewareAsync(run, services, stop));
    }

    Task CallMiddlewareAsync(WorkRun run, IServiceProvider services, CancellationToken stop)
    {
        var work = new WorkContext
        {
            Kind = run.Kind,
            Name = run.Name,
            Id = run.Id,
            Attempt = run.Attempt,
            Headers = run.Headers,
            Node = node,
            Services = services,
            Logger = run.Logger,
        };
        return From(0);

        Task From(int at) => at == Middleware.Length ? run.Code(services, stop) : Middleware[at](work, () => From(at + 1), stop);
    }

    Activity? StartSpan(WorkRun run)
    {
        if (!GossipActivity.Source.HasListeners()) return null;
        var span = run.Kind == WorkKind.Queue
            ? QueueTracing.StartRun(run.Name, run.Id, run.Parent)
            : GossipActivity.Source.StartActivity($"gossip.{run.KindName}.run", ActivityKind.Internal, run.Parent);
        span?.SetTag("gossip.name", run.Name).SetTag("gossip.id", run.Id).SetTag("gossip.attempt", run.Attempt);
        if (run.Kind == WorkKind.Queue) return span;
        if (run.Kind == WorkKind.Schedule) return span?.SetTag("gossip.schedule", run.Name).SetTag("gossip.tick", run.Id);

        // The other kinds may run for months, and what they do must not become one endless trace.
        Activity.Current = null;
        return span;
    }
}
