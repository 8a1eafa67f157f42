using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Logs;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Processes;

/// <summary>Starts and ends the containers of prepared pods, and reports how they ended.</summary>
sealed class ContainerLives(ProcessContext context, IContainerDriver driver)
{
    /// <inheritdoc cref="IPodRuntime.StartContainerAsync"/>
    public async Task StartAsync(PodRun run, ContainerStart asked, CancellationToken cancel)
    {
        var (container, attempt) = (asked.Container, asked.Attempt);
        try
        {
            if (!context.Pods.TryGetValue(run, out var pod))
                throw new StartError(StartError.Invalid, "the pod is not prepared on this node");
            pod.Follow(asked);
            var spec = pod.Launch.Template.Find(container)
                ?? throw new StartError(StartError.Invalid, $"the pod has no container '{container}'");
            if (pod.Find(container) is { } last && (last.Exit is null || last.Attempt >= attempt))
            {
                RepeatNews(run, last);
                return;
            }
            if (context.Isolates && pod.Sandbox is null)
            {
                const string Why = "the pod was started without isolation, which this node now requires";
                if (asked.Added is not null) throw new StartError(StartError.Invalid, $"{Why}; delete the pod to have it replaced");
                context.Reports.Report(new PodFailed(run, "SandboxChanged", $"{Why}; it is replaced"));
                return;
            }
            spec = PodVolumes.Expand(spec, asked);
            await SharedProcesses.EnsureAsync(context, pod).ConfigureAwait(false);
            var start = await driver.PrepareAsync(pod, spec, asked, cancel).ConfigureAwait(false);
            pod.Put(await StartInTurnAsync(pod, spec, attempt, start).ConfigureAwait(false));
            context.Reports.Report(StartOf(run, pod.Find(container)!));
            Follow(run, pod.Find(container)!);
        }
        catch (StartError error)
        {
            context.Reports.Report(
                new ContainerExited(run, container, attempt, error.ExitCode, StartError.Reason, error.Message, RuntimeNews.Now()));
        }
        catch (Exception fault) when (fault is CreateError or IOException or UnauthorizedAccessException or VolumeError)
        {
            var reason = (fault as CreateError)?.Reason ?? CreateError.Failed; // disk full …
            context.Reports.Report(new ContainerNotStarted(run, container, attempt, reason, fault.Message, RuntimeNews.Now()));
        }
    }

    async Task<ContainerProcess> StartInTurnAsync(ProcessPod pod, ContainerSpec spec, int attempt, Func<Task> begin)
    {
        await context.Turns.WaitAsync().ConfigureAwait(false);
        try
        {
            return await StartNowAsync(pod, spec, attempt, begin).ConfigureAwait(false);
        }
        finally
        {
            context.Turns.Release();
        }
    }

    async Task<ContainerProcess> StartNowAsync(ProcessPod pod, ContainerSpec spec, int attempt, Func<Task> begin)
    {
        var folder = ContainerFolder.Of(pod.Folder, spec.Name);
        folder.Begin();
        var log = new ContainerLog(folder.LogPath, folder.TimesPath, context.Options.LogLimit);
        try
        {
            context.Logs.Add(log);
            var group = context.GroupOf(pod, spec.Name);
            await begin().ConfigureAwait(false);
            var start = folder.ReadStart();
            Check.That(start?.Process is not null); // the shell said that it wrote it
            return new ContainerProcess(spec, attempt, start.At, folder, start.Process, group, log)
            {
                Image = driver.ImageOf(pod, spec.Name),
            };
        }
        catch
        {
            context.Logs.Remove(log);
            throw;
        }
    }

    /// <inheritdoc cref="IPodRuntime.StopContainerAsync"/>
    public async Task StopAsync(PodRun run, string container, int attempt, TimeSpan grace, CancellationToken cancel)
    {
        if (context.Pods.TryGetValue(run, out var pod) && pod.Find(container) is { Exit: null } running && running.Attempt == attempt)
            await EndAsync(pod, [running], grace, cancel).ConfigureAwait(false);
    }

    /// <summary>Reports the end of a container once it ends.</summary>
    public void Follow(PodRun run, ContainerProcess container) => _ = FollowAsync(run, container);

    async Task FollowAsync(PodRun run, ContainerProcess container)
    {
        try
        {
            var exit = await container.EndAsync(context.Watcher, context.Logs, context.Leftovers).ConfigureAwait(false);
            context.Reports.Report(ExitOf(run, container, exit));
            container.MarkReported();
        }
        catch (OperationCanceledException)
        {
            // The runtime is disposed; the container goes on, and the next life of the node sees it.
        }
    }

    /// <summary>Asks, waits for the grace, kills, and returns when the ends were reported.</summary>
    public async Task EndAsync(ProcessPod pod, ContainerProcess[] containers, TimeSpan grace, CancellationToken cancel)
    {
        var running = Array.FindAll(containers, container => !container.Reported.IsCompleted);
        if (running.Length == 0) return;
        var ends = Task.WhenAll(running.Select(container => container.Reported));
        if (grace > TimeSpan.Zero)
        {
            var signals = Task.WhenAll(running.Select(container => container.TerminateAsync(cancel)));
            try
            {
                await Task.WhenAll(signals, ends).WaitAsync(grace, cancel).ConfigureAwait(false);
                return;
            }
            catch (TimeoutException)
            {
                // The grace is over.
            }
        }
        foreach (var container in running)
        {
            if (!await container.KillAsync(context.Watcher).ConfigureAwait(false))
                context.Reports.Note(
                    NoteLevel.Warning, "ContainerNotKillable", pod.Launch.Name, $"'{container.Name}' is stuck in the kernel");
        }
        await ends.WaitAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>A command that was already obeyed is answered once more.</summary>
    void RepeatNews(PodRun run, ContainerProcess container) => context.Reports.Report(container.Exit is { } exit
        ? ExitOf(run, container, exit)
        : StartOf(run, container));

    static ContainerStarted StartOf(PodRun run, ContainerProcess container) =>
        new(run, container.Name, container.Attempt, container.StartedAt) { Id = container.Id, ImageId = container.Image?.ImageId ?? "" };

    static ContainerExited ExitOf(PodRun run, ContainerProcess container, RecordedExit exit) => new(
        run, container.Name, container.Attempt, exit.Code,
        ReasonOf(container),
        MessageOf(container),
        exit.At);

    /// <summary>What there is to say of its end: it has the first word.</summary>
    public static string MessageOf(ContainerProcess container) =>
        container.LastWords is { Length: > 0 } said ? said
        : container.Exit is { Code: > 128 and <= 128 + 64 and var code } ? FormattableString.Invariant($"terminated by signal {code - 128}")
        : "";

    /// <summary>Why it ended, in the word of Kubernetes.</summary>
    public static string ReasonOf(ContainerProcess container) =>
        container.Exit?.Code == 0 ? "Completed" : container.IsOutOfMemory ? "OOMKilled" : "Error";
}
