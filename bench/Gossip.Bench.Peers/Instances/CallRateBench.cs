using System.Diagnostics;
using Gossip.Cli.Demo;

namespace Gossip.Bench.Peers.Instances;

/// <summary>Requests for random keys go to random hosts, so two of three need a hop. Each adds to a counter in memory.</summary>
static class CallRateBench
{
    const int Callers = 64, Keys = 300;

    public static async Task<Row[]> RunAsync(BenchRun run)
    {
        var ours = await MeasureAsync(run, CounterHosts.Gossip, GossipHosts.Arguments(run));
        var silos = FreePorts.Take(BenchRun.Hosts);
        var theirs = await MeasureAsync(run, CounterHosts.Orleans, silos.Select(port => (string[])[$"{port}", $"{silos[0]}"]));
        return [new("Requests by key through any host", "/s", ours, new Result("An endpoint that calls an Orleans grain", theirs))];
    }

    static async Task<double> MeasureAsync(BenchRun run, string kind, IEnumerable<string[]> arguments)
    {
        var ports = FreePorts.Take(BenchRun.Hosts);
        var hosts = await run.StartAllAsync(kind, arguments.Zip(ports, (args, port) => (string[])[.. args, $"{port}"]));
        Uri[] urls = [.. from port in ports from key in Enumerable.Range(0, Keys) select new Uri($"http://127.0.0.1:{port}/{key}/hits")];
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, UseCookies = false });
        await CallAsync(client, urls, run.Options.WarmUp);

        var cpu = Idle.IdleBench.CpuMilliseconds(hosts);
        var count = await CallAsync(client, urls, run.Options.Duration);
        cpu = (Idle.IdleBench.CpuMilliseconds(hosts) - cpu) * hosts.Length;
        Console.Error.WriteLine($"{kind}: {count:N0} requests, with {1000 * cpu / count:F0} µs of the hosts' CPU for each");
        run.Dispose();
        return count / run.Options.Duration.TotalSeconds;
    }

    static async Task<int> CallAsync(HttpClient client, Uri[] urls, TimeSpan duration)
    {
        var clock = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, Callers).Select(async _ =>
        {
            for (var count = 0; ; count++)
            {
                using var response = await client.PostAsync(urls[Random.Shared.Next(urls.Length)], null);
                response.EnsureSuccessStatusCode();
                if (clock.Elapsed >= duration) return count;
            }
        }));
        return counts.Sum();
    }
}
