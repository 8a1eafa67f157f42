namespace Gossip.Runtimes.Docker;

/// <summary>Stops a pod's containers without removing them, and lets the pod go on with them when it is prepared again.</summary>
sealed class PodSuspender(Engine engine, ContainerLabels labels, ContainerStopper stopper, LeaseWatchdog watchdog, PodBridges bridges)
{
    /// <exception cref="EngineFault">Some of it may still run.</exception>
    public async Task SuspendAsync(DockerPod pod, TimeSpan grace, CancellationToken cancel)
    {
        if (pod.IsSuspended) return;
        pod.IsEnding = true;
        await stopper.StopAllAsync(pod, grace, cancel).ConfigureAwait(false);

        // A container whose start was cancelled is known only to the engine.
        var listed = await engine.ListAsync(labels.Filter(pod.Run), cancel).ConfigureAwait(false);
        await engine.KillAllAsync(listed, cancel).ConfigureAwait(false);
        pod.Suspend();
    }

    /// <summary>The pod keeps its pause container, which the others name as their network.</summary>
    public async Task ResumeAsync(DockerPod pod, DockerPod suspended, CancellationToken cancel)
    {
        var (before, now) = (suspended.Launch, pod.Launch);
        await watchdog.RemoveAsync(suspended, cancel).ConfigureAwait(false);
        if (before.Range == now.Range && before.Template.HostPorts.SequenceEqual(now.Template.HostPorts))
        {
            pod.Resume(suspended);
            return;
        }

        // An engine cannot change a container's network or ports.
        var listed = await engine.ListAsync(labels.Filter(pod.Run), cancel).ConfigureAwait(false);
        await engine.RemoveAllAsync(listed, cancel).ConfigureAwait(false);
        await bridges.ReleaseAsync(before, cancel).ConfigureAwait(false);
    }

    /// <summary>Makes way for an attempt whose number was used before, because a power cut has lost the pod's last status.</summary>
    public async Task RemoveFromAsync(DockerPod pod, string container, int attempt, CancellationToken cancel)
    {
        while (pod.Find(container) is { } stale && stale.Attempt >= attempt)
        {
            await engine.RemoveAsync(stale.Id, cancel).ConfigureAwait(false);
            pod.Forget(stale);
        }
    }
}
