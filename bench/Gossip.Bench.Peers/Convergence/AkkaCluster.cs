using System.Diagnostics;
using System.Threading.Channels;
using Gossip.Cli.Demo;

namespace Gossip.Bench.Peers.Convergence;

/// <summary>Processes that each run <see cref="AkkaDataHost"/>, used through their standard input and output.</summary>
sealed class AkkaCluster(BenchRun run, int size) : PeerCluster(run, size)
{
    readonly int[] ports = FreePorts.Take(size);
    readonly Channel<int>[] counts = [.. Enumerable.Range(0, size).Select(_ => Channel.CreateUnbounded<int>())];
    readonly Action<int>?[] watchers = new Action<int>?[size];

    public override async Task<int> CountMembersAsync(int node)
    {
        Processes[node].StandardInput.WriteLine("members");
        return await counts[node].Reader.ReadAsync();
    }

    public override Task WatchAsync(int node, Action<int> seen)
    {
        watchers[node] = seen;
        return Task.CompletedTask;
    }

    public override Task WriteAsync(int node, int number)
    {
        Processes[node].StandardInput.WriteLine($"write {number} {Value()}");
        return Task.CompletedTask;
    }

    public override void Disconnect() => Array.Clear(watchers);

    protected override ProcessStartInfo Command(int node) => HostProcess.Command("akka-data", [$"{ports[node]}", $"{ports[0]}"]);

    protected override void OnOutput(int node, string line)
    {
        if (line.Split(' ') is ["members", var count]) counts[node].Writer.TryWrite(int.Parse(count));
        else if (line.Split(' ') is ["seen", var number]) watchers[node]?.Invoke(int.Parse(number));
    }
}
