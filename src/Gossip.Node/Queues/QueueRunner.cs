using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Node.Features;
using Gossip.Node.Jobs;
using Gossip.Node.Work;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Queues;

/// <summary>Runs the items that this host was granted for one queue, and reports how each ended.</summary>
sealed partial class QueueRunner(string queue, QueueHandler handler, FeatureContext context, QueueJson json, QueueMetrics metrics)
{
    /// <summary>Even when the host has no time left, handlers that obey their token get this long.</summary>
    static readonly TimeSpan MinGrace = TimeSpan.FromSeconds(1);

    sealed class Run
    {
        public required bool IsExclusive { get; init; }
        public CancellationTokenSource Stop { get; } = new();
        public TaskCompletionSource Reported { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    readonly ILogger logger = context.App.LoggerOf($"Gossip.Queue.{queue}");
    readonly ConcurrentDictionary<Run, Dot> unreported = [];
    readonly QueuePolicy policy = handler.Options.ToPolicy();
    volatile bool isStopping;

    public void Serve()
    {
        var serve = new ServeQueue(queue, handler.Options.Concurrency, policy)
        {
            Cost = handler.Options.Cost,
            Priority = handler.Options.Priority,
        };
        _ = context.Loop.AskAsync(serve, CancellationToken.None);
    }

    public void Start(QueueItem item)
    {
        var run = new Run { IsExclusive = IsExclusive(item) };
        unreported[run] = item.Key;
        _ = PoolGuard.Run(context.App, async () =>
        {
            var report = await RunAsync(item, run.Stop.Token);
            await context.Loop.AskAsync(new EndRun(queue, report), CancellationToken.None);
            unreported.TryRemove(run, out _);
            run.Reported.SetResult();
        });
    }

    public void Cancel(Dot key)
    {
        foreach (var (run, its) in unreported)
            if (its == key) context.App.Cancel(run.Stop);
    }

    public void CancelAll()
    {
        isStopping = true;
        CancelRunning();
    }

    public void CancelRunning()
    {
        foreach (var (run, _) in unreported) context.App.Cancel(run.Stop);
    }

    /// <summary>Waits for the items that run now.</summary>
    public async Task FinishAsync(Task deadline, CancellationToken hurry)
    {
        isStopping = true;
        Task finished = Task.WhenAny(EndOf(unreported.Keys), deadline);
        await finished.WaitAsync(hurry).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Gives the running items until the deadline, and <paramref name="grace"/> after their tokens are cancelled.</summary>
    public async Task StopAsync(Task deadline, TimeSpan grace, CancellationToken hurry)
    {
        await FinishAsync(deadline, hurry).ConfigureAwait(false);
        CancelAll();
        await WaitAsync(EndOf(unreported.Keys), grace, hurry).ConfigureAwait(false);
        await WaitAsync(ExclusiveRuns(), MinGrace, CancellationToken.None).ConfigureAwait(false);
        if (!unreported.IsEmpty) LogAbandoned(logger, queue, unreported.Count);
    }

    public Task ExclusiveRuns() => EndOf(unreported.Keys.Where(run => run.IsExclusive));

    bool IsExclusive(QueueItem item) => item.Details.KeyHash != 0 || policy.MaxRunning > 0;

    static Task EndOf(IEnumerable<Run> runs) => Task.WhenAll(runs.Select(run => run.Reported.Task));

    async Task WaitAsync(Task runs, TimeSpan timeout, CancellationToken cancel) =>
        await runs.WaitAsync(timeout, context.App.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    async Task<RunReport> RunAsync(QueueItem item, CancellationToken stop)
    {
        var attempt = item.Failures + 1;
        if (attempt > 1) metrics.Retried(queue);
        byte[] result = [];
        var traceId = JobViews.TraceIdOf(item.Trace);
        var progress = new ProgressReporter(queue, item.Key, context);
        var (headers, body) = JobHeaders.Read(item.Body);
        var ended = await context.Runner.RunAsync(new WorkRun(WorkKind.Queue, queue, item.Id, attempt, logger)
        {
            Code = async (services, token) => result = await HandleAsync(body, new QueueContext
            {
                Queue = queue,
                Id = item.Id,
                Attempt = attempt,
                Headers = headers,
                Node = context.Node,
                Services = services,
                Logger = logger,
                Reporter = progress,
            }, token),
            Headers = headers,
            LogEnd = end =>
            {
                if (Activity.Current is { IdFormat: ActivityIdFormat.W3C } span) traceId = span.TraceId.ToHexString();
                LogEnd(item, attempt, end);
            },
            Timeout = handler.Options.Timeout,
            MustNotOverlap = IsExclusive(item) && policy.RequiresMajority,
            Parent = QueueTracing.ParentOf(item),

            // During a shutdown an error may come from a service that has stopped, so it costs no attempt.
            IsStopping = () => isStopping,
        }, stop);
        await progress.EndAsync();
        var report = new RunReport(item.Key, item.Version, RunOutcome.Succeeded, "", default) { TraceId = traceId ?? "" };
        return ended.Outcome switch
        {
            WorkOutcome.Returned => report with { Result = result },
            WorkOutcome.Postponed when ended.Error is PostponeJobException postponed =>
                report with { Outcome = RunOutcome.Postponed, Value = QueueCodec.Milliseconds(postponed.Delay) },
            WorkOutcome.Failed => report with
            {
                Outcome = ended.Error is PermanentFailureException ? RunOutcome.FailedForGood : RunOutcome.Failed,
                Error = ExceptionText.Summary(ended.Error!),
                Exception = ExceptionText.Whole(ended.Error!),
            },
            _ => report with { Outcome = RunOutcome.Released },
        };
    }

    void LogEnd(QueueItem item, int attempt, WorkResult end)
    {
        if (end.Error is not { } error || end.Outcome == WorkOutcome.Postponed) return;
        if (end.Outcome == WorkOutcome.Interrupted) LogInterrupted(logger, queue, ShownText.Of(item.Id), error);
        else if (attempt >= handler.Options.MaxAttempts || error is PermanentFailureException)
            LogDead(logger, queue, ShownText.Of(item.Id), attempt, error);
        else LogFailed(logger, queue, ShownText.Of(item.Id), attempt, handler.Options.MaxAttempts, error);
    }

    async Task<byte[]> HandleAsync(ReadOnlyMemory<byte> body, QueueContext given, CancellationToken stop)
    {
        var result = await handler.Handle(json, body, given, stop);
        return result.Length <= QueueLimits.BodyBytes ? result : throw new QueueException(QueueError.TooLarge,
            $"the result takes {result.Length} bytes as JSON, and the limit is {QueueLimits.BodyBytes}. "
            + "Store it elsewhere and return a key");
    }

    [LoggerMessage(121, LogLevel.Warning, "queue {Queue}: item {Id} failed in attempt {Attempt} of {MaxAttempts}, and will be retried")]
    static partial void LogFailed(ILogger logger, string queue, string id, int attempt, int maxAttempts, Exception error);

    [LoggerMessage(122, LogLevel.Error, "queue {Queue}: item {Id} failed in its last attempt ({Attempt}), and is now a dead letter, "
        + "unless this host is found to be the cause")]
    static partial void LogDead(ILogger logger, string queue, string id, int attempt, Exception error);

    [LoggerMessage(123, LogLevel.Warning, "queue {Queue}: item {Id} failed while it was being stopped")]
    static partial void LogInterrupted(ILogger logger, string queue, string id, Exception error);

    [LoggerMessage(124, LogLevel.Warning, "queue {Queue}: {Count} items have not stopped in time, and will run again")]
    static partial void LogAbandoned(ILogger logger, string queue, int count);
}
