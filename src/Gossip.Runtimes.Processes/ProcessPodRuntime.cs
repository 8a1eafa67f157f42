using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Kernel;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Processes;

/// <summary>
/// Runs the containers of a pod as processes of this machine, each in a session of its own, each pod with its own address.
/// As root on Linux pods are isolated by namespaces and control groups; otherwise they are plain processes: a pod sees the
/// machine's files and processes, and limits of cpu and memory are counted by the scheduler but not enforced.
/// </summary>
/// <remarks>Disposing it leaves the pods running, as does the death of the node. See <c>docs/reference/runtimes.md</c>.</remarks>
sealed class ProcessPodRuntime : IPodRuntime, IPodStatistics, IPodSockets
{
    /// <summary>The label by which a node says how far it isolates: <c>none</c> or <c>namespaces</c>.</summary>
    public const string IsolationLabel = "gossip.dev/process-isolation";

    readonly ProcessContext context;
    readonly IContainerDriver driver;
    readonly PodRemover remover;
    readonly PodPreparer preparer;
    readonly ContainerLives containers;
    readonly PodAdopter adopter;
    readonly PodAccess access;
    readonly PodStatisticsReader statistics;

    /// <summary>Finds out whether the machine can isolate pods.</summary>
    /// <exception cref="PlatformNotSupportedException">This machine cannot; ask <see cref="Obstacle"/> first.</exception>
    public ProcessPodRuntime(ProcessRuntimeOptions options) : this(options, context => new ProgramDriver(context)) { }

    /// <summary>The OCI runtime is this one with another driver.</summary>
    internal ProcessPodRuntime(ProcessRuntimeOptions options, Func<ProcessContext, IContainerDriver> createDriver)
    {
        if (ContainerShell.Obstacle() is { } obstacle) throw new PlatformNotSupportedException(obstacle);
        context = new ProcessContext(options);
        driver = createDriver(context);
        remover = new PodRemover(context);
        preparer = new PodPreparer(context, remover, driver);
        containers = new ContainerLives(context, driver);
        adopter = new PodAdopter(context, remover, containers, driver);
        access = new PodAccess(context, driver);
        statistics = new PodStatisticsReader(context);
    }

    /// <inheritdoc cref="OomScores.ProtectNode"/>
    internal static void ProtectNode() => OomScores.ProtectNode();

    internal static ProcessPodRuntime? TryCreate(ProcessRuntimeOptions options)
    {
        try
        {
            return new ProcessPodRuntime(options);
        }
        catch (PlatformNotSupportedException cannot)
        {
            var isSupported = ContainerShell.Obstacle() is null;
            var (reason, why) = (isSupported ? "IsolationFailed" : "RuntimeMissing", $"this node runs no process pods: {cannot.Message}");
            options.Note?.Invoke(new NodeNote(NoteLevel.Warning, "RuntimeMissing", RuntimeNames.Process, why));
            options.SetCondition?.Invoke(
                new NodeCondition("ProcessIsolation", "False", reason, why) { MissingRuntime = RuntimeNames.Process });
            if (isSupported) LeftoverPods.Stop(options, plain => new ProcessPodRuntime(plain));
            return null;
        }
    }

    /// <inheritdoc/>
    public ImmutableArray<string> Classes => driver.Classes;
    /// <inheritdoc/>
    public Labels NodeLabels =>
        driver is ProgramDriver ? Labels.Of((IsolationLabel, context.Isolates ? "namespaces" : "none")) : Labels.Empty;

    Task<ImmutableArray<HeldImage>> IPodRuntime.ImagesAsync(CancellationToken cancel) => Task.FromResult(driver.Images?.List() ?? []);

    /// <summary>Why process pods cannot run on this machine, and what to do about it; null when they can.</summary>
    public static string? Obstacle(ProcessIsolation isolation = ProcessIsolation.Auto) =>
        ContainerShell.Obstacle() ?? (IsolationTools.IsRequired(isolation, IsolationTools.Runc) ? IsolationTools.Support.Problem : null);

    /// <summary>Where a container's output goes; the file may not exist (yet, or any more).</summary>
    public string LogPath(PodRun pod, string container) => ContainerFolder.Of(PodFolder.Of(context.Root, pod), container).LogPath;

    /// <summary>Down to the <c>pods</c> of a node's data among those of other nodes.</summary>
    static readonly EnumerationOptions FewLevels = new() { RecurseSubdirectories = true, MaxRecursionDepth = 1, IgnoreInaccessible = true };

    /// <summary>
    /// Kills every process of every pod that any node keeps below a folder, at once and without a word to anybody: what
    /// a pulled plug does to a machine's pods. For demos and tests, after the node itself was killed.
    /// </summary>
    /// <returns>False when something could not be killed in time.</returns>
    public static async Task<bool> EndAllAsync(string folder)
    {
        if (!OperatingSystem.IsLinux()) return true;
        using var watcher = new ProcessWatcher();
        folder = VolumeCalls.RealPath(folder);
        var all = await Family.KillAllAsync(watcher, folder).ConfigureAwait(false);
        MemoryMounts.UnmountBelow(folder);
        foreach (var root in Directory.Exists(folder) ? Directory.EnumerateDirectories(folder, "*", FewLevels).Prepend(folder) : [])
            if (IsolationTools.FindGroups(root) is { } groups)
            {
                foreach (var pod in groups.Pods())
                {
                    // A container whose maker was killed before it was made waits for ever, and does not have the mark yet.
                    all &= await groups.Group(pod).KillAsync().ConfigureAwait(false);
                    groups.Group(pod).Remove();
                }
                groups.RemoveEmpty();
            }
        return all;
    }

    /// <inheritdoc/>
    public Task<ImmutableArray<SurvivingPod>> AdoptAsync(IPodReports reports, CancellationToken cancel)
    {
        context.Reports.GoTo(reports);
        return adopter.AdoptAsync(cancel);
    }

    /// <inheritdoc/>
    public Task PrepareAsync(PodLaunch launch, ImmutableArray<VolumeFiles> files, CancellationToken cancel) =>
        preparer.PrepareAsync(launch, files, cancel);

    /// <inheritdoc/>
    public Task StartContainerAsync(PodRun run, ContainerStart asked, CancellationToken cancel) =>
        containers.StartAsync(run, asked, cancel);

    /// <inheritdoc/>
    public Task StopContainerAsync(PodRun run, string container, int attempt, TimeSpan grace, CancellationToken cancel) =>
        containers.StopAsync(run, container, attempt, grace, cancel);

    /// <inheritdoc/>
    public async Task RestAsync(PodRun run, CancellationToken cancel)
    {
        if (!context.Pods.TryGetValue(run, out var pod)) return;
        pod.HostPorts?.Dispose();
        await remover.RestAsync(pod.Folder, pod.Ip).ConfigureAwait(false);
        driver.Images?.Release(run);
        if (pod.Sandbox is null) context.ReportPlainPods();
    }

    /// <inheritdoc/>
    public async Task StopAsync(PodRun run, TimeSpan grace, CancellationToken cancel)
    {
        if (context.Pods.TryGetValue(run, out var pod))
        {
            await containers.EndAsync(pod, pod.Containers(), grace, cancel).ConfigureAwait(false);
            pod.HostPorts?.Dispose();
            await remover.FreeAsync(pod.Folder, pod.Ip).ConfigureAwait(false);
            context.Pods.TryRemove(run, out _);
            driver.Images?.Release(run);
            if (pod.Sandbox is null) context.ReportPlainPods();
            if (context.Pods.IsEmpty) context.Groups?.RemoveEmpty();
        }
        if (context.Suspended.TryRemove(run, out var suspended))
        {
            suspended.Folder.Delete(context.Options.Note);
            driver.Images?.Release(run);
        }
        context.Reports.Report(new PodStopped(run));
    }

    /// <inheritdoc/>
    public async Task<bool> TrySuspendAsync(PodRun run, TimeSpan grace, CancellationToken cancel)
    {
        if (!context.Pods.TryGetValue(run, out var pod) || pod.Folder.Rests) return context.Suspended.ContainsKey(run);
        await containers.EndAsync(pod, pod.Containers(), grace, cancel).ConfigureAwait(false);
        pod.HostPorts?.Dispose();
        await remover.SuspendAsync(pod.Launch, pod.Folder, pod.Ip).ConfigureAwait(false);
        context.Addresses.Free(pod.Ip);
        context.Pods.TryRemove(run, out _);
        if (pod.Sandbox is null) context.ReportPlainPods();
        if (context.Pods.IsEmpty) context.Groups?.RemoveEmpty();
        return true;
    }

    /// <inheritdoc/>
    public void Lease(PodRun run, Func<TimeSpan> left)
    {
        if (!context.Pods.TryGetValue(run, out var pod)) return; // not yet, or not any more
        try
        {
            PodLease.Extend(pod, left);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            context.Reports.Note(NoteLevel.Warning, "LeaseNotExtended", pod.Launch.Name, fault.Message); // so it ends in time
        }
    }

    /// <inheritdoc/>
    public Task UpdateFilesAsync(PodRun run, ImmutableArray<VolumeFiles> files, CancellationToken cancel)
    {
        if (!context.Pods.TryGetValue(run, out var pod)) return Task.CompletedTask;
        try
        {
            pod.Volumes.Update(files);
        }
        catch (VolumeError error)
        {
            context.Reports.Note(NoteLevel.Warning, "FilesNotUpdated", pod.Launch.Name, error.Message);
        }
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task ReadLogsAsync(PodRun run, string container, LogQuery query, Stream output, CancellationToken cancel) =>
        access.ReadLogsAsync(run, container, query, output, cancel);

    /// <inheritdoc/>
    public Task<int> ExecAsync(
        PodRun run, string container, ImmutableArray<string> command, PodConsole console, CancellationToken cancel) =>
        access.ExecAsync(run, container, command, console, cancel);

    /// <inheritdoc/>
    public Task AttachAsync(PodRun run, string container, PodConsole console, CancellationToken cancel) =>
        access.AttachAsync(run, container, console, cancel);

    /// <inheritdoc/>
    public Task CopyOutAsync(PodRun run, string container, string path, Stream tar, CancellationToken cancel) =>
        access.CopyOutAsync(run, container, path, tar, cancel);

    /// <inheritdoc/>
    public Task<ImmutableArray<ContainerUsage>> UsageAsync(PodRun run, CancellationToken cancel) => access.UsageAsync(run, cancel);

    Task<int?> IPodSockets.FindNetworkProcessAsync(PodRun run, CancellationToken cancel) =>
        Task.FromResult<int?>(context.Pods.TryGetValue(run, out var pod) ? pod.Sandbox?.HolderPid ?? Environment.ProcessId : null);

    Task<ImmutableArray<PodStatistics>> IPodStatistics.ReadStatisticsAsync(CancellationToken cancel) => Task.FromResult(statistics.Read());

    /// <inheritdoc/>
    public Task<RuntimeUse?> MeasureAsync(bool countsProcesses, CancellationToken cancel) => access.MeasureAsync(countsProcesses, cancel);

    bool IPodRuntime.HasFiles(PodRun pod, string volume) =>
        context.Pods.TryGetValue(pod, out var held) && Pods.DiskMeter.HasFiles(held.Folder, volume);

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        context.Dispose();
        return ValueTask.CompletedTask;
    }
}
