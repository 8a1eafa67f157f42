using System.CommandLine;

namespace Gossip.Bench.Overload;

/// <summary>How often nodes are overloaded on Google's 2011 trace: placed by measured use, and by guessed requests.</summary>
static class OverloadBench
{
    public static Command Create()
    {
        var trace = new Option<FileInfo>("--trace") { Description = "google-2011-jobs.csv.gz; see bench/README.md", Required = true };
        var seeds = Options.Between("--seeds", "Days to draw", 10, 1, 1000);
        var tuning = new Option<bool>("--tuning") { Description = "Use the half of the jobs that is not reported on" };
        var command = new Command("overload", "Overloaded node-minutes on a real trace, beside kube-scheduler's scoring")
        {
            trace.AcceptExistingOnly(), seeds, tuning,
        };
        command.SetAction(parsed =>
        {
            var series = TraceDay.Read(parsed.GetValue(trace)!.FullName, parsed.GetValue(tuning) ? 0 : 1);
            Console.WriteLine($"Overloaded node-minutes of 11,520: means of {parsed.GetValue(seeds)} days of {TraceDay.PodCount} pods");
            Console.WriteLine("full  rebalance  gossip  requests  ratio  moves");
            foreach (var (full, policy) in ((int, string)[])[(65, "none"), (65, "all"), (80, "all")])
            {
                var days = Enumerable.Range(1, parsed.GetValue(seeds)).Select(seed => new TraceDay(series, full, (ulong)seed)).ToArray();
                var ours = days.AsParallel().Select((day, seed) => new SimulatedDay(day, (ulong)seed).Run(policy)).ToArray();
                var minutes = ours.Average(day => day.Minutes);
                var moves = ours.Average(day => day.Moves);
                var theirs = days.Average(day => day.ByGuessedRequests());
                Console.WriteLine(FormattableString.Invariant(
                    $"{full} %  {policy,-9} {minutes,7:0.0} {theirs,9:0.0} {minutes / theirs,6:0.000} {moves,6:0.0}"));
            }
        });
        return command;
    }
}
