using System.ComponentModel;

namespace Gossip.Bench.Peers.Convergence;

/// <summary>Measures one system after the other, so that they never share the processors.</summary>
sealed class ConvergenceRun(int nodes, bool isQuick, string[] rows)
{
    public static readonly string[] Rows = ["write", "start", "idle", "objects", "kill", "stop"];

    readonly Figures figures = new();
    readonly BenchRun run = new(new() { IsQuick = isQuick });

    public required string Executable { get; init; }

    public required string[] Flags { get; init; }

    int Objects => run.Count(2000, 200);

    /// <summary>Prints the table.</summary>
    /// <returns>False if a system could not be measured.</returns>
    public async Task<bool> RunAsync(string[] systems, CancellationToken cancel)
    {
        var isComplete = true;
        foreach (var system in systems.TakeWhile(_ => !cancel.IsCancellationRequested))
            try
            {
                await MeasureAsync(system).WaitAsync(cancel);
            }
            catch (Exception error) when (
                error is IOException or TimeoutException or HttpRequestException or Win32Exception or OperationCanceledException)
            {
                Console.Error.WriteLine($"{system} failed: {error.Message}");
                isComplete = false;
            }
            finally
            {
                run.Dispose();
            }
        foreach (var line in figures.Table(Objects)) Console.WriteLine(line);
        return isComplete;
    }

    async Task MeasureAsync(string system)
    {
        // Sixteen Akka hosts take long to start, and Akka is the peer for writes only.
        var isAkka = system == Figures.Akka;
        if (isAkka && !rows.Contains("write")) return;

        if (!isAkka) Measurements.Uncache(system == Figures.Gossip ? Executable : SerfCluster.Executable);
        // This start is not counted: it warms the page cache and this program's client.
        var cluster = Create(system);
        await Measurements.StartAsync(cluster);
        if (!isAkka && (rows.Contains("idle") || rows.Contains("objects")))
        {
            Record(system, Figure.StartMemory, Measurements.ResidentMegabytes(cluster));
            // By then a Gossip node has returned the memory of its start, and has announced its first measured load.
            var idle = await IdleAsync(cluster, settle: 90);
            Record(system, Figure.Cpu, idle.CpuPercent);
            Record(system, Figure.Traffic, idle.KilobytesPerSecond);
            Record(system, Figure.Memory, idle.ResidentMegabytes);
            Record(system, Figure.PrivateMemory, idle.PrivateMegabytes);
        }
        else if (rows.Contains("write")) await Task.Delay(TimeSpan.FromSeconds(run.Count(5, 2)));
        if (rows.Contains("write"))
        {
            var writes = await Measurements.WriteAsync(cluster, run.Count(20, 4));
            Record(system, Figure.WriteMedian, writes);
            figures.Add(system, Figure.WriteWorst, writes.Max());
        }
        if (rows.Contains("objects") && cluster is GossipCluster store)
        {
            await store.StoreAsync(Objects);
            Record(system, Figure.TrafficWithObjects, (await IdleAsync(cluster, settle: 10)).KilobytesPerSecond);
        }
        run.Dispose();
        if (!isAkka) await StartAndFailAsync(system);
    }

    /// <summary>Each failure needs a new cluster, whose start is a sample too.</summary>
    async Task StartAndFailAsync(string system)
    {
        var starts = new List<double>();
        async Task<PeerCluster> StartAsync()
        {
            run.Dispose();
            var cluster = Create(system);
            starts.Add(await Measurements.StartAsync(cluster));
            return cluster;
        }
        (string, Figure, int)[] failures = [("kill", Figure.Kill, Measurements.Sigkill), ("stop", Figure.Stop, Measurements.Sigstop)];
        foreach (var (_, figure, signal) in failures.Where(failure => rows.Contains(failure.Item1)))
        {
            var samples = new double[run.Count(3, 1)];
            for (var i = 0; i < samples.Length; i++)
            {
                var cluster = await StartAsync();
                await Task.Delay(Random.Shared.Next(2000, 3000)); // the gossip about the joins dies down
                samples[i] = await Measurements.FailAsync(cluster, signal);
            }
            Record(system, figure, samples);
        }
        if (!rows.Contains("start")) return;
        while (starts.Count < run.Count(6, 2)) await StartAsync();
        Record(system, Figure.Start, [.. starts]);
    }

    /// <summary>Over 30 s, which is one period of serf's state exchange.</summary>
    Task<IdleCost> IdleAsync(PeerCluster cluster, int settle) =>
        Measurements.IdleAsync(cluster, TimeSpan.FromSeconds(run.Count(settle, 4)), TimeSpan.FromSeconds(run.Count(30, 5)));

    PeerCluster Create(string system) => system switch
    {
        Figures.Gossip => new GossipCluster(run, nodes, Executable, Flags),
        Figures.Serf => new SerfCluster(run, nodes),
        _ => new AkkaCluster(run, nodes),
    };

    /// <summary>Keeps the median, and shows all samples as progress.</summary>
    void Record(string system, Figure figure, params double[] samples)
    {
        figures.Add(system, figure, Row.Percentile(samples, 50));
        Console.Error.WriteLine($"{system} {figure}: {string.Join(' ', samples.Select(Row.Number))}");
    }
}
