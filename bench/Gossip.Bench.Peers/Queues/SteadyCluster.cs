using System.Diagnostics;

namespace Gossip.Bench.Peers.Queues;

/// <summary>Drives three hosts that run a <see cref="SteadyLoad"/>.</summary>
sealed class SteadyCluster(BenchRun run, HostProcess[] hosts, SharedCounts counts)
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500), MaxStall = TimeSpan.FromMinutes(1);

    public HostProcess[] Hosts => hosts;

    public static async Task<SteadyCluster> StartAsync(
        BenchRun run, string kind, string[][] argsOfEach, int level = 0, int itemBytes = Payload.Bytes)
    {
        var path = Path.Combine(run.NewDirectory(), "counts");
        // Not disposed: after a signal, the run is cleaned up while the benchmark still reads the counts.
        var counts = new SharedCounts(path);
        var hosts = await run.StartAllAsync(kind, argsOfEach.Select(args => (string[])[path, $"{level}", $"{itemBytes}", .. args]));
        return new(run, hosts, counts);
    }

    /// <summary>Enqueues until so many items wait.</summary>
    public async Task FillAsync(int level)
    {
        const int Producers = 512, ReportSeconds = 5;
        var (clock, reports) = (Stopwatch.StartNew(), 0);
        await CallAllAsync($"start {Producers}");
        await UntilAsync(() =>
        {
            if (clock.Elapsed.TotalSeconds >= ReportSeconds * (reports + 1))
                Console.Error.WriteLine($"filled {counts.Open:N0} of {level:N0} in {ReportSeconds * ++reports} s");
            return counts.Open >= level;
        });
        await CallAllAsync("stop");
    }

    /// <param name="sample">Called twice a second while the rate is measured.</param>
    /// <returns>Items done a second.</returns>
    public async Task<double> RateAsync(Action? sample = null)
    {
        await CallAllAsync($"start {QueueLoad.Producers}");
        await Task.Delay(run.Options.WarmUp);
        var (clock, enqueuedBefore, doneBefore) = (Stopwatch.StartNew(), counts.Enqueued, counts.Done);
        await UntilAsync(() =>
        {
            sample?.Invoke();
            return clock.Elapsed >= run.Options.Duration;
        });
        var (seconds, enqueued, done) = (clock.Elapsed.TotalSeconds, counts.Enqueued - enqueuedBefore, counts.Done - doneBefore);
        Console.Error.WriteLine($"{enqueued:N0} items enqueued and {done:N0} done in {seconds:F1} s");
        await CallAllAsync("stop");
        return Math.Min(enqueued, done) / seconds;
    }

    /// <summary>The hosts take turns as the only producer, because the one beside a queue's leader has an advantage.</summary>
    /// <returns>The milliseconds until each enqueue was acknowledged, equally many from each host.</returns>
    public async Task<List<double>> TimeEnqueuesAsync(TimeSpan duration)
    {
        List<double> samples = [];
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < duration;)
            foreach (var host in hosts) samples.AddRange((await host.CallAsync("time 100")).Split(' ').Select(double.Parse));
        return samples;
    }

    /// <summary>Fails if items are left over, or if repeated runs have inflated the count.</summary>
    public async Task DrainAsync()
    {
        await UntilAsync(() => counts.Open <= 0);
        await Task.Delay(PollInterval);
        if (counts.Done > counts.Enqueued * 1.01) throw new IOException($"{counts.Enqueued:N0} items ran {counts.Done:N0} times");
    }

    async Task UntilAsync(Func<bool> isOver)
    {
        for (var (stall, before) = (Stopwatch.StartNew(), 0L); !isOver(); await Task.Delay(PollInterval))
        {
            await CallAllAsync("check");
            var progress = counts.Enqueued + counts.Done;
            if (progress != before) stall.Restart();
            before = progress;
            if (stall.Elapsed > MaxStall) throw new TimeoutException($"no progress for {MaxStall}, with {counts.Open:N0} items open");
        }
    }

    Task<string[]> CallAllAsync(string command) => Task.WhenAll(hosts.Select(host => host.CallAsync(command)));
}
