using System.Diagnostics;

namespace Gossip.Bench.Peers.State;

/// <summary>Durable writes to a singleton's state, against puts to etcd. On both sides, one process has all the writers.</summary>
static class StateBench
{
    public static async Task<Row[]> RunAsync(BenchRun run)
    {
        var etcd = new EtcdCluster();
        var ours = await RateAsync(run, await run.StartAllAsync("gossip-state", GossipHosts.Arguments(run)));
        var spread = await RateAsync(run, await run.StartAllAsync("etcd", [await etcd.StartAsync(run)]));
        // Gossip's writers are on the host that orders the writes, so etcd gets that chance too.
        var direct = await RateAsync(run, await run.StartAllAsync("etcd", [[await EtcdCluster.LeaderAsync(await etcd.StartAsync(run))]]));
        return [new("State: writes a second", "/s", ours, new("etcd, through all members", spread), new("etcd, at its leader", direct))];
    }

    public static async Task RunGossipHostAsync(string[] args)
    {
        using var host = await GossipHosts.StartAsync(args, gossip => gossip.AddSingleton("writer", (context, stop) =>
            StateLoad.RunAsync(async (_, key, value) => await context.State.SetAsync(key, value, stop))));
        await StateLoad.ServeAsync();
    }

    static async Task<double> RateAsync(BenchRun run, HostProcess[] hosts)
    {
        for (var waited = Stopwatch.StartNew(); await WritesAsync() == 0; await Task.Delay(100))
            if (waited.Elapsed.TotalSeconds > Row.MaxSeconds) throw new TimeoutException($"no write returned in {Row.MaxSeconds} s");
        await Task.Delay(run.Options.WarmUp);
        var (clock, before) = (Stopwatch.StartNew(), await WritesAsync());
        await Task.Delay(run.Options.Duration);
        var (writes, seconds) = (await WritesAsync() - before, clock.Elapsed.TotalSeconds);
        Console.Error.WriteLine($"{writes:N0} writes in {seconds:F1} s");
        run.Dispose();
        return writes / seconds;

        async Task<long> WritesAsync() => (await Task.WhenAll(hosts.Select(host => host.CallAsync("writes")))).Sum(long.Parse);
    }
}
