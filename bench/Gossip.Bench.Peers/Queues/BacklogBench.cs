using Gossip.Bench.Peers.Convergence;

namespace Gossip.Bench.Peers.Queues;

/// <summary>Gossip's queue with a large backlog, against the same with a small one. Each has a new cluster.</summary>
static class BacklogBench
{
    public static async Task<Row[]> RunAsync(BenchRun run)
    {
        var small = await MeasureAsync(run, run.Options.SmallBacklog);
        var large = await MeasureAsync(run, run.Options.Backlog);
        var (what, peer) = ($"Backlog of {run.Options.Backlog:N0}", $"Gossip with {run.Options.SmallBacklog:N0}");
        return
        [
            new($"{what}: items a second, enqueue to done", "/s", large.Rate, new Result(peer, small.Rate)),
            .. large.Megabytes.Select((megabytes, host) =>
                new Row($"{what}: peak private memory of host {host}", "MB", megabytes, new Result(peer, small.Megabytes[host]))),
            new($"{what}: most memory added on one host", "MB", large.Megabytes.Zip(small.Megabytes, (more, less) => more - less).Max()),
        ];
    }

    static async Task<(double Rate, double[] Megabytes)> MeasureAsync(BenchRun run, int level)
    {
        var cluster = await SteadyCluster.StartAsync(
            run, ReplicatedQueueBench.GossipHost, GossipHosts.Arguments(run), level, run.Options.ItemBytes);
        await cluster.FillAsync(level);
        var peaks = new double[BenchRun.Hosts];
        var rate = await cluster.RateAsync(() =>
        {
            foreach (var (at, host) in cluster.Hosts.Index())
                peaks[at] = Math.Max(peaks[at], Measurements.StatusBytes(host.Process, "RssAnon:") / 1e6);
        });
        run.Dispose();
        return (rate, peaks);
    }
}
