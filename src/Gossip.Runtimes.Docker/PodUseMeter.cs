using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Pods;

namespace Gossip.Runtimes.Docker;

/// <summary>What pods use of the disk and of processes.</summary>
/// <remarks>What the engine keeps of a container's output is not counted: it has a bound of its own.</remarks>
sealed class PodUseMeter(
    EngineDisks disks, Engine engine, ContainerLabels labels, ConcurrentDictionary<PodRun, DockerPod> pods, PodAccess access)
{
    /// <inheritdoc cref="IPodRuntime.MeasureAsync"/>
    public async Task<RuntimeUse?> MeasureAsync(bool countsProcesses, CancellationToken cancel)
    {
        var room = disks.MeasureAll();
        var ofPods = disks.MeasurePods();
        var areLayersLow = disks.AreLayersLow;
        if (ofPods.IsLow && ofPods.Path != room.Path) room = room with { Path = $"{room.Path} and {ofPods.Path}" };
        var hasLimits = pods.Values.Any(pod => pod.Launch.Template.Containers.Any(container => container.Limits.Disk.Value > 0));
        var sizes = areLayersLow || hasLimits ? await LayersAsync(cancel).ConfigureAwait(false) : [];
        var used = ImmutableArray.CreateBuilder<PodUse>();
        foreach (var (run, pod) in pods)
        {
            var processes = countsProcesses ? await ProcessesAsync(run, cancel).ConfigureAwait(false) : 0;
            var inLayers = sizes.GetValueOrDefault(pod.Run);
            var use = DiskMeter.Measure(run, pod.Folder, pod.Launch.Template, new Bytes(inLayers), processes);
            used.Add(WithElsewhere(use, inLayers, areLayersLow, ofPods.IsLow));
        }
        return new RuntimeUse(room, used.DrainToImmutable());
    }

    /// <summary>A pod's use is in its writable layers and in its directory, which may be on different disks.</summary>
    internal static PodUse WithElsewhere(PodUse use, long inLayers, bool areLayersLow, bool isDirectoryLow)
    {
        var inDirectory = use.Disk.Value - inLayers;
        return use with { Elsewhere = new Bytes((areLayersLow ? 0 : inLayers) + (isDirectoryLow ? 0 : inDirectory)) };
    }

    /// <summary>What the containers of each pod wrote beside their images; empty while the engine is away.</summary>
    async Task<Dictionary<string, long>> LayersAsync(CancellationToken cancel)
    {
        Dictionary<string, long> sizes = new(StringComparer.Ordinal);
        try
        {
            foreach (var container in await engine.ListAsync(labels.Filter(), cancel, sizes: true).ConfigureAwait(false))
            {
                if (!labels.IsOurs(container)) continue;
                var pod = ContainerLabels.Label(container, ContainerLabels.PodLabel);
                sizes[pod] = sizes.GetValueOrDefault(pod) + (container.SizeRw ?? 0);
            }
        }
        catch (EngineFault)
        {
            // Its loss is told elsewhere.
        }
        return sizes;
    }

    async Task<int> ProcessesAsync(PodRun pod, CancellationToken cancel)
    {
        try
        {
            return (await access.UsageAsync(pod, cancel).ConfigureAwait(false)).Sum(container => container.Processes);
        }
        catch (PodAccessException)
        {
            return 0; // it went meanwhile
        }
    }
}
