using System.Diagnostics;
using Gossip.Cli.Demo;

namespace Gossip.Bench.Peers.Instances;

/// <param name="Rate">Requests a second.</param>
/// <param name="CpuMicroseconds">Of all hosts, for one request.</param>
/// <param name="JitShare">The hosts' time in the JIT compiler, divided by their CPU time.</param>
sealed record CallRound(double Rate, double CpuMicroseconds, double JitShare);

/// <summary>Three <see cref="CounterHosts"/> of one kind, and their callers.</summary>
sealed class CounterCluster(string kind, HostProcess[] hosts, int[] ports) : IDisposable
{
    const int Callers = 64;

    readonly HttpClient client = new(new SocketsHttpHandler { UseProxy = false, UseCookies = false });
    Uri[] urls = [];

    public static async Task<CounterCluster> StartAsync(BenchRun run, string kind, IEnumerable<string[]> arguments)
    {
        var ports = FreePorts.Take(BenchRun.Hosts);
        var hosts = await run.StartAllAsync(kind, arguments.Zip(ports, (args, port) => (string[])[.. args, $"{port}"]));
        Console.Error.WriteLine($"{kind}: processes {string.Join(' ', hosts.Select(host => host.Process.Id))}");
        return new CounterCluster(kind, hosts, [.. ports]);
    }

    /// <summary>Calls every key through every host, so that all are started and Orleans has cached their locations.</summary>
    public Task StartKeysAsync(int keys)
    {
        // Orleans prefers the silo of the first call, so the hosts take turns at being first.
        urls =
        [
            .. from pass in Enumerable.Range(0, ports.Length)
               from key in Enumerable.Range(0, keys)
               select new Uri($"http://127.0.0.1:{ports[(key + pass) % ports.Length]}/{key}/hits"),
        ];
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = Math.Min(keys, Callers) };
        return Parallel.ForEachAsync(urls, parallel, (url, _) => CallAsync(url));
    }

    /// <summary>Calls the started keys at random, and prints the result.</summary>
    public async Task<CallRound> MeasureAsync(string label, TimeSpan duration)
    {
        var before = await UsageAsync();
        var clock = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, Callers).Select(async _ =>
        {
            var count = 0;
            for (; clock.Elapsed < duration; count++) await CallAsync(urls[Random.Shared.Next(urls.Length)]);
            return count;
        }));
        var rate = counts.Sum() / clock.Elapsed.TotalSeconds;
        var after = await UsageAsync();

        var cpu = after.Cpu - before.Cpu;
        var round = new CallRound(rate, cpu.TotalMicroseconds / counts.Sum(), (after.Jit - before.Jit) / cpu);
        Console.Error.WriteLine($"{kind}, {urls.Length / ports.Length:N0} keys, {label}: {rate:N0} requests/s, "
            + $"{round.CpuMicroseconds:F0} µs of CPU each; {after.Methods - before.Methods:N0} methods compiled ({round.JitShare:P1})");
        return round;
    }

    public void Dispose() => client.Dispose();

    async ValueTask CallAsync(Uri url)
    {
        using var response = await client.PostAsync(url, null);
        response.EnsureSuccessStatusCode();
    }

    async Task<(TimeSpan Cpu, TimeSpan Jit, long Methods)> UsageAsync()
    {
        var lines = await Task.WhenAll(hosts.Select(host => host.CallAsync("usage")));
        return (TimeSpan.FromTicks(Sum(0)), TimeSpan.FromTicks(Sum(1)), Sum(2));

        long Sum(int column) => lines.Sum(line => long.Parse(line.Split(' ')[column]));
    }
}
