using Gossip.Runtimes.Pods;

namespace Gossip.Runtimes.Docker;

/// <summary>Stops a container in bounded time, even if the engine does not report how it ended.</summary>
/// <param name="killTimeout">How long to wait for that report after SIGKILL.</param>
sealed class ContainerStopper(Engine engine, EngineWatch watch, ContainerEnds ends, TimeSpan killTimeout)
{
    const int MaxSignalAttempts = 3;
    static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(200);

    /// <inheritdoc cref="StopAsync"/>
    public Task StopAllAsync(DockerPod pod, TimeSpan grace, CancellationToken cancel) =>
        Task.WhenAll(pod.Containers().Where(one => one.End is null).Select(one => StopAsync(pod, one, grace, cancel)));

    /// <summary>Sends the stop signal, kills after the grace period, and returns when the end was reported.</summary>
    /// <exception cref="EngineFault">The container may still run.</exception>
    public async Task StopAsync(DockerPod pod, DockerContainer container, TimeSpan grace, CancellationToken cancel)
    {
        if (grace > TimeSpan.Zero && await SignalAsync(pod, container, container.StopSignal, cancel).ConfigureAwait(false)
            && await EndsAsync(container, grace, cancel).ConfigureAwait(false)) return;
        await SignalAsync(pod, container, "SIGKILL", cancel).ConfigureAwait(false);
        if (await EndsAsync(container, killTimeout, cancel).ConfigureAwait(false)) return;
        // A forced removal is the only other proof that it no longer runs.
        await engine.RemoveAsync(container.Id, cancel).ConfigureAwait(false);
        ends.Report(pod, container, new ContainerEnd(
            ContainerEnd.KilledCode, ContainerEnd.Failed, "the engine did not report how the container ended, so it was removed",
            RuntimeNews.Now()));
    }

    /// <returns>False if the container had ended already, or the engine keeps rejecting the signal.</returns>
    async Task<bool> SignalAsync(DockerPod pod, DockerContainer container, string signal, CancellationToken cancel)
    {
        for (var attempt = 0; attempt < MaxSignalAttempts; attempt++)
            try
            {
                if (await engine.SignalAsync(container.Id, signal, cancel).ConfigureAwait(false)) return true;
                break;
            }
            catch (EngineFault error) when (!error.IsSilence)
            {
                await Task.Delay(RetryAfter, cancel).ConfigureAwait(false);
            }
        _ = ends.LookAsync(pod, container); // not awaited: the engine may never respond
        return false;
    }

    async Task<bool> EndsAsync(DockerContainer container, TimeSpan timeout, CancellationToken cancel)
    {
        try
        {
            await Task.WhenAny(container.Ended, watch.Lost).WaitAsync(timeout, cancel).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return false;
        }
        return container.Ended.IsCompleted ? true : throw new EngineFault(null, "the engine is unavailable");
    }
}
