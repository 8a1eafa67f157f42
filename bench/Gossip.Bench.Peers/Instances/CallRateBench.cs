using System.Diagnostics;
using Gossip.Cli.Demo;

namespace Gossip.Bench.Peers.Instances;

/// <summary>
/// Requests for random keys go to random hosts, so two of three need a hop. Each adds to a counter in memory.
/// Both clusters stay up and take turns, so that a change in the machine's speed affects both.
/// </summary>
static class CallRateBench
{
    const string Peer = "An endpoint that calls an Orleans grain";
    const int HotKeys = 12, Rounds = 5, QuietRounds = 2;

    /// <summary>Not zero: code that only timers call reaches its next tier a few methods at a time, for many minutes.</summary>
    const double MaxJitShare = 0.01;

    static readonly TimeSpan WarmUpRound = TimeSpan.FromSeconds(3), WarmUpTimeout = TimeSpan.FromMinutes(10);

    public static async Task<Row[]> RunAsync(BenchRun run)
    {
        using var gossip = await CounterCluster.StartAsync(run, CounterHosts.Gossip, GossipHosts.Arguments(run));
        var silos = FreePorts.Take(BenchRun.Hosts);
        var siloArguments = silos.Select(port => (string[])[$"{port}", $"{silos[0]}"]);
        using var orleans = await CounterCluster.StartAsync(run, CounterHosts.Orleans, siloArguments);
        var hot = await CompareAsync(run.Options, gossip, orleans, HotKeys);
        var rare = await CompareAsync(run.Options, gossip, orleans, run.Options.Instances);
        return [.. hot, .. rare];
    }

    static async Task<Row[]> CompareAsync(BenchOptions options, CounterCluster gossip, CounterCluster orleans, int keys)
    {
        foreach (var cluster in (CounterCluster[])[gossip, orleans])
        {
            await cluster.StartKeysAsync(keys);
            if (options.IsQuick) await cluster.MeasureAsync("warm-up", options.WarmUp);
            else await WarmUpAsync(cluster);
        }
        List<CallRound> ours = [], theirs = [];
        for (var round = 1; round <= Rounds; round++)
        {
            ours.Add(await gossip.MeasureAsync($"round {round}", options.Duration / Rounds));
            theirs.Add(await orleans.MeasureAsync($"round {round}", options.Duration / Rounds));
        }
        return
        [
            Medians($"Hosts' CPU time for a request by key, {keys:N0} keys", "µs", round => round.CpuMicroseconds),
            Medians($"Requests by key through any host, {keys:N0} keys", "/s", round => round.Rate),
        ];

        Row Medians(string what, string unit, Func<CallRound, double> figure) =>
            new(what, unit, Row.Percentile(ours.Select(figure), 50), new Result(Peer, Row.Percentile(theirs.Select(figure), 50)));
    }

    /// <summary>One quiet round is not enough, because the runtime pauses between two tiers.</summary>
    static async Task WarmUpAsync(CounterCluster cluster)
    {
        var clock = Stopwatch.StartNew();
        for (var quiet = 0; quiet < QuietRounds;)
        {
            if (clock.Elapsed > WarmUpTimeout)
                throw new TimeoutException($"the hosts still compile after {WarmUpTimeout.TotalMinutes} minutes. Is the machine idle?");
            var round = await cluster.MeasureAsync("warm-up", WarmUpRound);
            quiet = round.JitShare < MaxJitShare ? quiet + 1 : 0;
        }
    }
}
