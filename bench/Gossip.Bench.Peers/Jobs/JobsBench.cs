using System.Diagnostics;
using Gossip.Bench.Peers.Queues;

namespace Gossip.Bench.Peers.Jobs;

/// <summary>What keys and priorities cost, and how schedules and listings scale.</summary>
static class JobsBench
{
    public const string Host = "gossip-jobs", KeyedHost = "gossip-keyed";

    public static async Task<Row[]> ThroughputAsync(BenchRun run)
    {
        var keyed = await RateAsync(run, KeyedHost);
        Result plain = new("Gossip with history only", await RateAsync(run, ReplicatedQueueBench.GossipHost));
        return [new("Queue with history, keys and priorities: items a second", "/s", keyed, plain)];
    }

    public static async Task<double> RateAsync(BenchRun run, string kind)
    {
        var cluster = await SteadyCluster.StartAsync(run, kind, GossipHosts.Arguments(run));
        var rate = await cluster.RateAsync();
        await cluster.DrainAsync();
        run.Dispose();
        return rate;
    }

    public static Task RunKeyedHostAsync(string[] args) => ReplicatedQueueBench.RunGossipHostAsync(
        args, () => new EnqueueOptions { Key = $"customer-{Random.Shared.Next(1000)}", Priority = Random.Shared.Next(4) });

    public static async Task<Row[]> IdleSchedulesAsync(BenchRun run)
    {
        var count = run.Count(100_000, 1000);
        var loaded = await run.StartAllAsync(Host, GossipHosts.Arguments(run));
        HostProcess[] hosts = [.. loaded, .. await run.StartAllAsync(Host, GossipHosts.Arguments(run))];
        await loaded[0].CallAsync($"schedule {count} {DailyAt(DateTimeOffset.UtcNow.AddHours(12))}");
        await Task.Delay(run.Options.WarmUp);
        var before = Array.ConvertAll(hosts, CpuTime);
        var clock = Stopwatch.StartNew();
        await Task.Delay(run.Options.Duration);
        double[] percent = [.. hosts.Select((host, at) => 100 * ((CpuTime(host) - before[at]) / clock.Elapsed))];
        Result empty = new("Gossip without schedules", percent[BenchRun.Hosts..].Max());
        return [new($"{count:N0} idle schedules: CPU of the busiest host", "%", percent[..BenchRun.Hosts].Max(), empty)];

        static TimeSpan CpuTime(HostProcess host) => TimeSpan.FromMilliseconds(Idle.IdleBench.CpuMilliseconds([host]));
    }

    public static async Task<Row[]> BurstAsync(BenchRun run)
    {
        var count = run.Count(10_000, 200);
        var ours = await MeasureAsync(await run.StartAllAsync(Host, GossipHosts.Arguments(run)), lead: run.Count(20, 8));
        string[] database = [Postgres.Start(run)];
        var first = await run.StartAllAsync("quartz", [database]); // It creates the tables.
        // Quartz's other nodes look for new triggers every 30 s.
        var theirs = await MeasureAsync([.. first, .. await run.StartAllAsync("quartz", [database, database])], lead: run.Count(70, 8));
        return [new($"{count:N0} schedules due at once, until all have started", "s", ours, new Result("Quartz on PostgreSQL", theirs))];

        async Task<double> MeasureAsync(HostProcess[] hosts, int lead)
        {
            var due = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() + lead);
            await hosts[0].CallAsync($"schedule {count} {DailyAt(due)}");
            if (DateTimeOffset.UtcNow >= due) throw new TimeoutException($"adding the schedules took over {lead} s");
            for (; DateTimeOffset.UtcNow < due.AddMinutes(15); await Task.Delay(1000))
            {
                var reports = Array.ConvertAll(await Task.WhenAll(hosts.Select(host => host.CallAsync("starts"))), line => line.Split(' '));
                if (reports.Sum(report => int.Parse(report[0])) < count) continue;
                Console.Error.WriteLine($"starts on each host: {string.Join(", ", reports.Select(report => report[0]))}");
                run.Dispose();
                return (reports.Max(report => long.Parse(report[1])) - due.ToUnixTimeMilliseconds()) / 1000.0;
            }
            throw new TimeoutException("not all schedules have started after 15 minutes");
        }
    }

    public static async Task<Row[]> PagesAsync(BenchRun run)
    {
        const int Chunk = 50_000;
        Result small = new($"Gossip with {run.Options.SmallBacklog:N0}", await MeasureAsync(run.Options.SmallBacklog));
        return [new($"A page of 50 jobs among {run.Options.Backlog:N0}, p50", "ms", await MeasureAsync(run.Options.Backlog), small)];

        async Task<double> MeasureAsync(int jobs)
        {
            var hosts = await run.StartAllAsync(Host, GossipHosts.Arguments(run));
            for (var left = jobs; left > 0; left -= Chunk) await hosts[0].CallAsync($"fill {Math.Min(left, Chunk)}");
            var pages = $"pages {run.Count(5000, 50)}";
            foreach (var host in hosts) await host.CallAsync(pages); // For the JIT compiler.
            List<double> samples = [];
            foreach (var host in hosts) samples.AddRange((await host.CallAsync(pages)).Split(' ').Select(double.Parse));
            run.Dispose();
            return Row.Percentile(samples, 50);
        }
    }

    static string DailyAt(DateTimeOffset time) => $"{time.Second} {time.Minute} {time.Hour} * * ?";
}
