using System.Diagnostics;
using System.Runtime.InteropServices;
using Gossip.Bench.Peers.Locks;
using Microsoft.Extensions.Hosting;

namespace Gossip.Bench.Peers.Singletons;

/// <summary>Signals the host that runs a singleton, and times the start on another. Each sample has a fresh cluster.</summary>
static class SingletonBench
{
    const int Kill = 9, Terminate = 15, Stop = 19;
    const string WaitForLease = "wait-for-lease";

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250), Timeout = TimeSpan.FromSeconds(Row.MaxSeconds);

    static long startedAt;

    public static async Task<Row[]> RunAsync(BenchRun run)
    {
        var (postgres, redis) = (Postgres.Start(run), RedisServer.Start(run));
        (string Name, string Kind, Func<string[][]> Arguments)[] systems =
        [
            ("Gossip", "gossip-singleton", () => GossipHosts.Arguments(run)),
            ("Akka.Cluster singleton", "akka-singleton", AkkaHost.Arguments),
            (PeerLocks.OnPostgres, "peer-election", () => PeerLocks.Arguments(PeerLocks.OnPostgres, postgres)),
            (PeerLocks.OnRedis, "peer-election", () => PeerLocks.Arguments(PeerLocks.OnRedis, redis)),
        ];
        var (terminated, killed, stopped) = (await StartClustersAsync(), await StartClustersAsync(), await StartClustersAsync());
        await Task.Delay(TimeSpan.FromSeconds(5));

        List<double> handovers = [];
        foreach (var cluster in terminated) handovers.Add(await FailOverAsync(cluster, Terminate));
        // The rest mostly waits, so it may overlap.
        Console.Error.WriteLine("waiting for timeouts");
        var (kills, stops) = (FailOverAllAsync(killed, Kill), FailOverAllAsync(stopped, Stop));
        return [ToRow("SIGTERM", [.. handovers]), ToRow("kill -9", await kills), ToRow("SIGSTOP", await stops)];

        async Task<List<HostProcess[]>> StartClustersAsync()
        {
            List<HostProcess[]> clusters = [];
            foreach (var (name, kind, arguments) in systems)
            {
                clusters.Add(await run.StartAllAsync(kind, arguments()));
                _ = await LatestStartAsync(clusters[^1], after: 0) ?? throw new TimeoutException($"{name} did not start the singleton");
            }
            return clusters;
        }

        Row ToRow(string signal, double[] seconds) => new($"Singleton: {signal} to running elsewhere", "s", seconds[0],
            [.. systems.Zip(seconds, (system, value) => new Result(system.Name, value)).Skip(1)]);
    }

    /// <summary>The takeovers that wait for no lease. Only one cluster runs at a time. Each figure is a median.</summary>
    public static async Task<Row[]> RunTakeoversAsync(BenchRun run)
    {
        var postgres = Postgres.Start(run);
        var redis = RedisServer.Start(run);
        List<Row> samples = [];
        for (var left = run.Count(full: 5, quick: 1); left > 0; left--)
        {
            samples.Add(await CompareAsync("SIGTERM", Terminate, PeerLocks.OnRedis, redis));
            samples.Add(await CompareAsync("kill -9", Kill, PeerLocks.OnPostgres, postgres));
            samples.Add(await RestartAsync(run.Options));
            foreach (var line in samples[^3..].SelectMany(row => row.Markdown())) Console.Error.WriteLine(line);
        }
        return [.. samples.GroupBy(row => row.What).Select(rows => new Row(rows.Key, "s", Row.Percentile(rows.Select(row => row.Ours), 50),
            rows.First().Peers[0] with { Value = Row.Percentile(rows.Select(row => row.Peers[0].Value), 50) }))];

        async Task<Row> CompareAsync(string what, int signal, string peer, string connection)
        {
            using var sample = new BenchRun(run.Options);
            var arguments = GossipHosts.Arguments(sample);
            var ours = await FailOverAsync(await StartSettledAsync(sample, "gossip-singleton", arguments), signal);
            sample.Dispose();
            var peers = await StartSettledAsync(sample, "peer-election", PeerLocks.Arguments(peer, connection));
            return new Row($"Takeover: {what} to running elsewhere", "s", ours, new Result(peer, await FailOverAsync(peers, signal)));
        }
    }

    static async Task<Row> RestartAsync(BenchOptions options)
    {
        using var sample = new BenchRun(options);
        // Otherwise another host would take over first.
        string[][] arguments = [.. GossipHosts.Arguments(sample).Select(args => args.Append(WaitForLease).ToArray())];
        var cluster = await StartSettledAsync(sample, "gossip-singleton", arguments);
        var (holder, _) = (await LatestStartAsync(cluster, after: 0))!.Value;
        var index = Array.IndexOf(cluster, holder);
        var killed = Stopwatch.GetTimestamp();
        holder.Process.Kill();
        await holder.Process.WaitForExitAsync();
        var launched = Stopwatch.GetTimestamp();
        cluster[index] = (await sample.StartAllAsync("gossip-singleton", [arguments[index]]))[0];
        var next = await LatestStartAsync(cluster, after: killed) ?? throw new TimeoutException("the singleton did not start again");
        var appStart = Stopwatch.GetElapsedTime(launched, long.Parse(await cluster[index].CallAsync("app")));
        return new Row("Takeover: kill -9 and restart to running again", "s", Stopwatch.GetElapsedTime(killed, next.At).TotalSeconds,
            new Result("The app's own start", appStart.TotalSeconds));
    }

    static async Task<HostProcess[]> StartSettledAsync(BenchRun run, string kind, string[][] arguments)
    {
        var cluster = await run.StartAllAsync(kind, arguments);
        _ = await LatestStartAsync(cluster, after: 0) ?? throw new TimeoutException($"no {kind} host started the singleton");
        await Task.Delay(Random.Shared.Next(1_500, 2_500));
        return cluster;
    }

    public static async Task RunGossipHostAsync(string[] args)
    {
        using var host = await GossipHosts.StartAsync(args, options => options.AddSingleton("outbox", (_, stop) =>
        {
            OnStarted();
            return Task.Delay(System.Threading.Timeout.Infinite, stop);
        }, singleton => singleton.WaitForLease = args[^1] == WaitForLease));
        await Task.WhenAny(ServeAsync(), host.WaitForShutdownAsync());
    }

    /// <summary>In a host: the singleton's code has begun. All processes of a Linux machine share this clock.</summary>
    public static void OnStarted() => Volatile.Write(ref startedAt, Stopwatch.GetTimestamp());

    public static Task ServeAsync() =>
        HostProcess.ServeAsync(words => Task.FromResult($"{(words is ["app"] ? GossipHosts.StartedAt : Volatile.Read(ref startedAt))}"));

    static Task<double[]> FailOverAllAsync(List<HostProcess[]> clusters, int signal) => Task.WhenAll(clusters.Select(async cluster =>
    {
        // The result depends on when the lease was last renewed. Redis has the longest period, 10 s.
        await Task.Delay(Random.Shared.Next(10_000));
        return await FailOverAsync(cluster, signal);
    }));

    static async Task<double> FailOverAsync(HostProcess[] cluster, int signal)
    {
        var (holder, _) = (await LatestStartAsync(cluster, after: 0))!.Value;
        var signalled = Stopwatch.GetTimestamp();
        if (Signal(holder.Process.Id, signal) != 0) throw new IOException("the singleton's host has exited by itself");
        await Task.Delay(PollInterval); // A poll would compete with the takeover for the processors.
        var next = await LatestStartAsync([.. cluster.Where(host => host != holder)], after: signalled);
        return next is { At: var started } ? Stopwatch.GetElapsedTime(signalled, started).TotalSeconds : double.PositiveInfinity;
    }

    static async Task<(HostProcess Host, long At)?> LatestStartAsync(HostProcess[] hosts, long after)
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < Timeout; await Task.Delay(PollInterval))
        {
            var starts = await Task.WhenAll(hosts.Select(async host => (Host: host, At: long.Parse(await host.CallAsync("started")))));
            if (starts.MaxBy(start => start.At) is var latest && latest.At > after) return latest;
        }
        return null;
    }

    [DllImport("libc", EntryPoint = "kill")]
    static extern int Signal(int process, int signal);
}
