using System.Collections.Concurrent;

namespace Gossip.Bench.Peers.Schedules;

/// <summary>Five schedules tick every second. Then the host that ran most ticks is killed, just before the next one.</summary>
static class ScheduleBench
{
    /// <summary>Times are Unix milliseconds.</summary>
    readonly record struct Start(int Schedule, long Tick, double At);

    const int Schedules = 5, Second = 1000;

    static double Now => (DateTimeOffset.UtcNow - DateTimeOffset.UnixEpoch).TotalMilliseconds;
    static long NextTick => ((long)Now / Second + 1) * Second;

    public static async Task<Row[]> RunAsync(BenchRun run)
    {
        var hosts = await run.StartAllAsync("gossip-schedule", GossipHosts.Arguments(run));
        await UntilAllHaveRunAsync(hosts, NextTick);
        var (first, ticks) = (NextTick + 2 * Second, run.Count(20, 3));
        var steady = Row.Percentile(await DelaysAsync(hosts, first, ticks), 99);

        var counts = await Task.WhenAll(hosts.Select(async host => (Host: host, (await StartsAsync(host)).Length)));
        var busiest = counts.MaxBy(host => host.Length).Host;
        first = NextTick + Second;
        await Task.Delay(TimeSpan.FromMilliseconds(first - 100 - Now));
        busiest.Process.Kill();
        var afterKill = Row.Percentile(await DelaysAsync([.. hosts.Where(host => host != busiest)], first, ticks: 5), 99);
        return
        [
            new("Schedule: tick to start, p99", "ms", steady),
            new("Schedule: tick to start after kill -9, p99", "ms", afterKill),
        ];
    }

    public static async Task RunHostAsync(string[] args)
    {
        ConcurrentQueue<string> starts = [];
        using var host = await GossipHosts.StartAsync(args, options =>
        {
            foreach (var schedule in Enumerable.Range(0, Schedules))
                options.AddSchedule($"report-{schedule}", "* * * * * *", (tick, _) =>
                {
                    starts.Enqueue($"{schedule}/{tick.ScheduledAt.ToUnixTimeMilliseconds()}/{Now}");
                    return Task.CompletedTask;
                });
        });
        await HostProcess.ServeAsync(_ => Task.FromResult(string.Join(' ', starts)));
    }

    /// <summary>A tick that is skipped counts until a later one starts.</summary>
    static async Task<IEnumerable<double>> DelaysAsync(HostProcess[] hosts, long first, int ticks)
    {
        var last = first + (ticks - 1) * Second;
        await Task.Delay(TimeSpan.FromMilliseconds(last + Second / 2 - Now));
        var starts = await UntilAllHaveRunAsync(hosts, last);
        return from schedule in Enumerable.Range(0, Schedules)
               from tick in Enumerable.Range(0, ticks).Select(number => first + number * Second)
               select starts.Where(start => start.Schedule == schedule && start.Tick >= tick).Min(start => start.At) - tick;
    }

    static async Task<Start[]> UntilAllHaveRunAsync(HostProcess[] hosts, long tick)
    {
        for (var until = Now + 60 * Second; Now < until; await Task.Delay(Second))
        {
            Start[] starts = [.. (await Task.WhenAll(hosts.Select(StartsAsync))).SelectMany(ofHost => ofHost)];
            if (starts.Where(start => start.Tick >= tick).DistinctBy(start => start.Schedule).Count() == Schedules) return starts;
        }
        throw new TimeoutException("a schedule did not run for a minute");
    }

    static async Task<Start[]> StartsAsync(HostProcess host) =>
    [
        .. (await host.CallAsync("starts")).Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(start => start.Split('/'))
            .Select(parts => new Start(int.Parse(parts[0]), long.Parse(parts[1]), double.Parse(parts[2]))),
    ];
}
