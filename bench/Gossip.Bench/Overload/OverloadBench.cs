using System.CommandLine;

namespace Gossip.Bench.Overload;

/// <summary>How often nodes are overloaded on a trace: placed by measured use, and by requests.</summary>
static class OverloadBench
{
    /// <summary>The first is what <c>gossip init</c> sets. It moves no single replica, so only its days have several.</summary>
    static readonly string[] Settings = ["replicas", "none", "all"];

    static readonly int[] PercentsFull = [65, 80];

    public static Command Create()
    {
        var trace = new Option<FileInfo>("--trace") { Description = "A gzipped CSV; see bench/README.md", Required = true };
        var seeds = Options.Between("--seeds", "Days to draw", 10, 1, 1000);
        var tuning = new Option<bool>("--tuning") { Description = "Use the half of the jobs that is not reported on" };
        var command = new Command("overload", "Overloaded node-minutes on a real trace, beside kube-scheduler's scoring")
        {
            trace.AcceptExistingOnly(), seeds, tuning,
        };
        command.SetAction(parsed =>
        {
            var series = TraceDay.Read(parsed.GetValue(trace)!.FullName, parsed.GetValue(tuning) ? 0 : 1);
            var count = parsed.GetValue(seeds);
            Console.WriteLine($"Overloaded node-minutes of 11,520, and moves: means of {count} days of {TraceDay.PodCount} pods");
            Console.WriteLine("setting   full  gossip  moves  guessed  ratio   exact  ratio   mover  moves  ratio");
            foreach (var setting in Settings)
                foreach (var full in PercentsFull)
                {
                    var seedsOfDays = Enumerable.Range(1, count).Select(seed => (ulong)seed);
                    TraceDay[] days = [.. seedsOfDays.Select(seed => new TraceDay(series, full, seed, setting == "replicas"))];
                    Console.WriteLine($"{setting,-9} {full} % {Compare(days, setting)}");
                }
        });
        return command;
    }

    static string Compare(TraceDay[] days, string setting)
    {
        var ours = Mean(days.AsParallel().Select((day, seed) => new SimulatedDay(day, (ulong)seed).Run(setting)));
        var guessed = Mean(days.Select(day => new BaselineDay(day, workload => workload.Guess).Run()));
        var exact = Mean(days.Select(day => new BaselineDay(day, workload => workload.Mean).Run()));
        var row = FormattableString.Invariant($"{ours.Minutes,7:0.0} {ours.Moves,6:0.0} {guessed.Minutes,8:0.0} {Ratio(guessed)}")
            + FormattableString.Invariant($" {exact.Minutes,7:0.0} {Ratio(exact)}");
        if (setting == "none") return row;

        // The mover may move the same pods as Gossip.
        var minReplicas = setting == "all" ? 1 : 2;
        var mover = Mean(days.Select(day => new BaselineDay(day, workload => workload.Guess) { MovesFromReplicas = minReplicas }.Run()));
        return row + FormattableString.Invariant($" {mover.Minutes,7:0.0} {mover.Moves,6:0.0} {Ratio(mover)}");

        string Ratio(DayResult other) => FormattableString.Invariant($"{ours.Minutes / other.Minutes,6:0.00}");
    }

    static DayResult Mean(IEnumerable<DayResult> days)
    {
        DayResult[] all = [.. days];
        return new DayResult(all.Average(day => day.Minutes), all.Average(day => day.Moves));
    }
}
