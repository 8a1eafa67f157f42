using Gossip.Bench.Peers.Kubernetes.Operations;
using Gossip.Bench.Peers.Kubernetes.Placement;

namespace Gossip.Bench.Peers.Kubernetes;

/// <summary>Measures each row on the systems in turn, and prints the medians.</summary>
sealed class Comparison(Dictionary<string, RunSettings> systems, int runs)
{
    public const string Ours = "Gossip", Plain = "placement", Scale = "scale";

    const string Spread = "spread", AntiAffinity = "anti-affinity", Mixed = "mixed", Latency = "latency";
    const string Pods = "pods", OneReplica = "failover-1", TwoReplicas = "failover-2", Drain = "drain";
    const string Wake = "wake", Awake = "awake", Asleep = "asleep";
    public const string Routes = "routes";
    const string Empty = "empty";
    public const string Deletion = "deletion", Memory = "memory", Operations = "operations";

    public static readonly string[] Rows =
    [
        Plain, Spread, AntiAffinity, Mixed, Latency, Scale, Deletion, Memory, Operations, Pods, OneReplica, TwoReplicas, Drain, Wake, Awake,
        Asleep, Routes, Empty,
    ];

    readonly List<(string What, string Unit, string System, double Value)> samples = [];

    public bool HasFailed { get; private set; }

    public async Task MeasureAsync(string row, int[] sizes, int pods)
    {
        if (row is Pods or OneReplica or TwoReplicas or Drain) await MeasureMachinesAsync(row);
        else if (row is Wake or Awake or Asleep) await MeasureSleepAsync(row);
        else if (row is Routes or Empty) await MeasureApiAsync(row);
        else if (row is Deletion or Memory or Operations) foreach (var nodes in sizes) await MeasureCostAsync(row, nodes, pods);
        else if (row == Scale) foreach (var nodes in sizes) await MeasureScaleAsync(nodes, pods);
        else foreach (var nodes in sizes) await MeasurePlacementAsync(WorkloadOf(row, nodes, pods));
    }

    public void Print()
    {
        Console.WriteLine(Row.Header);
        foreach (var group in samples.GroupBy(sample => (sample.What, sample.Unit)))
        {
            var medians = group.GroupBy(sample => sample.System, sample => sample.Value)
                .ToDictionary(its => its.Key, its => Row.Percentile(its, 50));
            if (!medians.Remove(Ours, out var ours)) continue;
            Result[] peers = [.. medians.Select(peer => new Result(peer.Key, peer.Value))];
            foreach (var line in new Row(group.Key.What, group.Key.Unit, ours, peers).Markdown()) Console.WriteLine(line);
        }
    }

    static Workload WorkloadOf(string row, int nodes, int pods) => row switch
    {
        Spread => Workload.Spread(nodes, pods),
        AntiAffinity => Workload.AntiAffinity(nodes, pods),
        Mixed => Workload.Mixed(nodes, pods),
        Latency => Workload.WithProbes(nodes, pods),
        _ => Workload.Plain(nodes, pods),
    };

    async Task MeasureMachinesAsync(string row)
    {
        for (var run = 0; run < runs; run++)
            foreach (var (system, settings) in systems)
                await TryAsync(row, system, prefix: "", record =>
                {
                    var measurements = new Measurements(settings.System, settings.Programs, settings.IsQuick, record);
                    return row switch
                    {
                        Pods => measurements.PodsAsync(),
                        Drain => measurements.DrainAsync(),
                        _ => measurements.FailoverAsync(row == OneReplica ? 1 : 2),
                    };
                });
    }

    async Task MeasureSleepAsync(string row)
    {
        for (var run = 0; run < runs; run++)
            foreach (var (system, settings) in systems.Where(one => one.Key == Ours || row == Wake && !one.Value.IsGossip))
                await TryAsync(row, system, prefix: "", record =>
                {
                    var measurements = new SleepMeasurements(settings, record, peer => RecorderOf(peer, prefix: ""));
                    return row == Wake ? measurements.WakeAsync() : row == Awake ? measurements.AwakeAsync() : measurements.AsleepAsync();
                });
    }

    async Task MeasureApiAsync(string row)
    {
        for (var run = 0; run < runs; run++)
            foreach (var (system, settings) in systems)
                await TryAsync(row, system, prefix: "", record =>
                    row == Routes ? ApiMeasurements.RoutesAsync(settings, record) : ApiMeasurements.EmptyAsync(settings, record));
    }

    async Task MeasureCostAsync(string row, int nodes, int pods)
    {
        for (var run = 0; run < runs; run++)
            foreach (var (system, settings) in systems.Where(one => one.Value.IsGossip))
                await TryAsync(row, system, prefix: "", record => row switch
                {
                    Deletion => PodCostMeasurements.DeletionAsync(settings, nodes, pods, record),
                    Memory => PodCostMeasurements.MemoryAsync(settings, Math.Max(2, nodes), 10 * pods, record),
                    _ => OperationsRun.MeasureAsync(settings, nodes, pods / 100, hasLibrary: system == Ours, record),
                });
    }

    async Task MeasurePlacementAsync(Workload workload)
    {
        for (var run = 0; run < runs; run++)
            foreach (var (system, settings) in systems) await PlaceAsync(workload.Title, system, settings, workload);
    }

    /// <summary>Ten times the pods. The peer is Gossip itself, with the usual number.</summary>
    async Task MeasureScaleAsync(int nodes, int pods)
    {
        if (!systems.TryGetValue(Ours, out var settings)) return;
        var large = Workload.Plain(nodes, 10 * pods);
        for (var run = 0; run < runs; run++)
        {
            await PlaceAsync(large.Title, $"{pods:N0} replicas", settings, Workload.Plain(nodes, pods));
            await PlaceAsync(large.Title, Ours, settings, large);
        }
    }

    Task PlaceAsync(string title, string system, RunSettings settings, Workload workload) =>
        TryAsync(title, system, prefix: $"{title}: ", record => PlacementRun.MeasureAsync(settings, workload, record));

    Recorder RecorderOf(string system, string prefix) => (what, unit, value) =>
    {
        samples.Add((prefix + what, unit, system, value));
        Console.Error.WriteLine($"{what}\t{system}\t{value:0.###} {unit}");
    };

    /// <summary>The samples of a run that fails are shown, but stay out of the medians. The other runs go on.</summary>
    async Task TryAsync(string title, string system, string prefix, Func<Recorder, Task> measure)
    {
        Console.Error.WriteLine($"running {title} on {system}");
        var before = samples.Count;
        try
        {
            await measure(RecorderOf(system, prefix));
        }
        catch (Exception error) when (error is IOException or TimeoutException or HttpRequestException or OperationCanceledException)
        {
            Console.Error.WriteLine($"{title} failed on {system}: {error.Message}");
            samples.RemoveRange(before, samples.Count - before);
            HasFailed = true;
        }
    }
}
