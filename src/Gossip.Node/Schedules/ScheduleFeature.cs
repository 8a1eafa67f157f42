using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Gossip.Core.Ports;
using Gossip.Core.Schedules;
using Gossip.Node.Features;
using Gossip.Node.Metrics;
using Gossip.Node.Work;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Schedules;

/// <summary>Declares the app's schedules to the node, and runs the ticks that the node has claimed.</summary>
sealed partial class ScheduleFeature(FeatureContext context) : IHostFeature
{
    readonly ConcurrentDictionary<long, (CancellationTokenSource Stop, TaskCompletionSource Ended)> runs = [];
    readonly Histogram<double> delay = context.Meter.Meter.CreateHistogram(
        "gossip.schedule.delay", "s", "time from when a tick was due until it started", advice: NodeMeter.Seconds);

    Task stopped = Task.CompletedTask;

    public Task Declared { get; private set; } = Task.CompletedTask;

    public static string IdOf(string schedule, TickId tick) => FormattableString.Invariant(
        $"{schedule}@{DateTimeOffset.FromUnixTimeMilliseconds(tick.At):yyyy-MM-ddTHH:mm:ss.fff}Z{(tick.IsTriggered ? "/triggered" : "")}");

    public void Start() => Declared = Task.WhenAll(context.Options.Schedules.Values.Select(DeclareAsync));

    Task DeclareAsync(Schedule schedule)
    {
        var spec = schedule.ToSpec();
        var logger = context.App.LoggerOf($"Gossip.Schedule.{spec.Name}");
        var withoutDialect = schedule.Options.Dialect == CronDialect.Unspecified ? schedule.Cron : null;
        ScheduleLog.Describe(logger, spec, withoutDialect, schedule.Options.TimeZone, context.App.Now.Wall.UnixMilliseconds);
        return context.Loop.AskAsync(new DeclareSchedule(spec), CancellationToken.None);
    }

    public void OnEvent(HostEvent hostEvent)
    {
        if (hostEvent is CancelTick cancel && runs.TryGetValue(cancel.Id, out var cancelled)) context.App.Cancel(cancelled.Stop);
        if (hostEvent is not RunTick tick) return;
        var (stop, ended) = runs[tick.Id] = (new(), new(TaskCreationOptions.RunContinuationsAsynchronously));
        PoolGuard.Run(context.App, async () =>
        {
            await context.Loop.AskAsync(await RunAsync(tick, stop.Token), CancellationToken.None);
            runs.TryRemove(tick.Id, out _);
            ended.SetResult();
        });
    }

    public void BeginStop() => stopped = EndRunsAsync();

    public async Task StopAsync(CancellationToken timeout)
    {
        await stopped.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        CancelAll();
    }

    async Task EndRunsAsync()
    {
        if (context.Options.Schedules.Count == 0) return;
        await context.Loop.AskAsync(new StopSchedules(), CancellationToken.None).ConfigureAwait(false);
        var ended = Task.WhenAll(runs.Values.Select(run => run.Ended.Task));
        await ended.WaitAsync(context.Shutdown.Ticks, context.App.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        CancelAll();
        await ended.ConfigureAwait(false);
    }

    public void OnLoopEnded() => CancelAll();

    void CancelAll()
    {
        foreach (var (stop, _) in runs.Values) context.App.Cancel(stop);
    }

    async Task<EndTick> RunAsync(RunTick tick, CancellationToken stop)
    {
        var (name, run, id) = (tick.Schedule, tick.Run, IdOf(tick.Schedule, tick.Run.Tick));
        var (schedule, logger) = (context.Options.Schedules[name], context.App.LoggerOf($"Gossip.Schedule.{name}"));
        var (outcome, error) = await context.Runner.RunAsync(new WorkRun(WorkKind.Schedule, name, id, run.Attempt, logger)
        {
            IsRecorded = run.Token != 0,
            OverlappingTick = run.Token != 0 && schedule.Options.AllowOverlap ? run.Tick.At : 0,
            Timeout = schedule.Options.Timeout,
            Code = (services, token) =>
            {
                var due = DateTimeOffset.FromUnixTimeMilliseconds(run.Tick.At);
                var late = context.Loop.ClockOffset.Apply(context.App.Now).Wall.ToDateTimeOffset() - due;
                delay.Record(Math.Max(0, late.TotalSeconds), new KeyValuePair<string, object?>("name", name));
                LogStarting(logger, id, run.Attempt);
                return schedule.Run(new ScheduleTick
                {
                    Schedule = name,
                    Id = id,
                    ScheduledAt = TimeZoneInfo.ConvertTime(due, schedule.Options.TimeZone),
                    IsTriggered = run.Tick.IsTriggered,
                    Attempt = run.Attempt,
                    FencingToken = run.Token,
                    Node = context.Node,
                    Services = services,
                    Logger = logger,
                }, token);
            },
            LogEnd = end =>
            {
                if (end.Error is not null) LogFailed(logger, id, end.Error);
                else if (end.Outcome == WorkOutcome.Interrupted)
                    LogInterrupted(logger, stopped.IsCompleted ? LogLevel.Warning : LogLevel.Information, id); // A shutdown is no fault.
            },
        }, stop);
        return new EndTick(tick.Id, error is null ? null : $"{error.GetType().Name}: {error.Message}", outcome == WorkOutcome.Interrupted);
    }

    [LoggerMessage(105, LogLevel.Debug, "{Tick} starting, attempt {Attempt}")]
    static partial void LogStarting(ILogger logger, string tick, int attempt);

    [LoggerMessage(EventId = 106, Message = "{Tick} was interrupted")]
    static partial void LogInterrupted(ILogger logger, LogLevel level, string tick);

    [LoggerMessage(107, LogLevel.Error, "{Tick} failed")]
    static partial void LogFailed(ILogger logger, string tick, Exception error);
}
