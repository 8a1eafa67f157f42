using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip.Core.Pods.Access;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Node.Runtimes;

namespace Gossip.Node.Metrics;

/// <summary>Samples the CPU and memory of this machine and its pods, for the node's bids and the dashboard's charts. Thread-safe.</summary>
sealed class UsageHistory(IReadOnlyList<IPodRuntime> runtimes, Func<PodPlace[]> listPods)
{
    /// <summary>One pass over all pods.</summary>
    /// <param name="Used">By the machine at that time.</param>
    sealed record Round(TimeSpan At, TimeSpan Pause, Load Used);

    /// <summary>An engine takes milliseconds for each container. Pausing 500 times as long as a round took keeps that to 0.2 %.</summary>
    const int PauseFactor = 500;

    static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(5), RuntimeTimeout = TimeSpan.FromSeconds(2);

    /// <summary>In thousandths. Rounds then wait for the CPU, which lengthens the pause just when moves need figures.</summary>
    const int BusyShare = 800;

    static readonly TimeSpan MaxBusyPause = TimeSpan.FromSeconds(30);

    /// <summary>Before each of the first two samples. The first one waits too, to leave out the CPU of the node's own start.</summary>
    static readonly TimeSpan StartDelay = TimeSpan.FromSeconds(2);

    readonly UsageSeries machine = new();
    readonly ConcurrentDictionary<PodRun, UsageSeries> pods = new();
    Task sampling = Task.CompletedTask;
    Round? lastRound;

    public Func<TimeSpan> Clock { private get; init; } = () => Stopwatch.GetElapsedTime(0);

    /// <summary>A limit on the node's own cgroup says nothing about pods that run outside of it.</summary>
    public Func<MachineSample?> ReadMachine { private get; init; } = () => MachineMeter.Read(runtimes.All(SharesNodeCgroup));

    TimeSpan Now => Clock();

    public async Task RunAsync(IPodReports reports, Action<NodeCondition> setCondition, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(StartDelay);
        for (var tick = 1; await timer.WaitForNextTickAsync(stop).ConfigureAwait(false); tick++)
        {
            if (tick == 2) timer.Period = UsageSeries.Interval;
            if (await MeasureAsync(stop).ConfigureAwait(false) is not { } load) continue;
            reports.Report(load);
            setCondition(MachineReport.MemoryCondition(load.IsMemoryLow));
        }
    }

    /// <summary>Takes the samples that are due. One call at a time.</summary>
    /// <returns>Null until the machine has been sampled twice.</returns>
    public async Task<LoadMeasured?> MeasureAsync(CancellationToken stop)
    {
        var sample = SampleMachine();
        var used = machine.Current ?? default;
        var places = listPods();
        foreach (var gone in pods.Keys.Except(places.Select(place => place.Pod))) pods.TryRemove(gone, out _);
        if (sampling.IsCompleted)
            sampling = IsRoundDue(sample, used)
                ? SampleAllAsync(places, used, stop)
                : SampleEachAsync(places.Where(place => pods.GetValueOrDefault(place.Pod) is not { IsMeasured: true }), stop);
        // An engine that hangs must not hold up the machine's figures.
        await sampling.WaitAsync(RuntimeTimeout, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (sample is null || !machine.IsMeasured) return null;

        // A pod that is too new for a CPU figure may be the one that took the memory.
        List<PodSample> figures = [];
        foreach (var (pod, series) in pods)
            if ((series.IsMeasured || sample.IsMemoryLow) && series.Current is { } load) figures.Add(new PodSample(pod, load));
        return new LoadMeasured(sample.Size, used, [.. figures]) { IsMemoryLow = sample.IsMemoryLow };
    }

    /// <summary>The machine at this moment, as the node's bids see it. Null if the system does not tell.</summary>
    public MachineUsage? ReadUsage() => ReadMachine() is { } sample
        ? sample.Usage with { OfPods = pods.Values.Aggregate(default(Load), (sum, series) => sum + (series.Current ?? default)) }
        : null;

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

    static bool SharesNodeCgroup(IPodRuntime runtime) =>
        runtime.Classes.Contains(RuntimeNames.InProcess) || runtime.NodeLabels["gossip.dev/process-isolation"] == "none";

    MachineSample? SampleMachine()
    {
        var sample = ReadMachine();
        if (sample is not null) machine.Add(sample.Usage with { At = Now });
        return sample;
    }

    bool IsRoundDue(MachineSample? sample, Load used)
    {
        if (lastRound is not { } last || sample is { IsMemoryLow: true }) return true;
        // With old figures, a change in the pods' use would be put down to other programs. That is worth 1 % instead of 0.2 %.
        var change = Load.Max(used - last.Used, last.Used - used);
        var hasChanged = sample is not null && change.SharesOf(sample.Size).Max >= Shares.Full / 10;
        var isBusy = sample is not null && used.SharesOf(sample.Size).Max >= BusyShare;
        if (isBusy && Now - last.At >= MaxBusyPause) return true;
        return Now - last.At >= (hasChanged ? last.Pause / 5 : last.Pause);
    }

    async Task SampleAllAsync(PodPlace[] places, Load used, CancellationToken stop)
    {
        var start = Now;
        await SampleEachAsync(places, stop).ConfigureAwait(false);
        var pause = (Now - start) * PauseFactor;
        lastRound = new Round(start, pause < MaxPause ? pause : MaxPause, used);
    }

    async Task SampleEachAsync(IEnumerable<PodPlace> places, CancellationToken stop)
    {
        foreach (var place in places) await SampleAsync(place, stop).ConfigureAwait(false);
    }

    async Task SampleAsync(PodPlace place, CancellationToken cancel)
    {
        if (runtimes.FirstOrDefault(one => one.Classes.Contains(place.Runtime)) is not { } runtime) return;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(RuntimeTimeout);
        try
        {
            var containers = await runtime.UsageAsync(place.Pod, timeout.Token).ConfigureAwait(false);
            if (containers.IsEmpty)
            {
                pods.GetValueOrDefault(place.Pod)?.MarkStopped();
                return;
            }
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
