using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Bench.Peers.Locks;

/// <summary>Each host in turn acquires and releases one lock in a loop, while the others are idle.</summary>
static class LockBench
{
    const string Name = "invoice-7";

    public static async Task<Row[]> RunAsync(BenchRun run)
    {
        var ours = await MeasureAsync(run, await run.StartAllAsync("gossip-lock", GossipHosts.Arguments(run)));
        Result[] peers = [await PeerAsync(PeerLocks.OnPostgres, Postgres.Start), await PeerAsync(PeerLocks.OnRedis, RedisServer.Start)];
        return [new("Lock: acquire and release, p50", "ms", ours, peers)];

        async Task<Result> PeerAsync(string peer, Func<BenchRun, string> startServer)
        {
            run.Dispose();
            return new(peer, await MeasureAsync(run, await run.StartAllAsync("peer-lock", PeerLocks.Arguments(peer, startServer(run)))));
        }
    }

    public static async Task RunGossipHostAsync(string[] args)
    {
        using var host = await GossipHosts.StartAsync(args, _ => { });
        var locks = host.Services.GetRequiredService<IGossipLocks>();
        await ServeAsync(async () => await locks.AcquireAsync(Name));
    }

    public static async Task RunPeerHostAsync(string[] args)
    {
        var shared = await PeerLocks.OpenAsync(args);
        await ServeAsync(async () => await shared.AcquireAsync());
    }

    static async Task<double> MeasureAsync(BenchRun run, HostProcess[] hosts)
    {
        List<double> samples = [];
        foreach (var host in hosts) await host.CallAsync($"{run.Count(2000, 100)}");
        foreach (var host in hosts) samples.AddRange((await host.CallAsync($"{run.Count(1000, 100)}")).Split(' ').Select(double.Parse));
        return Row.Percentile(samples, 50);
    }

    /// <summary>The command is how many milliseconds to loop. The response is the milliseconds of each round.</summary>
    static Task ServeAsync(Func<Task<IAsyncDisposable>> acquire) => HostProcess.ServeAsync(async command =>
    {
        var (clock, duration, rounds) = (Stopwatch.StartNew(), int.Parse(command[0]), new List<double>());
        while (clock.ElapsedMilliseconds < duration)
        {
            var started = Stopwatch.GetTimestamp();
            await (await acquire()).DisposeAsync();
            rounds.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
        }
        return string.Join(' ', rounds);
    });
}
