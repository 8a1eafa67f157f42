using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Core.Pods.Access;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;

namespace Gossip.Node.Metrics;

/// <summary>Records the CPU and memory of this machine and its pods, in memory, for the dashboard's charts. Thread-safe.</summary>
sealed class UsageHistory(IReadOnlyList<IPodRuntime> runtimes, Func<CancellationToken, Task<ClusterView>> look)
{
    /// <summary>An engine takes milliseconds for each container. Pausing 500 times as long as a round took keeps that to 0.2 %.</summary>
    const int PauseFactor = 500;

    static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(5), RuntimeTimeout = TimeSpan.FromSeconds(2);

    readonly UsageSeries machine = new();
    readonly ConcurrentDictionary<PodRun, UsageSeries> pods = new();

    static TimeSpan Now => Stopwatch.GetElapsedTime(0);

    public async Task RunAsync(CancellationToken stop)
    {
        var hasProcesses = runtimes.Any(runtime => !runtime.Classes.Contains(RuntimeNames.InProcess));
        var round = Task.FromResult(TimeSpan.Zero);
        using var timer = new PeriodicTimer(UsageSeries.Interval);
        while (await timer.WaitForNextTickAsync(stop).ConfigureAwait(false))
        {
            SampleMachine();
            // Not awaited, so an engine that hangs leaves no gap in the machine's history.
            if (hasProcesses && round.IsCompleted && Now >= await round.ConfigureAwait(false)) round = SamplePodsAsync(stop);
        }
    }

    /// <summary>The history up to this moment.</summary>
    /// <param name="pod">Null for the machine.</param>
    public async Task<List<UsagePoint>> ReadAsync(PodPlace? pod, CancellationToken cancel)
    {
        if (pod is not { } place)
        {
            SampleMachine();
            return machine.PointsAt(Now);
        }
        await SampleAsync(place, cancel).ConfigureAwait(false);
        return pods.GetValueOrDefault(place.Pod)?.PointsAt(Now) ?? [];
    }

    void SampleMachine()
    {
        if (MachineMeter.Read() is { } sample) machine.Add(sample.Usage);
    }

    /// <returns>When the next round is due.</returns>
    async Task<TimeSpan> SamplePodsAsync(CancellationToken stop)
    {
        var view = await look(stop).ConfigureAwait(false);
        var own = view.PodIndex.Placed
            .Where(pod => pod.Standing?.Node == view.Self && !pod.HasEnded && pod.Template.RuntimeClass != RuntimeNames.InProcess)
            .Select(pod => new PodPlace(pod.Standing!.Run, pod.Template.RuntimeClass)).ToList();
        foreach (var gone in pods.Keys.Except(own.Select(place => place.Pod))) pods.TryRemove(gone, out _);
        var start = Now;
        foreach (var place in own) await SampleAsync(place, stop).ConfigureAwait(false);
        var pause = (Now - start) * PauseFactor;
        return start + (pause < MaxPause ? pause : MaxPause);
    }

    async Task SampleAsync(PodPlace place, CancellationToken cancel)
    {
        if (runtimes.FirstOrDefault(one => one.Classes.Contains(place.Runtime)) is not { } runtime) return;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(RuntimeTimeout);
        try
        {
            var containers = await runtime.UsageAsync(place.Pod, timeout.Token).ConfigureAwait(false);
            if (containers.IsEmpty) return;
            var cpu = new TimeSpan(containers.Sum(container => container.Cpu.Ticks));
            var memory = new Bytes(containers.Sum(container => container.Memory.Value));
            pods.GetOrAdd(place.Pod, _ => new UsageSeries()).Add(new MachineUsage(cpu, memory, Now));
        }
        catch (Exception) when (!cancel.IsCancellationRequested)
        {
            // The pod has just ended, or its runtime is failing, which is reported elsewhere. The chart lacks a point.
        }
    }
}
