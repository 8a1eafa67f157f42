using Gossip.Bench.Peers.Jobs;

namespace Gossip.Bench.Peers.Queues;

/// <summary>A queue's throughput and latency beside an earlier build. The two take turns, because a machine's speed drifts.</summary>
static class QueueBaselineBench
{
    const string Peer = "The earlier build";

    sealed record Build(string? Program)
    {
        public List<double> Rates { get; } = [];

        public List<double> KeyedRates { get; } = [];

        public List<double> Delays { get; } = [];
    }

    public static async Task<Row[]> RunAsync(BenchRun run)
    {
        var ours = new Build(null);
        var earlier = new Build(BenchRun.Baseline ?? throw new IOException("set BASELINE_PEERS to this program of the earlier build"));
        for (var round = 0; round < run.Count(3, 1); round++)
            foreach (var build in (Build[])(round % 2 == 0 ? [ours, earlier] : [earlier, ours]))
                await MeasureAsync(run, build);
        return
        [
            Compare("Queue: items a second, median of the rounds", "/s", build => Row.Percentile(build.Rates, 50)),
            Compare("Queue with keys: items a second, median of the rounds", "/s", build => Row.Percentile(build.KeyedRates, 50)),
            Compare("Queue: enqueue to start when idle, p50", "ms", build => Row.Percentile(build.Delays, 50)),
            Compare("Queue: enqueue to start when idle, p99", "ms", build => Row.Percentile(build.Delays, 99)),
        ];

        Row Compare(string what, string unit, Func<Build, double> value) => new(what, unit, value(ours), new Result(Peer, value(earlier)));
    }

    static async Task MeasureAsync(BenchRun run, Build build)
    {
        run.Program = build.Program;
        var rate = await JobsBench.RateAsync(run, ReplicatedQueueBench.GossipHost);
        var keyed = await JobsBench.RateAsync(run, JobsBench.KeyedHost);
        var delays = await QueueBench.MeasureDelaysAsync(run, await run.StartAllAsync("gossip-queue", GossipHosts.Arguments(run)));
        run.Dispose();

        build.Rates.Add(rate);
        build.KeyedRates.Add(keyed);
        build.Delays.AddRange(delays);
        var name = build.Program is null ? "This build" : Peer;
        var p99 = Row.Percentile(delays, 99);
        Console.Error.WriteLine($"{name}: {Row.Number(rate)} /s, with keys {Row.Number(keyed)} /s, p99 {Row.Number(p99)} ms");
    }
}
