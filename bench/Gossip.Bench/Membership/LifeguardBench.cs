using System.CommandLine;
using Gossip.Bench.Baseline;

namespace Gossip.Bench.Membership;

/// <summary>False deaths and detection times of Gossip, plain SWIM and memberlist, under the faults of two papers. Virtual time.</summary>
static class LifeguardBench
{
    const int Members = 128;

    static readonly TimeSpan Total = TimeSpan.FromSeconds(120);

    /// <summary>Lifeguard's paper ran both baselines with a suspicion multiplier of 5.</summary>
    static readonly (string Name, BaselineOptions? Baseline)[] Systems =
    [
        ("plain SWIM", BaselineOptions.PlainSwim with { SuspicionMult = 5 }),
        ("memberlist", BaselineOptions.Memberlist with { SuspicionMult = 5 }),
        ("Gossip", null),
    ];

    /// <summary>Faulty members, and the milliseconds of each anomaly and of the interval between two.</summary>
    static readonly (int Faulty, int Duration, int Interval)[] Grid =
    [
        .. from faulty in (int[])[1, 4, 8, 12, 16, 20, 24, 28, 32]
           from duration in (int[])[128, 512, 2048, 8192, 16384, 32768]
           from interval in (int[])[1, 4, 16, 64, 256, 1024, 4096, 16384]
           select (faulty, duration, interval),
    ];

    public static Command Create()
    {
        var every = Options.Between("--every", "Run every nth cell of the grid; 1 runs all", 13, 1, Grid.Length);
        var nodes = Options.Between("--nodes", "Cluster size for rapid", 1000, 100, 5000);
        var seed = new Option<ulong>("--seed") { Description = "Seed of the simulation", DefaultValueFactory = _ => 1 };
        var only = new Option<string?>("--only") { Description = "Run one part" }
            .AcceptOnlyFromAmong("blocked", "detection", "rapid");
        var command = new Command("lifeguard", "False deaths and detection times, against plain SWIM and memberlist")
        {
            every, nodes, seed, only,
        };
        command.SetAction(parsed =>
        {
            bool Runs(string part) => (parsed.GetValue(only) ?? part) == part;
            if (Runs("blocked")) Intervals(parsed.GetValue(every), parsed.GetValue(seed));
            if (Runs("detection")) Detection(parsed.GetValue(seed));
            if (Runs("rapid")) Rapid(parsed.GetValue(nodes), parsed.GetValue(seed));
        });
        return command;
    }

    static void Intervals(int every, ulong seed)
    {
        var cells = Grid.Where((_, index) => index % every == 0).ToArray();
        Console.WriteLine($"\nBlocked: {Members} members, {cells.Length} of the grid's {Grid.Length} cells, {Total.TotalSeconds} s each");
        Compare(baseline => cells.Select((cell, index) =>
        {
            if (!Console.IsErrorRedirected) Console.Error.Write($"cell {index + 1} of {cells.Length}   \r");
            return new Anomalies(baseline, Members, cell.Faulty, Anomaly.Blocked, seed * 1000 + (ulong)index)
                .Repeat(TimeSpan.FromMilliseconds(cell.Duration), TimeSpan.FromMilliseconds(cell.Interval), Total);
        }).Aggregate((sum, one) => sum + one));
    }

    static void Rapid(int nodes, ulong seed)
    {
        foreach (var kind in (Anomaly[])[Anomaly.Deaf, Anomaly.IngressLoss, Anomaly.EgressLoss])
        {
            var duration = kind == Anomaly.Deaf ? TimeSpan.FromSeconds(20) : Total;
            var fault = kind == Anomaly.Deaf ? "receive nothing for 20 s in every 40 s" : $"have 80 % {kind}";
            Console.WriteLine($"\nRapid: {nodes / 100} of {nodes} members {fault}, for {Total.TotalSeconds} s");
            Compare(baseline => new Anomalies(baseline, nodes, nodes / 100, kind, seed).Repeat(duration, duration, Total));
        }
    }

    static void Compare(Func<BaselineOptions?, Outcome> run)
    {
        Console.WriteLine(
            $"{"",-12}{"false positives",22}{"at healthy members",22}{"deaths of faulty",22}{"messages",22}{"bytes",22}");
        Outcome? first = null;
        foreach (var (name, baseline) in Systems)
        {
            var outcome = run(baseline);
            var swim = first ??= outcome;
            string Cell(Func<Outcome, long> of) =>
                (of(swim) == 0 ? $"{of(outcome)}" : $"{of(outcome)} ({100.0 * of(outcome) / of(swim):0.0} %)").PadLeft(22);
            Console.WriteLine($"{name,-12}{Cell(one => one.FalsePositives)}{Cell(one => one.AtHealthy)}{Cell(one => one.OfFaulty)}"
                + $"{Cell(one => one.Messages)}{Cell(one => one.Bytes)}");
        }
    }

    static void Detection(ulong seed)
    {
        Console.WriteLine($"\nDetection: seconds until a blocked member of {Members} is dead, with 1 to 32 blocked at once");
        Console.WriteLine($"{"",-12}{"first, median",16}{"first, p99",16}{"all, median",16}{"all, p99",16}");
        foreach (var (name, baseline) in Systems)
        {
            var times = Grid.Select(cell => cell.Faulty).Distinct()
                .SelectMany(faulty => new Anomalies(baseline, Members, faulty, Anomaly.Blocked, seed * 1000 + (ulong)faulty).Detect(Total))
                .ToArray();
            var (first, all) = (times.Select(time => time.First).Order().ToArray(), times.Select(time => time.All).Order().ToArray());
            var (median, p99) = (times.Length / 2, times.Length * 99 / 100);
            Console.WriteLine($"{name,-12}{first[median],16:0.0}{first[p99],16:0.0}{all[median],16:0.0}{all[p99],16:0.0}");
        }
    }
}
