using System.Diagnostics;
using System.Diagnostics.Metrics;
using Gossip.Bench.Peers.Convergence;

namespace Gossip.Bench.Peers.Idle;

/// <summary>Three Gossip hosts with many exclusive shards that only wait, against the same with few.</summary>
static class IdleShardsBench
{
    const int Few = 4;

    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    public static async Task<Row[]> RunAsync(BenchRun run)
    {
        var (few, many) = (await MeasureAsync(run, Few), await MeasureAsync(run, run.Options.Shards));
        return
        [
            Compare("CPU time", "ms/s", many.Cpu, few.Cpu),
            Compare("payload sent", "B/s", many.Payload, few.Payload),
            Compare("loopback traffic", "B/s", many.Loopback, few.Loopback),
        ];

        Row Compare(string what, string unit, double withMany, double withFew) =>
            new($"{run.Options.Shards:N0} idle shards: {what}, all hosts", unit, withMany, new Result($"Gossip with {Few}", withFew));
    }

    /// <summary>Responds to <c>running</c> and <c>starts</c> with counts of shards, and to <c>sent</c> with bytes.</summary>
    public static async Task RunHostAsync(string[] args)
    {
        var (running, starts) = (0, 0);
        using var host = await GossipHosts.StartAsync(args[1..], gossip => gossip.AddShards("idle", int.Parse(args[0]), async (_, stop) =>
        {
            Interlocked.Increment(ref starts);
            Interlocked.Increment(ref running);
            await Task.Delay(System.Threading.Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Interlocked.Decrement(ref running);
        }, shards => shards.Exclusive = true));
        await HostProcess.ServeAsync(command => Task.FromResult(command switch
        {
            ["running"] => $"{Volatile.Read(ref running)}",
            ["starts"] => $"{Volatile.Read(ref starts)}",
            _ => $"{SentBytes()}",
        }));
    }

    /// <returns>Each for a second. The payload is the hosts' own count, and the loopback traffic also has the headers.</returns>
    static async Task<(double Cpu, double Payload, double Loopback)> MeasureAsync(BenchRun run, int shards)
    {
        var hosts = await run.StartAllAsync("idle-shards", GossipHosts.Arguments(run).Select(args => (string[])[$"{shards}", .. args]));
        var starts = await SettleAsync(hosts, shards, run.Options.WarmUp);
        var payload = await SumAsync(hosts, "sent");
        var (clock, cpu, loopback) = (Stopwatch.StartNew(), IdleBench.CpuMilliseconds(hosts), Measurements.LoopbackBytes());
        await Task.Delay(run.Options.Duration);
        (cpu, loopback) = (IdleBench.CpuMilliseconds(hosts) - cpu, Measurements.LoopbackBytes() - loopback);
        var seconds = clock.Elapsed.TotalSeconds;
        payload = await SumAsync(hosts, "sent") - payload;
        // A cluster that lost its shards would look cheap.
        if (await SumAsync(hosts, "running") != shards || await SumAsync(hosts, "starts") != starts)
            throw new IOException($"some of the {shards} shards stopped or moved during the measurement");
        run.Dispose();
        return (cpu * hosts.Length / seconds, payload / seconds, loopback / seconds);
    }

    /// <summary>Until every shard runs, and none has started for the quiet time.</summary>
    /// <returns>The starts so far.</returns>
    static async Task<long> SettleAsync(HostProcess[] hosts, int shards, TimeSpan quietTime)
    {
        var (clock, quiet, before) = (Stopwatch.StartNew(), Stopwatch.StartNew(), 0L);
        for (; ; await Task.Delay(500))
        {
            await SumAsync(hosts, "sent"); // so that its code is compiled before the measurement
            var (running, starts) = (await SumAsync(hosts, "running"), await SumAsync(hosts, "starts"));
            if (running != shards || starts != before) quiet.Restart();
            before = starts;
            if (quiet.Elapsed >= quietTime)
            {
                Console.Error.WriteLine($"{shards:N0} shards ran after {(clock.Elapsed - quiet.Elapsed).TotalSeconds:F0} s");
                return starts;
            }
            if (clock.Elapsed > Timeout + quietTime) throw new TimeoutException($"{running} of {shards} shards run, and have not settled");
        }
    }

    static async Task<long> SumAsync(HostProcess[] hosts, string command) =>
        (await Task.WhenAll(hosts.Select(host => host.CallAsync(command)))).Sum(long.Parse);

    static long SentBytes()
    {
        const string Name = "gossip.bytes.sent";
        long? sent = null;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == Name) listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, bytes, _, _) => sent = bytes);
        listener.Start();
        listener.RecordObservableInstruments();
        return sent ?? throw new InvalidOperationException($"the host has no instrument {Name}");
    }
}
