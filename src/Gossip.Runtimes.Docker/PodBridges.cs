using System.Collections.Concurrent;
using Docker.DotNet.Models;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Pods;

namespace Gossip.Runtimes.Docker;

/// <summary>
/// Keeps the bridge of a pod range for as long as pods have that range, and no longer. The node may have lost the range to another one,
/// and then the bridge's route would hide that node's pods.
/// </summary>
sealed class PodBridges(string engineName, Engine engine, ConcurrentDictionary<PodRun, DockerPod> pods, RuntimeNews reports)
{
    readonly SemaphoreSlim changing = new(1);

    /// <returns>The engine's network for the pod.</returns>
    public async Task<string> EnsureAsync(PodLaunch launch, CancellationToken cancel)
    {
        if (BridgeOf(launch) is not { } bridge) return "bridge";
        await changing.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            await ReconcileAsync(bridge, cancel).ConfigureAwait(false);
            return bridge.Name;
        }
        finally
        {
            changing.Release();
        }
    }

    public async Task ReleaseAsync(PodLaunch launch, CancellationToken cancel)
    {
        if (BridgeOf(launch) is not { } bridge) return;
        await changing.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            if (!PodsOn(bridge).Any()) await bridge.RemoveAsync(engine).ConfigureAwait(false);
        }
        finally
        {
            changing.Release();
        }
    }

    /// <summary>For each new connection to the engine: it or the node may have been upgraded while pods kept running.</summary>
    public async Task RepairAsync(CancellationToken cancel)
    {
        if (!(await engine.VersionAsync(cancel).ConfigureAwait(false)).FiltersRoutedPackets) return;
        await changing.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            foreach (var bridge in pods.Values.Select(pod => BridgeOf(pod.Launch)).OfType<PodBridge>().DistinctBy(bridge => bridge.Name))
                if (PodsOn(bridge).Any()) await ReconcileAsync(bridge, cancel).ConfigureAwait(false);
        }
        catch (EngineFault error) when (!error.IsSilence)
        {
            reports.Note(NoteLevel.Warning, "BridgeNotRepaired", engineName, error.Message);
        }
        finally
        {
            changing.Release();
        }
    }

    /// <summary>Starts from whatever the engine has, so it also completes a replacement that a crash interrupted.</summary>
    async Task ReconcileAsync(PodBridge bridge, CancellationToken cancel)
    {
        var version = await engine.VersionAsync(cancel).ConfigureAwait(false);
        // Listed before the network is read, so that a pod which starts in between does not look detached.
        var running = PodsOn(bridge).Where(pod => pod.Ip.Length > 0 && pod.Pause.Length > 0).ToList();
        var network = await bridge.FindAsync(engine, cancel).ConfigureAwait(false);
        if (network is not null && version.FiltersRoutedPackets && !PodBridge.AcceptsRoutedPackets(network))
            network = await RemoveOutdatedAsync(bridge, network, running, cancel).ConfigureAwait(false);
        if (network is null && await bridge.CreateAsync(engine, version, cancel).ConfigureAwait(false) is { Length: > 0 } warning)
            reports.Note(NoteLevel.Warning, "EngineWarning", bridge.Name, warning);
        if (!version.FiltersRoutedPackets) return;
        var attached = network?["Containers"].Keys ?? [];
        foreach (var pod in running.Where(pod => !attached.Contains(pod.Pause)))
            await AttachAsync(bridge, pod, version, cancel).ConfigureAwait(false);
    }

    /// <summary>A network's gateway mode cannot be changed, but its containers can be detached while it is created again.</summary>
    /// <returns>The network as it is now: null if it was removed.</returns>
    async Task<EngineJson?> RemoveOutdatedAsync(
        PodBridge bridge, EngineJson network, List<DockerPod> running, CancellationToken cancel)
    {
        var attached = network["Containers"].Keys;
        var others = attached.Except(running.Select(pod => pod.Pause), StringComparer.Ordinal).ToList();
        if (others.Count > 0)
        {
            reports.Note(NoteLevel.Warning, "BridgeOutdated", bridge.Name,
                "other machines cannot reach its pods, and it cannot be replaced while other containers use it. "
                + $"Run `docker network disconnect {bridge.Name} {others[0]}`, then restart the node");
            return network;
        }
        foreach (var pause in attached) await bridge.DetachAsync(engine, pause, cancel).ConfigureAwait(false);
        await bridge.RemoveAsync(engine).ConfigureAwait(false);
        if (await bridge.FindAsync(engine, cancel).ConfigureAwait(false) is { } remaining) return remaining;
        reports.Note(NoteLevel.Information, "BridgeReplaced", bridge.Name, "it dropped packets from other machines");
        return null;
    }

    async Task AttachAsync(PodBridge bridge, DockerPod pod, EngineVersion version, CancellationToken cancel)
    {
        var endpoint = Recipe.Endpoint(pod.Launch.Template, version) ?? new EndpointSettings();
        endpoint.IPAMConfig = new EndpointIPAMConfig { IPv4Address = pod.Ip };
        try
        {
            await bridge.AttachAsync(engine, pod.Pause, endpoint, cancel).ConfigureAwait(false);
        }
        catch (EngineFault error) when (!error.IsSilence)
        {
            if (pod.IsEnding) return;
            // Without its pause container the pod fails and is scheduled again, instead of running without a network.
            reports.Note(NoteLevel.Warning, "PodNetworkLost", pod.Launch.Name, error.Message);
            await engine.SignalAsync(pod.Pause, "SIGKILL", cancel).ConfigureAwait(false);
        }
    }

    IEnumerable<DockerPod> PodsOn(PodBridge bridge) =>
        pods.Values.Where(pod => BridgeOf(pod.Launch)?.Name == bridge.Name && !pod.Folder.Rests);

    /// <returns>Null for a pod on the engine's default bridge or the host's network.</returns>
    PodBridge? BridgeOf(PodLaunch launch) =>
        Ipv4Range.TryParse(launch.Range) is { } range && !launch.Template.HostNetwork ? PodBridge.Of(range, engineName) : null;
}
