using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Core.Pods.Access;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Node.Runtimes.Probing;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Runtimes;

/// <summary>
/// Performs the core's pod commands on the runtimes that they name, in the order of <see cref="PodLane"/>, different pods
/// side by side, and none before every runtime said what survived. Probes and hooks wait for nothing; a stop ends a start
/// that is under way.
/// </summary>
sealed partial class RuntimeHost : IAsyncDisposable
{
    static readonly TimeSpan ImagesEvery = TimeSpan.FromMinutes(1);

    /// <summary>For pods that the node's start waits for.</summary>
    static readonly TimeSpan MaxGrace = TimeSpan.FromSeconds(10);

    readonly IReadOnlyList<IPodRuntime> runtimes;
    readonly IPodReports reports;
    readonly ILogger logger;
    readonly Func<PodRun, CancellationToken, Task>? isolate;
    readonly Lock gate = new();
    readonly Dictionary<PodRun, PodLane> lanes = []; // every pod that may run here
    readonly ConcurrentDictionary<string, string> lost = new(StringComparer.Ordinal); // runtimes by their first class, and why
    readonly Prober prober = new();
    readonly PreparationQueue preparations = new();
    readonly PortReservations ports = new();
    readonly CancellationTokenSource stop = new();
    readonly TaskCompletionSource adopted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="isolate">What is waited for before a container of a pod starts.</param>
    public RuntimeHost(
        IReadOnlyList<IPodRuntime> runtimes, IPodReports reports, ILogger logger, Func<PodRun, CancellationToken, Task>? isolate = null)
    {
        this.isolate = isolate;
        this.runtimes = runtimes;
        this.reports = reports;
        this.logger = logger;
    }

    public TimeProvider Time { private get; init; } = TimeProvider.System;

    /// <summary>Nothing is really bound there: every port is free, and a container that has started passes its probes.</summary>
    public bool IsInSandbox { private get; init; }

    /// <summary>Null on a node without files.</summary>
    public LogSaver? Logs { get; init; }

    Now Now => Loop.Clocks.Read(Time);

    /// <summary>Asks every runtime what survived this node's last life, and reports it: the first report that the core gets.</summary>
    public async Task AdoptAsync(CancellationToken cancel)
    {
        var surviving = ImmutableArray.CreateBuilder<SurvivingPod>();
        foreach (var runtime in runtimes)
            try
            {
                surviving.AddRange(await AdoptAsync(runtime, cancel).ConfigureAwait(false));
            }
            catch (Exception fault) when (fault is not OperationCanceledException)
            {
                Broken(runtime.Classes[0], "adopt", fault);
            }
        lock (gate)
            foreach (var pod in surviving) TakeOver(pod);
        reports.Report(new PodsSurvived(surviving.DrainToImmutable()));
        adopted.TrySetResult();
        var engines = runtimes.Where(runtime => runtime.Classes.Contains(RuntimeNames.Containers, StringComparer.Ordinal)).ToArray();
        if (engines.Length > 0) _ = TellImagesAsync(engines);
        foreach (var runtime in runtimes) _ = MeasureAsync(runtime);
        if (Logs is not null) _ = Task.Run(() => Logs.SweepAsync(stop.Token), CancellationToken.None);
    }

    /// <summary>
    /// Commands go by class. So a pod whose class another runtime serves now, as after Docker was installed, is stopped and not reported.
    /// </summary>
    async Task<IEnumerable<SurvivingPod>> AdoptAsync(IPodRuntime runtime, CancellationToken cancel)
    {
        var early = new RuntimeReports(adopted.Task, reports, Hear);
        var pods = (await runtime.AdoptAsync(early, cancel).ConfigureAwait(false))
            .ToLookup(pod => RuntimeOf(pod.Launch.Template.RuntimeClass) is { } serving && serving != runtime);
        await Task.WhenAll(pods[true].Select(pod => pod.Launch).Select(async launch =>
        {
            var grace = launch.Template.TerminationGrace;
            await runtime.StopAsync(launch.Pod, grace < MaxGrace ? grace : MaxGrace, cancel).ConfigureAwait(false);
            early.Discard(launch.Pod);
        })).ConfigureAwait(false);
        return pods[false];
    }

    /// <summary>An image that came or went matters little, and a look costs the engine something.</summary>
    async Task TellImagesAsync(IPodRuntime[] engines)
    {
        try
        {
            HashSet<HeldImage> told = [];
            while (true)
            {
                HashSet<HeldImage> held = [];
                foreach (var engine in engines) held.UnionWith(await engine.ImagesAsync(stop.Token).ConfigureAwait(false));
                if (!held.SetEquals(told)) reports.Report(new ImagesHeld(new NodeImages(told = held)));
                await Task.Delay(ImagesEvery, stop.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
        }
        catch (Exception fault)
        {
            Broken(engines[0].Classes[0], "list its images", fault);
        }
    }

    async Task MeasureAsync(IPodRuntime runtime)
    {
        try
        {
            await Task.Run(() => new UseMeter(runtime, reports).RunAsync(stop.Token), stop.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
        }
        catch (Exception fault)
        {
            Broken(runtime.Classes[0], "measure its pods' resource usage", fault);
        }
    }

    public void Perform(PodCommand command)
    {
        if (command is RunAction action)
        {
            _ = ActAfterAsync(adopted.Task, action);
            return;
        }
        if (command is LeasePod lease)
        {
            Extend(lease);
            return;
        }
        lock (gate)
        {
            var lane = LaneOf(command.Pod, command.Runtime);
            var container = command switch
            {
                StartContainer start => start.Start.Container,
                StopContainer end => end.Container,
                _ => null,
            };
            if (command is StopPod) lane.MakeWayForStop();
            var beforeStop = lane.BeforeStop;
            Task Begin(Task before) => PerformAfterAsync(before, command, beforeStop);
            var task = container is null ? lane.AddForAll(Begin) : lane.AddFor(container, Begin);
            if (command is StopPod { KeepsFiles: false })
                _ = task.ContinueWith(
                    _ => Forget(command.Pod, task), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
                    TaskScheduler.Default);
        }
    }

    /// <summary>Ends, at once, whatever still runs: for a node whose pods nobody would ever adopt.</summary>
    public async Task StopAllAsync()
    {
        StopPod[] stops;
        lock (gate) stops = [.. lanes.Select(pod => new StopPod(pod.Key, pod.Value.Runtime, TimeSpan.Zero))];
        foreach (var stop in stops) Perform(stop);
        Task[] ends;
        lock (gate) ends = [.. lanes.Values.Select(lane => lane.Last)];
        await Task.WhenAll(ends).ConfigureAwait(false);
    }

    /// <summary>Every run on this node that has processes of its own, or may get some.</summary>
    public PodPlace[] ExternalPods()
    {
        lock (gate)
            return [.. from pod in lanes where pod.Value.Runtime != RuntimeNames.InProcess select new PodPlace(pod.Key, pod.Value.Runtime)];
    }

    /// <summary>The runtime that serves a class, or null when this node has none.</summary>
    public IPodRuntime? RuntimeOf(string runtimeClass) =>
        runtimes.FirstOrDefault(runtime => runtime.Classes.Contains(runtimeClass, StringComparer.Ordinal));

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync().ConfigureAwait(false);
        foreach (var runtime in runtimes)
            try
            {
                await runtime.DisposeAsync().ConfigureAwait(false);
            }
            catch (Exception fault)
            {
                Broken(runtime.Classes[0], "close", fault);
            }
        prober.Dispose();
        ports.Dispose();
    }

    void TakeOver(SurvivingPod pod)
    {
        LaneOf(pod.Launch.Pod, pod.Runtime);
        if (!IsInSandbox && !pod.IsSuspended) ports.Restore(pod.Launch.Pod, FreePortAnnotation.ChosenIn(pod.Launch.Template));
    }

    bool TryReservePorts(PreparePod prepare) =>
        IsInSandbox || ports.TryReserve(prepare.Pod, FreePortAnnotation.ChosenIn(prepare.Launch.Template));

    PodLane LaneOf(PodRun pod, string runtime)
    {
        if (!lanes.TryGetValue(pod, out var lane)) lanes.Add(pod, lane = new PodLane(runtime, adopted.Task));
        lane.Runtime = runtime;
        return lane;
    }

    async Task PerformAfterAsync(Task before, PodCommand command, CancellationToken beforeStop)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding); // the owner of the node waits for no runtime
        if (command is PreparePod { Runtime: not RuntimeNames.InProcess, Launch.Namespace: var @namespace })
            await preparations.WaitAsync(@namespace).ConfigureAwait(false);
        if (stop.IsCancellationRequested) return;
        if (RuntimeOf(command.Runtime) is not { } runtime)
        {
            Answer(command.WithoutRuntime($"this node has no runtime {command.Runtime}", Now.Wall));
            return;
        }
        if (lost.TryGetValue(runtime.Classes[0], out var why))
        {
            Answer(command.WhileLost(why, Now.Wall));
            return;
        }
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(
            stop.Token, command is StartContainer or StopContainer or StopPod ? beforeStop : CancellationToken.None);
        try
        {
            if (cancel.IsCancellationRequested) return; // the stop that comes behind it is its answer
            if (command is PreparePod preparing && !TryReservePorts(preparing))
            {
                reports.Report(new PortsTaken(preparing));
                return;
            }
            if (command is StartContainer && isolate is not null) await isolate(command.Pod, cancel.Token).ConfigureAwait(false);
            await (command switch
            {
                PreparePod prepare => runtime.PrepareAsync(prepare.Launch, prepare.Files, cancel.Token),
                UpdateFiles update => runtime.UpdateFilesAsync(update.Pod, update.Files, cancel.Token),
                StartContainer start => runtime.StartContainerAsync(start.Pod, start.Start, cancel.Token),
                StopContainer one => runtime.StopContainerAsync(one.Pod, one.Container, one.Attempt, one.Grace, cancel.Token),
                RestPod rest => runtime.RestAsync(rest.Pod, cancel.Token),
                StopPod end => StopAsync(runtime, end, cancel.Token),
                _ => throw new InvariantBroken($"no runtime does {command.GetType().Name}"),
            }).ConfigureAwait(false);
            if (command is RestPod) ports.Release(command.Pod);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
        }
        catch (Exception fault) // runtimes report instead of throwing; a broken one must not take the node along
        {
            Broken(runtime.Classes[0], command.GetType().Name, fault);
            if (command is not StopPod) Answer(command.WithoutRuntime(fault.Message, Now.Wall));
        }
    }

    async Task StopAsync(IPodRuntime runtime, StopPod end, CancellationToken cancel)
    {
        var keepsSomething = end.KeepsFiles || end.Logs is not null;
        var isSuspended = keepsSomething && await runtime.TrySuspendAsync(end.Pod, end.Grace, cancel).ConfigureAwait(false);
        if (isSuspended && end.KeepsFiles)
        {
            reports.Report(new PodStopped(end.Pod));
            return;
        }
        if (end.Logs is not null && Logs is not null)
            await Logs.SaveAsync(runtime, new PodPlace(end.Pod, end.Runtime), end.Logs, cancel).ConfigureAwait(false);
        await runtime.StopAsync(end.Pod, end.Grace, cancel).ConfigureAwait(false);
    }

    /// <summary>At once: a stop that takes its time must not outlive the lease unnoticed.</summary>
    void Extend(LeasePod lease)
    {
        if (RuntimeOf(lease.Runtime) is not { } runtime) return;
        try
        {
            runtime.Lease(lease.Pod, () => lease.Until - Now.Monotonic);
        }
        catch (Exception fault) // then the pod ends in time, and says so
        {
            Broken(runtime.Classes[0], nameof(runtime.Lease), fault);
        }
    }

    async Task ActAfterAsync(Task before, RunAction action)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var outcome = IsInSandbox && action.Runtime != RuntimeNames.InProcess
            ? new Outcome(true, "")
            : await prober.ActAsync(action, RuntimeOf(action.Runtime), stop.Token).ConfigureAwait(false);
        if (!stop.IsCancellationRequested)
            reports.Report(new ActionEnded(action.Pod, action.Container, action.Attempt, action.Purpose, outcome.Passed, outcome.Message));
    }

    void Answer(PodReport? report)
    {
        if (report is not null) reports.Report(report);
    }

    PodReport Hear(PodReport report)
    {
        if (report is RuntimeLost gone)
        {
            lost[gone.Runtime] = gone.Message;
            return gone with { Classes = ClassesServedBy(gone.Runtime) };
        }
        if (report is RuntimeReturned back)
        {
            lock (gate)
                foreach (var pod in back.Pods) TakeOver(pod);
            lost.TryRemove(back.Runtime, out _);
        }
        return report;
    }

    /// <summary>Of two runtimes with a class in common the first serves it; losing the other loses none of its pods.</summary>
    ImmutableArray<string> ClassesServedBy(string runtime) =>
        [.. runtimes.SelectMany(each => each.Classes).Distinct(StringComparer.Ordinal)
            .Where(named => RuntimeOf(named)!.Classes[0] == runtime)];

    void Forget(PodRun pod, Task stopped)
    {
        lock (gate)
        {
            if (!lanes.TryGetValue(pod, out var lane) || !lane.EndsWith(stopped)) return;
            lanes.Remove(pod);
            ports.Release(pod);
        }
    }

    [LoggerMessage(20, LogLevel.Error, "runtime {Runtime} failed to {Action}")]
    partial void Broken(string runtime, string action, Exception fault);
}
