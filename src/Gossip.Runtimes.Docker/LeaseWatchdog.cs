using Gossip.Core.Primitives;
using Gossip.Runtimes.Pods;

namespace Gossip.Runtimes.Docker;

/// <summary>
/// Runs a container beside each singleton that kills it when its lease ends, and needs neither the node nor the engine's daemon for that.
/// A child process would not do: it may lack the right to kill a container, and ends with a node that runs in one.
/// </summary>
sealed class LeaseWatchdog(DockerRuntimeOptions options, Engine engine, ContainerLabels labels, RuntimeNews reports)
{
    readonly BuiltInImage image = new(engine, "watchdog", BuiltInImage.Watchdog);

    public void Extend(DockerPod pod, Func<TimeSpan> left)
    {
        if (pod.Lease is not { } lease) return;
        lease.Extend(left);
        try
        {
            if (Directory.Exists(lease.Folder)) lease.Write(pod.Containers);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            reports.Note(NoteLevel.Warning, "LeaseNotExtended", pod.Launch.Name, error.Message);
        }
    }

    /// <summary>Call it between creating and starting a container, so that none ever runs unwatched.</summary>
    /// <exception cref="NotStarted">The lease has ended, or the watchdog cannot run. A new container was removed.</exception>
    public async Task WatchAsync(DockerPod pod, DockerContainer container, CancellationToken cancel)
    {
        try
        {
            await EnsureAsync(pod, cancel).ConfigureAwait(false);
        }
        catch (NotStarted) when (container.LogStart is null)
        {
            await engine.RemoveAsync(container.Id, cancel).ConfigureAwait(false);
            throw;
        }
    }

    async Task EnsureAsync(DockerPod pod, CancellationToken cancel)
    {
        if (pod.Lease is not { } lease) return;
        RequireHeld(lease);
        await pod.StartingWatchdog.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            OwnerOnly.CreateFolder(lease.Folder);
            lease.Write(pod.Containers);
            await engine.StartAsync(await FindOrCreateAsync(pod, lease, cancel).ConfigureAwait(false), cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (error is EngineFault { IsSilence: false } or IOException or UnauthorizedAccessException)
        {
            throw new NotStarted(NotStarted.CannotCreate, $"cannot start the singleton's watchdog: {error.Message}. "
                + "The engine must allow a container in the host's PID namespace");
        }
        finally
        {
            pod.StartingWatchdog.Release();
        }
        RequireHeld(lease);
    }

    /// <summary>For a running pod whose watchdog was stopped, or that an earlier release started without one.</summary>
    public async Task RestoreAsync(DockerPod pod, CancellationToken cancel)
    {
        if (pod is not { IsEnding: false, Lease.IsHeld: true }) return;
        if (!Array.Exists(pod.Containers(), container => container is { End: null, Announced.IsCompleted: true })) return;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(TimeSpan.FromSeconds(30)); // The caller must go on, to notice an engine that hangs.
        try
        {
            await EnsureAsync(pod, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is NotStarted || (error is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            reports.Note(NoteLevel.Warning, "WatchdogFailed", pod.Launch.Name, error.Message);
        }
    }

    public Task RemoveAsync(DockerPod pod, CancellationToken cancel) =>
        pod.Lease is null ? Task.CompletedTask : engine.RemoveAsync(NameOf(pod), cancel);

    async Task<string> FindOrCreateAsync(DockerPod pod, LeaseFile lease, CancellationToken cancel)
    {
        try
        {
            return (await engine.InspectAsync(NameOf(pod), cancel).ConfigureAwait(false)).Id;
        }
        catch (EngineFault absent) when (absent.IsNotFound)
        {
            void Warn(string warning) => reports.Note(NoteLevel.Warning, "EngineWarning", pod.Launch.Name, warning);
            if (options.IsRootless && !await HasCgroupAsync(pod.Pause, cancel).ConfigureAwait(false))
                Warn("the engine uses no cgroups, so this singleton can outlive a node that hangs or dies. Use cgroup v2 with systemd");
            var recipe = Recipe.Watchdog(pod.Launch, pod.Run, labels, options, lease.Folder);
            return await image.CreateContainerAsync(recipe, Warn, cancel).ConfigureAwait(false);
        }
    }

    async Task<bool> HasCgroupAsync(string container, CancellationToken cancel)
    {
        var path = FormattableString.Invariant($"/proc/{(await engine.InspectAsync(container, cancel).ConfigureAwait(false)).Pid}/cgroup");
        return !File.Exists(path)
            || (await File.ReadAllTextAsync(path, cancel).ConfigureAwait(false)).Contains(container, StringComparison.Ordinal);
    }

    string NameOf(DockerPod pod) => Recipe.Name(pod.Launch, pod.Run, labels, ContainerLabels.Watchdog, 0);

    static void RequireHeld(LeaseFile lease)
    {
        if (!lease.IsHeld) throw new NotStarted(NotStarted.CannotCreate, "the singleton's lease has ended");
    }
}
