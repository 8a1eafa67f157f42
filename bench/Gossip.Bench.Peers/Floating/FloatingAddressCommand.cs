using System.CommandLine;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Gossip.Bench.Peers.Kubernetes;
using Gossip.Bench.Peers.Machines;

namespace Gossip.Bench.Peers.Floating;

/// <summary>
/// The <c>floating-address</c> command. The same three machines hold one address of Gossip and one of keepalived, both with default
/// settings, and the same server answers at both.
/// </summary>
static class FloatingAddressCommand
{
    const string Ours = "10.0.0.50", Theirs = "10.0.0.60";
    const int Port = 6443;

    static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    public static Task<int> RunAsync(string[] args)
    {
        var gossip = new Option<FileInfo>("--gossip") { Description = "The executable that scripts/release builds", Required = true };
        var runs = new Option<int>("--runs") { Description = "How often each system's holder is unplugged", DefaultValueFactory = _ => 7 };
        var command = new Command("floating-address", "Measure how long an address is away after its holder is unplugged.")
        {
            gossip.AcceptExistingOnly(), runs,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            if (!KubernetesCommand.HasBridge) return await KubernetesCommand.EnterNamespaceAsync(args, cancel);
            await using var machines = new MachineScript("Floating/keepalived.sh", parsed.GetValue(gossip)!.FullName, Ours, Theirs);
            await machines.UntilReadyAsync();
            await MeasureAsync(parsed.GetValue(runs));
            return 0;
        });
        return new RootCommand { command }.Parse(args).InvokeAsync();
    }

    static async Task MeasureAsync(int runs)
    {
        List<double> ours = [], theirs = [];
        for (var run = 0; run < runs; run++)
        {
            ours.Add(await FailOverAsync(Ours));
            theirs.Add(await FailOverAsync(Theirs));
            Console.Error.WriteLine($"Gossip {ours[^1]:0.00} s, keepalived {theirs[^1]:0.00} s");
        }
        Console.WriteLine(Row.Header);
        foreach (var (what, percent) in ((string, int)[])[("median", 50), ("slowest", 100)])
        {
            Result[] peers = [new("keepalived", Row.Percentile(theirs, percent))];
            var row = new Row($"Holder unplugged until the address answers, {what}", "s", Row.Percentile(ours, percent), peers);
            foreach (var line in row.Markdown()) Console.WriteLine(line);
        }
    }

    /// <returns>Seconds.</returns>
    static async Task<double> FailOverAsync(string address)
    {
        // The last machine to be unplugged rejoins. The random part spreads the cuts over both systems' heartbeat periods.
        await Task.Delay(TimeSpan.FromSeconds(5 + Random.Shared.NextDouble()));
        await UntilConnectsAsync(address);
        var neighbor = await FirstLineAsync("ip", "neighbor", "show", address);
        var holder = neighbor.Split("lladdr 02:00:00:00:00:0")[1][0] - '0';
        await MachineScript.PlugAsync(holder, isIn: false);
        var clock = Stopwatch.StartNew();
        await UntilConnectsAsync(address);
        var seconds = clock.Elapsed.TotalSeconds;
        await MachineScript.PlugAsync(holder, isIn: true);
        return seconds;
    }

    static async Task UntilConnectsAsync(string address)
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < MaxWait;)
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            var attempt = socket.ConnectAsync(IPAddress.Parse(address), Port);
            var pause = Task.Delay(25);
            if (await Task.WhenAny(attempt, pause) == attempt && attempt.IsCompletedSuccessfully) return;
            await pause;
        }
        throw new TimeoutException($"{address} did not answer");
    }

    static async Task<string> FirstLineAsync(string program, params string[] args)
    {
        var start = new ProcessStartInfo(program, args) { RedirectStandardOutput = true };
        start.Environment.Clear(); // no proxies
        using var process = Process.Start(start)!;
        return await process.StandardOutput.ReadLineAsync() ?? "";
    }
}
