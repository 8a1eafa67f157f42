using System.Diagnostics;
using Gossip.Core.Ports;
using Gossip.Core.Tables.Instances;
using Gossip.Node.Features;
using Gossip.Node.Instances;
using Gossip.Node.Loop;
using Gossip.Node.Metrics;
using Gossip.Node.Work;
using Gossip.Node.Workloads;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Runtimes;

/// <summary>What runs of a host app's code need of it.</summary>
/// <param name="Node">The node's name.</param>
sealed record WorkloadHost(WorkloadSet Workloads, string Node, HostApp App, NodeMeter? Meter = null)
{
    public WorkRunner Runner { get; init; } = new(Node, App, Meter);

    /// <summary>It is created after the runtimes.</summary>
    public Func<NodeLoop?> Loop { get; init; } = () => null;

    public Func<HostFeatures?> Features { get; init; } = () => null;
}

/// <summary>One attempt of one container: a run of a workload's code, from the start of its scope to the end of it.</summary>
sealed partial class WorkloadRun(WorkloadHost host, Workload workload, PodLaunch launch, ContainerStarted report, IPodReports reports)
{
    const int Terminated = 143; // 128 + SIGTERM, as a process that was asked to stop
    const int Killed = 137;     // 128 + SIGKILL

    readonly CancellationTokenSource stop = new();
    readonly ILogger logger = host.App.LoggerOf($"Gossip.Workload.{workload.Name}");
    Task running = Task.CompletedTask;
    InstanceRun? instance;
    Activity? stopActivity;
    int isTold, isCancelled;

    public ContainerStarted Report => report;

    /// <summary>True before the end is reported: the node may ask for the next attempt while this one's task is still completing.</summary>
    public bool HasEnded => Volatile.Read(ref isTold) == 1;

    LocalInstances Instances => host.Features()!.Get<LocalInstances>();

    /// <param name="since">When the pod was asked for, as a timestamp of <see cref="HostApp.Time"/>.</param>
    public void Start(long since, ContainerStart start)
    {
        if (workload.Instances is not null)
        {
            if (start.Instance is { Key: var key })
                instance = Instances.Create(InstanceId.Of(workload.Name, key), launch.Pod.Pod.Key, workload.Instances.Options);
            running = host.App.Run(() => WatchAsync(() => RunInstanceAsync(start)));
            return;
        }
        reports.Report(report);
        var (ordinal, copies) = start.Replica ?? (workload.IsOnEveryHost ? 0 : launch.Pod.Pod.Ordinal, workload.Copies);
        var context = new WorkloadContext
        {
            Workload = workload.Name,
            Ordinal = ordinal,
            Copies = copies,
            PodName = launch.Name,
            Run = launch.Pod.Epoch.Value,
            Restarts = report.Attempt,
            Node = host.Node,
            Services = NoServices.Instance,
            Logger = logger,
        };
        running = host.App.Run(() => RunAsync(context, since));
    }

    /// <summary>Cancels its token and waits for its end; what ignores the token is given up after the grace.</summary>
    /// <param name="hurry">Ends the grace early.</param>
    public async Task EndAsync(TimeSpan grace, CancellationToken hurry)
    {
        if (running.IsCompleted) return;
        Cancel();
        try
        {
            if (instance is not null) grace = await DrainAsync(instance, grace, hurry).ConfigureAwait(false);
            await running.WaitAsync(grace, host.App.Time, hurry).ConfigureAwait(false);
        }
        catch (Exception over) when (over is TimeoutException or OperationCanceledException)
        {
            GivenUp(launch.Name, grace.TotalSeconds);
            stopActivity?.SetStatus(ActivityStatusCode.Error, "ignored its token");
            Tell(Killed, "Error", "it did not stop within its grace period and was abandoned");
        }
    }

    public void Cancel()
    {
        if (HasEnded || Interlocked.Exchange(ref isCancelled, 1) == 1) return;
        var caller = Activity.Current;
        stopActivity = GossipActivity.Stop(workload.Name, launch.Name);
        Activity.Current = caller; // The span ends with the run, on another thread.
        _ = DrainAndCancelAsync();
    }

    /// <returns>How long the code then has to end.</returns>
    async Task<TimeSpan> DrainAsync(InstanceRun run, TimeSpan grace, CancellationToken hurry)
    {
        var began = host.App.Time.GetTimestamp();
        await run.DrainAsync().WaitAsync(grace / 2, host.App.Time, hurry).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        host.App.Cancel(stop);

        // StopWithin counts from the token's cancellation, but a shorter grace is a deadline.
        if (Math.Ceiling(grace.TotalSeconds) >= workload.Options.StopWithin.TotalSeconds) return grace;
        var spent = host.App.Time.GetElapsedTime(began);
        return spent < grace / 2 ? grace - spent : grace / 2;
    }

    async Task DrainAndCancelAsync()
    {
        if (instance is not null) await instance.DrainAsync().ConfigureAwait(false);
        host.App.Cancel(stop);
    }

    async Task<WorkResult> RunInstanceAsync(ContainerStart start)
    {
        var feature = host.Features()!.Get<InstanceFeature>();
        // Its start is reported only when its code is ready, because requests follow that report.
        using var reporter = new StartReporter(report, reports, feature.SlowStarts, host.App.Time);
        return await feature.RunAsync(workload, start, instance, reporter, stop.Token).ConfigureAwait(false);
    }

    Task RunAsync(WorkloadContext context, long since)
    {
        var run = new WorkRun(WorkKind.Workload, workload.Name, context.PodName, context.Restarts + 1, logger)
        {
            Index = context.Ordinal,
            Part = workload.IsOnEveryHost ? host.Node : $"{context.Ordinal}",
            Timeout = workload.Options.Timeout,
            Code = (services, token) =>
            {
                using (GossipActivity.Start(workload.Name, launch.Name))
                    host.Meter?.WorkloadStarted(workload.Name, host.App.Time.GetElapsedTime(since));
                Begins(context.PodName, context.Run, context.Restarts);
                return workload.Run!(context with { Services = services }, token);
            },
            LogEnd = end =>
            {
                if (end.Error is not null) Failed(context.PodName, end.Error);
                else if (!stop.IsCancellationRequested) Returned(context.PodName);
            },
        };
        return WatchAsync(() => host.Runner.RunAsync(run, stop.Token));
    }

    async Task WatchAsync(Func<Task<WorkResult>> run)
    {
        var kind = workload.Instances is null ? "replica" : "instance";
        var failures = new FailureReporter($"{kind} {launch.Name}", host.App.Time, host.Loop(), launch.Pod)
        {
            MayHaveFailed = report.Attempt > 0,
        };
        failures.OnStarting();
        var (outcome, error) = await run().ConfigureAwait(false);
        failures.OnEnded(new WorkResult(outcome, error));
        if (outcome == WorkOutcome.Returned && workload is { IsOnEveryHost: true, Options.RestartPolicy: RestartPolicy.OnFailure })
        {
            // What it did may last only as long as this process, so the pod stays, and runs again when the host restarts.
            await Task.Delay(Timeout.Infinite, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            outcome = WorkOutcome.Interrupted;
        }
        if (error is not null) Tell(1, "Error", $"{error.GetType().Name}: {error.Message}");
        else if (outcome == WorkOutcome.Interrupted) Tell(Terminated, "Error", "");
        else Tell(0, "Completed", "");
    }

    /// <summary>Once: of code that was given up nobody waits for the end.</summary>
    void Tell(int code, string reason, string message)
    {
        if (Interlocked.Exchange(ref isTold, 1) == 1) return;
        stopActivity?.Dispose();
        if (instance is not null) Instances.End(instance);
        reports.Report(new ContainerExited(report.Pod, report.Container, report.Attempt, code, reason, message, host.App.Now.Wall));
    }

    [LoggerMessage(60, LogLevel.Information, "{Pod} starting: run {Run}, restarts {Restarts}")]
    partial void Begins(string pod, long run, int restarts);

    [LoggerMessage(61, LogLevel.Information, "{Pod} has returned")]
    partial void Returned(string pod);

    [LoggerMessage(62, LogLevel.Error, "{Pod} failed")]
    partial void Failed(string pod, Exception failure);

    [LoggerMessage(
        63, LogLevel.Error, "{Pod} still runs {Seconds} s after its token was cancelled: abandoning it until this process exits")]
    partial void GivenUp(string pod, double seconds);
}
