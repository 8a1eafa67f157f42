using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Docker;

/// <summary>
/// Runs pods on a Docker Engine, or on Podman's Docker-compatible socket. A pause container holds the pod's network,
/// host ports and IPC, and every other container of the pod joins it. What should run is the core's to say and what runs
/// is the engine's to know: this keeps little more than the pods' folders and follows the engine's events.
/// </summary>
/// <remarks>Disposing it leaves the pods running, as does the death of the node. See <c>docs/reference/runtimes.md</c>.</remarks>
sealed class DockerPodRuntime : IPodRuntime, IPodStatistics, IPodSockets, IEngineImages
{
    readonly DockerRuntimeOptions options;
    readonly string root;
    readonly ContainerLabels labels;
    readonly Engine engine;
    readonly ConcurrentDictionary<PodRun, DockerPod> pods = new();
    readonly CancellationTokenSource stop = new();
    readonly RuntimeNews reports;
    readonly ContainerEnds ends;
    readonly EngineWatch watch;
    readonly PodAccess access;
    readonly PodUseMeter meter;
    readonly PodBridges bridges;
    readonly ContainerStopper stopper;
    readonly EngineDisks disks;
    readonly ImageCollector collector;
    readonly ClusterImages images;
    readonly BuiltInImage pauseImage;
    readonly LeaseWatchdog watchdog;
    readonly PodSuspender suspender;

    /// <summary>Asks the engine nothing yet: one that is away is reported when the node starts.</summary>
    public DockerPodRuntime(DockerRuntimeOptions options)
    {
        this.options = options;
        root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(options.Folder));
        labels = new ContainerLabels(options.Node.Value.ToString("x16", CultureInfo.InvariantCulture), root);
        engine = new Engine(options.Endpoint, isPodman: options.Name == RuntimeNames.Podman);
        reports = new RuntimeNews(options.Note);
        ends = new ContainerEnds(engine, reports, stop.Token);
        bridges = new PodBridges(options.Name, engine, pods, reports);
        pauseImage = new BuiltInImage(engine, "pause", BuiltInImage.Pause);
        watchdog = new LeaseWatchdog(options, engine, labels, reports);
        watch = new EngineWatch(options, root, engine, labels, pods, reports, ends, bridges, watchdog, stop.Token);
        stopper = new ContainerStopper(engine, watch, ends, options.KillTimeout);
        suspender = new PodSuspender(engine, labels, stopper, watchdog, bridges);
        disks = new EngineDisks(options, root, engine);
        collector = new ImageCollector(options, root, engine, disks, pods, reports, stop.Token);
        images = new ClusterImages(engine, collector, options.Images);
        access = new PodAccess(pods, new ContainerAccess(engine));
        meter = new PodUseMeter(disks, engine, labels, pods, access);
    }

    /// <inheritdoc/>
    public ImmutableArray<string> Classes => [options.Name, RuntimeNames.Containers];
    /// <inheritdoc/>
    public Labels NodeLabels => Labels.Empty;

    /// <inheritdoc/>
    public async Task<ImmutableArray<HeldImage>> ImagesAsync(CancellationToken cancel)
    {
        try
        {
            var held = await engine.ImagesAsync(cancel).ConfigureAwait(false);
            return [
                .. held.SelectMany(
                    image => (image.RepoTags ?? []).Concat(image.RepoDigests ?? []).Select(name => new HeldImage(name, image.Size)))];
        }
        catch (EngineFault)
        {
            return []; // its loss is told elsewhere
        }
    }

    /// <inheritdoc/>
    public Task<ImmutableArray<SurvivingPod>> AdoptAsync(IPodReports reports, CancellationToken cancel)
    {
        this.reports.GoTo(reports);
        collector.Start();
        return watch.AdoptAsync(cancel);
    }

    /// <inheritdoc/>
    public async Task PrepareAsync(PodLaunch launch, ImmutableArray<VolumeFiles> files, CancellationToken cancel)
    {
        var run = launch.Pod;
        if (pods.TryGetValue(run, out var known) && !known.IsSuspended)
        {
            if (known.Ip.Length > 0) reports.Report(new PodPrepared(run, known.Ip));
            else reports.Report(new PodFailed(run, "FailedCreatePodSandBox", "it is being prepared or stopped already"));
            return;
        }
        var folder = PodFolder.Of(root, run);
        var pod = new DockerPod(launch, Path.GetFileName(folder.Path), folder, options.Policy);
        try
        {
            if (launch.Template.AllContainers.FirstOrDefault(container => !PodFolder.IsName(container.Name)) is { } nameless)
                throw new VolumeError($"'{nameless.Name}' is not a valid container name");
            folder.Write(new PodFile("", launch));
            pods[run] = pod;
            if (known is not null) await suspender.ResumeAsync(pod, known, cancel).ConfigureAwait(false);
            pod.Volumes.Create(files);
            await StartPauseAsync(pod, cancel).ConfigureAwait(false);
            folder.Write(new PodFile(pod.Ip, launch));
            reports.Report(new PodPrepared(run, pod.Ip));
        }
        catch (Exception fault) when (fault is VolumeError or EngineFault or IOException or UnauthorizedAccessException)
        {
            pod.IsEnding = true;
            pod.Ip = ""; // until it is stopped, which the core does next, it may hold an address
            var reason = fault switch { VolumeError => "FailedMount", EngineFault => "FailedCreatePodSandBox", _ => "StorageError" };
            reports.Report(new PodFailed(run, reason, fault.Message) { LostVolume = (fault as VolumeError)?.LostVolume });
        }
    }

    /// <inheritdoc/>
    public Task UpdateFilesAsync(PodRun run, ImmutableArray<VolumeFiles> files, CancellationToken cancel)
    {
        try
        {
            if (pods.TryGetValue(run, out var pod)) pod.Volumes.Update(files);
        }
        catch (VolumeError error)
        {
            reports.Note(NoteLevel.Warning, "FilesNotUpdated", run.ToString(), error.Message);
        }
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public async Task StartContainerAsync(PodRun run, ContainerStart asked, CancellationToken cancel)
    {
        var (name, attempt) = (asked.Container, asked.Attempt);
        if (!pods.TryGetValue(run, out var pod) || pod.Ip.Length == 0)
        {
            reports.Report(NeverRan(run, name, attempt, "the pod is not prepared on this node"));
            return;
        }
        pod.Follow(asked);
        if (pod.Launch.Template.Find(name) is not { } spec)
        {
            reports.Report(NeverRan(run, name, attempt, $"the pod has no container '{name}'"));
            return;
        }
        var last = pod.Find(name);
        if (last is { IsOfEarlierSandbox: false } && (last.End is null || last.Attempt >= attempt))
        {
            RepeatNews(run, last);
            return;
        }
        try
        {
            void Tell(string reason, string message) => reports.Report(new ContainerProgress(run, name, attempt, reason, message));
            var request = new ImageRequest(pod.Launch, spec, asked.Credentials, Tell) { IsWake = asked.IsWake };
            var (image, imageName) = await images.EnsureAsync(request, cancel).ConfigureAwait(false);
            OwnerOnly.CreateFolder(pod.Folder.ContainerPath(name));
            await VolumeFiller.SeedAsync(
                engine, options.Images, pod, request, Recipe.Name(pod.Launch, pod.Run, labels, name, attempt), imageName, cancel)
                .ConfigureAwait(false);
            var files = PodNames.Write(pod.Launch, pod.Ip, pod.Folder.Path)
                .Add((spec.MessagePath, MessageFile.Make(pod.Folder.ContainerPath(name))));
            pod.IsLabelled ??= (await engine.InspectAsync(pod.Pause, cancel).ConfigureAwait(false)).IsLabelled;
            pod.Volumes.RenewTmpfs(spec);
            var directory = spec.WorkingDirectory.Length > 0 ? spec.WorkingDirectory : image.Config?.WorkingDir ?? "";
            var expanded = InlineFiles.InDirectory(PodVolumes.Expand(spec, asked), directory);
            var recipe = Recipe.Container(
                pod.Launch, expanded, asked, image, pod.Volumes, files, pod.Pause, pod.Run, labels, options,
                relabel: pod.IsLabelled.Value, await engine.VersionAsync(cancel).ConfigureAwait(false));
            recipe.Image = imageName;
            await EngineDevices.AddAsync(recipe, asked, image, engine, options.Policy, Tell, cancel).ConfigureAwait(false);
            if (!pod.Launch.Template.HostProcesses && pod.Find(spec.Target) is { End: null } target)
                recipe.HostConfig!.PidMode = $"container:{target.Id}";
            await VolumeFiller.FillAsync(engine, pod, expanded, image, recipe, cancel).ConfigureAwait(false);
            var container = await new KeptContainers(engine).TryReuseAsync(pod, last, attempt, image.ID, cancel).ConfigureAwait(false);
            if (container is null)
            {
                await suspender.RemoveFromAsync(pod, name, attempt, cancel).ConfigureAwait(false);
                var id = await engine.CreateAsync(recipe, warning => Warn(pod, name, attempt, warning), cancel).ConfigureAwait(false);
                container = new DockerContainer(name, attempt, id) { Image = image.ID };
            }
            if (new[] { spec.StopSignal, image.Config?.StopSignal }.FirstOrDefault(one => !string.IsNullOrEmpty(one)) is { } signal)
                container.StopSignal = signal;
            await ReplaceAsync(pod, last, container, cancel).ConfigureAwait(false);
        }
        catch (Exception fault) when (fault is NotStarted or VolumeError or EngineFault or IOException)
        {
            var reason = (fault as NotStarted)?.Reason ?? NotStarted.CannotCreate;
            reports.Report(new ContainerNotStarted(run, name, attempt, reason, fault.Message, RuntimeNews.Now()));
        }
    }

    async Task ReplaceAsync(DockerPod pod, DockerContainer? last, DockerContainer container, CancellationToken cancel)
    {
        try
        {
            foreach (var old in pod.Put(container)) await engine.RemoveAsync(old.Id, cancel).ConfigureAwait(false);
            await watchdog.WatchAsync(pod, container, cancel).ConfigureAwait(false);
            await StartAsync(pod, container, cancel).ConfigureAwait(false);
        }
        finally
        {
            // A stop must not wait for a container whose start was never reported. It finds this one by its labels.
            if (!container.Announced.IsCompleted) pod.Forget(container);
            if (!container.Announced.IsCompleted && container.Id == last?.Id) pod.Put(last);
        }
    }

    /// <inheritdoc/>
    public async Task StopContainerAsync(PodRun run, string container, int attempt, TimeSpan grace, CancellationToken cancel)
    {
        if (pods.TryGetValue(run, out var pod) && pod.Find(container, attempt) is { End: null } running)
            await watch.PersistAsync(() => stopper.StopAsync(pod, running, grace, cancel), cancel).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public void Lease(PodRun pod, Func<TimeSpan> left)
    {
        if (pods.TryGetValue(pod, out var found)) watchdog.Extend(found, left);
    }

    /// <inheritdoc/>
    public async Task RestAsync(PodRun run, CancellationToken cancel)
    {
        if (!pods.TryGetValue(run, out var pod)) return;
        pod.Folder.Rest();
        await watch.PersistAsync(() => watchdog.RemoveAsync(pod, cancel), cancel).ConfigureAwait(false);
        await watch.PersistAsync(() => engine.SignalAsync(pod.Pause, "SIGKILL", cancel), cancel).ConfigureAwait(false);
        await bridges.ReleaseAsync(pod.Launch, cancel).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task StopAsync(PodRun run, TimeSpan grace, CancellationToken cancel)
    {
        if (pods.TryGetValue(run, out var pod))
        {
            pod.IsEnding = true;
            var stopped = await watch.PersistAsync(async () =>
            {
                await stopper.StopAllAsync(pod, grace, cancel).ConfigureAwait(false);
                var left = await engine.ListAsync(labels.Filter(pod.Run), cancel).ConfigureAwait(false);
                await engine.RemoveAllAsync(left, cancel).ConfigureAwait(false);
            }, cancel).ConfigureAwait(false);
            if (!stopped) return;
            pod.Folder.Delete(options.Note);
            pods.TryRemove(run, out _);
            await bridges.ReleaseAsync(pod.Launch, cancel).ConfigureAwait(false);
        }
        reports.Report(new PodStopped(run));
    }

    /// <inheritdoc/>
    public async Task<bool> TrySuspendAsync(PodRun run, TimeSpan grace, CancellationToken cancel) =>
        pods.TryGetValue(run, out var pod) && !pod.Folder.Rests
        && await watch.PersistAsync(() => suspender.SuspendAsync(pod, grace, cancel), cancel).ConfigureAwait(false);

    /// <inheritdoc/>
    public Task ReadLogsAsync(PodRun pod, string container, LogQuery query, Stream output, CancellationToken cancel) =>
        access.ReadLogsAsync(pod, container, query, output, cancel);

    /// <inheritdoc/>
    public Task<int> ExecAsync(
        PodRun pod, string container, ImmutableArray<string> command, PodConsole console, CancellationToken cancel) =>
        access.ExecAsync(pod, container, command, console, cancel);

    /// <inheritdoc/>
    public Task AttachAsync(PodRun pod, string container, PodConsole console, CancellationToken cancel) =>
        access.AttachAsync(pod, container, console, cancel);

    /// <inheritdoc/>
    public Task CopyOutAsync(PodRun pod, string container, string path, Stream tar, CancellationToken cancel) =>
        access.CopyOutAsync(pod, container, path, tar, cancel);

    /// <inheritdoc/>
    public Task<ImmutableArray<ContainerUsage>> UsageAsync(PodRun pod, CancellationToken cancel) => access.UsageAsync(pod, cancel);

    async Task<int?> IPodSockets.FindNetworkProcessAsync(PodRun run, CancellationToken cancel)
    {
        if (!pods.TryGetValue(run, out var pod) || pod.Pause.Length == 0) return null;
        var pause = await engine.InspectAsync(pod.Pause, cancel).ConfigureAwait(false);
        return LocalCgroup.Find(pod.Pause, pause.Pid).IsHere ? pause.Pid : null;
    }

    bool IPodRuntime.HasFiles(PodRun pod, string volume) => pods.TryGetValue(pod, out var held) && DiskMeter.HasFiles(held.Folder, volume);

    Task<ImmutableArray<PodStatistics>> IPodStatistics.ReadStatisticsAsync(CancellationToken cancel) =>
        new PodStatisticsReader(pods, new ContainerAccess(engine)).ReadAsync(cancel);

    /// <inheritdoc/>
    public async Task<RuntimeUse?> MeasureAsync(bool countsProcesses, CancellationToken cancel)
    {
        // Images go before pods are evicted for space. The wait is short, because a slow measurement delays the next one.
        if (disks.MeasureAll().IsLow)
            await CollectImagesAsync().WaitAsync(TimeSpan.FromSeconds(1), cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await meter.MeasureAsync(countsProcesses, cancel).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (stop.IsCancellationRequested) return;
        await stop.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(watch.Watching, collector.Running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        engine.Dispose();
        stop.Dispose();
    }

    Task<ImageDescription?> IEngineImages.DescribeAsync(ImageQuery query, CancellationToken cancel) =>
        new EngineImages(engine, collector).DescribeAsync(query, cancel);

    internal Task CollectImagesAsync() => collector.CollectAsync();

    async Task StartPauseAsync(DockerPod pod, CancellationToken cancel)
    {
        var network = await bridges.EnsureAsync(pod.Launch, cancel).ConfigureAwait(false);
        var recipe = Recipe.Pause(pod.Launch, pod.Run, labels, options, network, await engine.VersionAsync(cancel).ConfigureAwait(false));
        if (pod.Pause.Length == 0)
            pod.Pause = await pauseImage.CreateContainerAsync(recipe, warning => Warn(pod, "", 0, warning), cancel).ConfigureAwait(false);
        await engine.StartAsync(pod.Pause, cancel).ConfigureAwait(false);
        var pause = await engine.InspectAsync(pod.Pause, cancel).ConfigureAwait(false);
        pod.IsLabelled = pause.IsLabelled;
        var ip = pod.Launch.Template.HostNetwork ? pod.Launch.HostIp ?? options.HostAddress : pause.Ip;
        pod.Ip = ip.Length > 0
            ? ip
            : throw new EngineFault(
                HttpStatusCode.InternalServerError, "the engine gave the pod no address: does it have a default bridge network?");
        await DockerResolver.RedirectAsync(pod.Launch, pause.Pid, ip, reports).ConfigureAwait(false);
    }

    async Task StartAsync(DockerPod pod, DockerContainer container, CancellationToken cancel)
    {
        var run = pod.Launch.Pod;
        try
        {
            await engine.StartAsync(container.Id, cancel).ConfigureAwait(false);
        }
        catch (EngineFault refused) when (!refused.IsSilence)
        {
            var code = (await TryInspectAsync(container, cancel).ConfigureAwait(false))?.ExitCode;
            ends.Report(pod, container, new ContainerEnd(
                code is 126 or 127 ? code.Value : ContainerEnd.InvalidCode, ContainerEnd.NotRun, refused.Message, RuntimeNews.Now()));
            return;
        }
        container.StartedAt = RuntimeNews.Now();
        var found = await TryInspectAsync(container, cancel).ConfigureAwait(false);
        if (found is not null) ContainerEnds.Learn(container, found);
        reports.Report(StartOf(run, container));
        container.MarkAnnounced();
        if (found is { IsRunning: false }) await ends.LookAsync(pod, container).ConfigureAwait(false);
    }

    /// <summary>The engine's response to the start decides whether it started. Inspecting only adds details.</summary>
    async Task<ContainerFacts?> TryInspectAsync(DockerContainer container, CancellationToken cancel)
    {
        try
        {
            return await engine.InspectAsync(container.Id, cancel).ConfigureAwait(false);
        }
        catch (EngineFault error)
        {
            reports.Note(NoteLevel.Warning, "InspectFailed", Short(container.Id), error.Message);
            return null;
        }
    }

    /// <summary>To the node's log, and as an event of the pod.</summary>
    void Warn(DockerPod pod, string container, int attempt, string warning)
    {
        reports.Note(NoteLevel.Warning, "EngineWarning", $"{pod.Launch.Namespace}/{pod.Launch.Name}", warning);
        reports.Report(new ContainerProgress(pod.Launch.Pod, container, attempt, "EngineWarning", warning));
    }

    ContainerStarted StartOf(PodRun run, DockerContainer container) => new(run, container.Name, container.Attempt, container.StartedAt)
    {
        Id = $"{options.Name}://{Short(container.Id)}", ImageId = $"sha256:{Short(container.Image.Split(':')[^1])}",
    };

    /// <summary>As the engines print ids, and take them.</summary>
    static string Short(string id) => id[..Math.Min(12, id.Length)];

    static ContainerExited NeverRan(PodRun run, string container, int attempt, string why) =>
        new(run, container, attempt, ContainerEnd.InvalidCode, ContainerEnd.NotRun, why, RuntimeNews.Now());

    /// <summary>A command that was already obeyed is answered once more.</summary>
    void RepeatNews(PodRun run, DockerContainer container) => reports.Report(container.End is { } end
        ? ContainerEnds.ExitOf(run, container, end)
        : StartOf(run, container));
}
