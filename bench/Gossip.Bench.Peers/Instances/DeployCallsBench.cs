using System.Diagnostics;
using System.Net.Http.Json;
using Gossip.Cli.Demo;

namespace Gossip.Bench.Peers.Instances;

/// <summary>
/// Each key's caller adds 1 to its durable total through a random ready host, and never retries. Meanwhile all three hosts are restarted
/// in turn, three more join, and the first three stop together. A call also fails if its total shows a lost or repeated write.
/// </summary>
sealed class DeployCallsBench(BenchRun run)
{
    const int Keys = 60, Steps = 6, SlowSeconds = 10;

    readonly int goal = run.Count(100_000, 3_000);
    readonly int[] ports = FreePorts.Take(2 * BenchRun.Hosts);
    readonly HostProcess[] hosts = new HostProcess[2 * BenchRun.Hosts];
    readonly Stopwatch clock = Stopwatch.StartNew();
    readonly List<string[]> arguments = [.. GossipHosts.Arguments(run)];
    volatile int[] serving = [];
    volatile bool isOver;
    int calls, failures, step;

    public async Task<Row[]> RunAsync()
    {
        int[] first = [0, 1, 2], added = [3, 4, 5];
        foreach (var host in added) arguments.Add([$"host-{host}", $"{FreePorts.Take()}", .. arguments[0][2..4], run.NewDirectory()]);
        await StartAsync(first);
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var callers = Task.WhenAll(Enumerable.Range(0, Keys).Select(key => CallAsync(client, key)));
        await EndStepAsync("3 hosts");
        foreach (var host in first)
        {
            await StopAsync(host);
            await StartAsync(host);
            await EndStepAsync($"host-{host} restarted");
        }
        await StartAsync(added);
        await EndStepAsync("6 hosts");
        await StopAsync(first);
        await EndStepAsync("the 3 new hosts");
        isOver = true;
        var slowest = (await callers).Max();
        return [new($"Failed of {calls:N0} calls to stateful instances", "calls", failures), new("The slowest call", "s", slowest)];
    }

    async Task StartAsync(params int[] starting)
    {
        foreach (var host in starting) hosts[host] = run.Start(CounterHosts.Gossip, [.. arguments[host], $"{ports[host]}"]);
        await Task.WhenAll(starting.Select(host => hosts[host].WaitForAsync("ready")));
        serving = [.. serving, .. starting];
    }

    /// <summary>As with a load balancer, a host gets no new clients just before SIGTERM. Its instances stay under load.</summary>
    async Task StopAsync(params int[] stopping)
    {
        serving = [.. serving.Except(stopping)];
        await Task.Delay(TimeSpan.FromMilliseconds(500));
        var processes = Array.ConvertAll(stopping, host => hosts[host].Process);
        using var kill = Process.Start("kill", ["-TERM", .. processes.Select(process => $"{process.Id}")]);
        await Task.WhenAll(processes.Select(process => process.WaitForExitAsync()));
        if (processes.Any(process => process.ExitCode != 0)) throw new IOException("a stopping host has reported a loss");
    }

    async Task EndStepAsync(string what)
    {
        step++;
        do await Task.Delay(TimeSpan.FromSeconds(1));
        while (Volatile.Read(ref calls) < goal * step / Steps);
        Console.Error.WriteLine($"{clock.Elapsed.TotalSeconds:F0} s, {what}: {failures} of {calls:N0} calls have failed");
    }

    /// <returns>The seconds that its slowest call took.</returns>
    async Task<double> CallAsync(HttpClient client, int key)
    {
        var slowest = 0.0;
        for (int? total = 0; !isOver; Interlocked.Increment(ref calls))
        {
            var began = clock.Elapsed;
            var url = $"http://127.0.0.1:{ports[Random.Shared.GetItems(serving, 1)[0]]}/{key}/total";
            try
            {
                using var response = await client.PostAsJsonAsync(url, new CounterHosts.Addition(1));
                var next = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<int>();
                total = total is null || next == total + 1 ? next : throw new InvalidDataException($"{next} came after {total}");
            }
            catch (Exception error) when (error is HttpRequestException or InvalidDataException or TaskCanceledException)
            {
                Console.Error.WriteLine($"{url}: {error.Message}");
                Interlocked.Increment(ref failures);
                total = null;
            }
            var seconds = (clock.Elapsed - began).TotalSeconds;
            if (seconds > SlowSeconds) Console.Error.WriteLine($"{began.TotalSeconds:F0} s: a call for key {key} takes {seconds:F1} s");
            slowest = Math.Max(slowest, seconds);
        }
        return slowest;
    }
}
