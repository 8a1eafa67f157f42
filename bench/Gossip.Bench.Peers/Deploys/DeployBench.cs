using System.Diagnostics;
using Gossip.Matrix;

namespace Gossip.Bench.Peers.Deploys;

/// <summary>The matrix of work and routine events with real processes, and the time that a handover takes.</summary>
static class DeployBench
{
    /// <summary>Of the rows other than the sleepers. They count towards the same limit.</summary>
    const int OtherInstances = 12;
    const string Backup = "Backup";

    /// <summary>The others need a network between the hosts.</summary>
    static readonly RoutineEvent[] Events =
        [.. Enum.GetValues<RoutineEvent>().Except([RoutineEvent.OneCanOnlySend, RoutineEvent.OneCanOnlyReceive])];

    static readonly string[] Columns =
        [.. from disks in (string[])["disks", "no-disks"] from name in Events select $"{name}:{disks}", Backup];

    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <summary>Three new hosts start, and the three old ones get SIGTERM together.</summary>
    public static async Task<Row[]> HandoverAsync(BenchRun run)
    {
        var keys = run.Options.Sleepers;
        var sizes = new MatrixSizes(keys, Jobs: 0, Shards: 0, ShardBytes: 0, SingletonBytes: keys * MatrixRows.SleeperBytes, Interval: 5);
        var singleton = await ReplaceAllAsync(run, sizes, "singleton");
        var sleepers = await ReplaceAllAsync(run, sizes, "sleepers");
        const string Peer = "The same bytes in one singleton";
        return
        [
            new($"Handover of {keys:N0} sleeping keys: until the old hosts exit", "s", sleepers.Exit, new Result(Peer, singleton.Exit)),
            new("And then until all hosts are healthy", "s", sleepers.Repair),
        ];
    }

    /// <summary>A cluster goes through one column after another until it fails, because filling it takes long.</summary>
    public static async Task<Row[]> MatrixAsync(BenchRun run)
    {
        if (run.Options.Columns.Except(Columns).FirstOrDefault() is { } unknown)
            throw new IOException($"there is no column {unknown}. Choose from {string.Join(", ", Columns)}");
        var sizes = LimitsOf(run);
        var rows = RowsOf(sizes);
        List<Row> results = [];
        List<string> failed = [];
        (ProcessHosts Hosts, MatrixRun Matrix)? cluster = null;
        foreach (var name in run.Options.Columns is [] ? [.. Columns] : run.Options.Columns)
            await RunCellAsync(name, name.EndsWith(":disks", StringComparison.Ordinal), matrix =>
                name == Backup ? matrix.BackUpAsync() : matrix.RunAsync(Enum.Parse<RoutineEvent>(name.Split(':')[0])));
        return failed.Count == 0 ? [.. results] : throw new IOException(string.Join("; ", failed));

        async Task RunCellAsync(string name, bool haveDisks, Func<MatrixRun, Task> step)
        {
            try
            {
                if (cluster?.Hosts.HaveDisks != haveDisks)
                {
                    run.Dispose();
                    cluster = Create(run, sizes, rows, haveDisks);
                    await TimeAsync("filled", cluster.Value.Matrix.FillAsync);
                }
                results.Add(new($"{name}: passed after", "s", await TimeAsync(name, () => step(cluster.Value.Matrix))));
                Console.Error.WriteLine($"{DateTime.Now:HH:mm:ss} at its end, {cluster.Value.Hosts.TakeWaits()}");
            }
            catch (Exception error) when (error is IOException or TimeoutException)
            {
                Console.Error.WriteLine($"{name} failed: {error.Message}");
                failed.Add(name);
                cluster = null;
            }
        }
    }

    /// <summary>At the limits, three new hosts become ready. The old ones get SIGTERM together, and SIGKILL after Docker's 10 s.</summary>
    public static async Task<Row[]> DockerStopAsync(BenchRun run)
    {
        var sizes = LimitsOf(run);
        var (hosts, matrix) = Create(run, sizes, RowsOf(sizes));
        hosts.Grace = TimeSpan.FromSeconds(10);
        await TimeAsync("filled", matrix.FillAsync);
        var join = await TimeAsync("three more hosts are ready", () => matrix.AddAsync(3));
        await matrix.StopAsync(0, 1, 2);
        var repair = await TimeAsync("healthy", matrix.UntilHealthyAsync);
        await TimeAsync("nothing is lost", matrix.VerifyAsync);
        return [new("Until three new hosts are ready", "s", join), new("From the kill until all hosts are healthy", "s", repair)];
    }

    static MatrixSizes LimitsOf(BenchRun run) => new(
        run.Options.Sleepers - OtherInstances, Jobs: run.Count(100_000, 1_000), run.Options.Shards, ShardBytes: run.Count(50_000, 100),
        SingletonBytes: run.Count(33_500_000, 1_000_000), Interval: run.Count(30, 2));

    /// <summary>The backup is a column, so that it runs only once.</summary>
    static MatrixRow[] RowsOf(MatrixSizes sizes) => [.. MatrixRows.Of(sizes).Where(row => row.Name != "backup"), .. StallProbes.Rows];

    static async Task<(double Exit, double Repair)> ReplaceAllAsync(BenchRun run, MatrixSizes sizes, string row)
    {
        var (_, matrix) = Create(run, sizes, Array.FindAll(MatrixRows.Of(sizes), one => one.Name == row));
        await TimeAsync($"{row}: filled", matrix.FillAsync);
        await TimeAsync("three more hosts are ready", () => matrix.AddAsync(3));
        var exit = await TimeAsync("the old ones have exited", () => matrix.StopAsync(0, 1, 2));
        var repair = await TimeAsync("healthy", matrix.UntilHealthyAsync);
        await TimeAsync("verified", matrix.VerifyAsync);
        run.Dispose();
        return (exit, repair);
    }

    static (ProcessHosts, MatrixRun) Create(BenchRun run, MatrixSizes sizes, MatrixRow[] rows, bool haveDisks = false)
    {
        var ledger = new MatrixLedger();
        var hosts = new ProcessHosts(run, sizes, [.. rows.Select(row => row.Name)], ledger) { HaveDisks = haveDisks };
        return (hosts, new MatrixRun(hosts, rows, ledger, sizes.Period, Timeout));
    }

    static async Task<double> TimeAsync(string what, Func<Task> step)
    {
        var clock = Stopwatch.StartNew();
        await step();
        Console.Error.WriteLine($"{DateTime.Now:HH:mm:ss} {what}: {clock.Elapsed.TotalSeconds:F1} s");
        return clock.Elapsed.TotalSeconds;
    }
}
