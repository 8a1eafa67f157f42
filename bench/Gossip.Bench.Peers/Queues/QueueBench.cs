using System.Diagnostics;

namespace Gossip.Bench.Peers.Queues;

/// <summary>
/// Runs the same load on Gossip and on Hangfire. A host takes these commands: <c>one</c> enqueues an item, <c>flood MILLISECONDS</c>
/// enqueues as fast as it can and returns the count, <c>open</c> counts the items that are not yet stored as done, <c>warmed</c> ends
/// the warm-up, and <c>delays</c> lists the runs.
/// </summary>
static class QueueBench
{
    const string Peer = "Hangfire on PostgreSQL";

    /// <summary>Enough to keep every worker busy. Without a limit, producers would take the processors from the workers.</summary>
    const int Backlog = 500;

    public static async Task<Row[]> ThroughputAsync(BenchRun run)
    {
        var (ours, theirs) = await CompareAsync(run, async hosts =>
        {
            await WarmUpAsync(hosts, run.Count(6, 2));
            return await SaturateAsync(hosts, run.Count(10, 2));
        });
        return [new("Queue: items a second, enqueue to done", "/s", ours, new Result(Peer, theirs))];
    }

    public static async Task<Row[]> LatencyAsync(BenchRun run)
    {
        var (ours, theirs) = await CompareAsync(run, hosts => MeasureDelaysAsync(run, hosts));
        var (p99, theirP99) = (Row.Percentile(ours, 99), Row.Percentile(theirs, 99));
        Console.Error.WriteLine($"p50: Gossip {Row.Percentile(ours, 50):G3} ms, Hangfire {Row.Percentile(theirs, 50):G3} ms");
        return [new("Queue: enqueue to start when idle, p99", "ms", p99, new Result(Peer, theirP99))];
    }

    /// <returns>The milliseconds from enqueue to start in an idle queue.</returns>
    public static async Task<double[]> MeasureDelaysAsync(BenchRun run, HostProcess[] hosts)
    {
        await WarmUpAsync(hosts, run.Count(2, 1));
        await DrainAsync(hosts);
        await TrickleAsync(hosts, run.Count(30, 6));
        var count = run.Count(400, 30);
        var delays = await TrickleAsync(hosts, count);
        if (delays.Length != count) Console.Error.WriteLine($"{count} items ran {delays.Length} times");
        return delays.Length >= count * 0.99 ? delays : throw new IOException("over 1 % of the items did not run");
    }

    static async Task<(T Ours, T Theirs)> CompareAsync<T>(BenchRun run, Func<HostProcess[], Task<T>> measure)
    {
        var ours = await measure(await run.StartAllAsync("gossip-queue", GossipHosts.Arguments(run)));
        run.Dispose();
        var connection = Postgres.Start(run);
        var first = await run.StartAllAsync("hangfire", [[connection, HangfireHost.First]]);
        var others = await run.StartAllAsync("hangfire", Enumerable.Repeat<string[]>([connection], BenchRun.Hosts - 1));
        return (ours, await measure([.. first, .. others]));
    }

    static async Task WarmUpAsync(HostProcess[] hosts, int seconds)
    {
        await SaturateAsync(hosts, seconds);
        await CallAllAsync(hosts, "warmed");
    }

    /// <returns>Items stored as done a second. This does not wait for the last, because Hangfire can leave a job for minutes.</returns>
    static async Task<double> SaturateAsync(HostProcess[] hosts, int seconds)
    {
        var open = await SumAsync(hosts, "open");
        var (clock, total) = (Stopwatch.StartNew(), open);
        for (; clock.Elapsed.TotalSeconds < seconds; open = await SumAsync(hosts, "open"))
            if (open < Backlog) total += await SumAsync(hosts, "flood 2000");
            else await Task.Delay(100);
        var elapsed = clock.Elapsed.TotalSeconds;
        Console.Error.WriteLine($"{total - open} items done in {elapsed:F1} s, {open} still open");
        return (total - open) / elapsed;
    }

    static async Task<double[]> TrickleAsync(HostProcess[] hosts, int count)
    {
        await CallAllAsync(hosts, "delays");
        for (var i = 0; i < count; i++)
        {
            await hosts[i % hosts.Length].CallAsync("one");
            await Task.Delay(40);
        }
        await DrainAsync(hosts);
        var lines = await CallAllAsync(hosts, "delays");
        return [.. lines.SelectMany(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)).Select(double.Parse)];
    }

    /// <summary>Until no item is open, or none was done for two seconds.</summary>
    static async Task DrainAsync(HostProcess[] hosts)
    {
        var (quiet, before) = (Stopwatch.StartNew(), 0);
        while (quiet.Elapsed.TotalSeconds < 2 && await SumAsync(hosts, "open") is > 0 and var open)
        {
            if (open != before) quiet.Restart();
            before = open;
            await Task.Delay(100);
        }
    }

    static async Task<int> SumAsync(HostProcess[] hosts, string command) => (await CallAllAsync(hosts, command)).Sum(int.Parse);

    static Task<string[]> CallAllAsync(HostProcess[] hosts, string command) => Task.WhenAll(hosts.Select(host => host.CallAsync(command)));
}
