using System.Diagnostics;

namespace Gossip.Bench.Peers.Kubernetes.Placement;

/// <summary>Records the stacks of processes with <c>perf</c>, until it is disposed of.</summary>
sealed class Profiler(Process perf) : IAsyncDisposable
{
    public static async Task<Profiler> StartAsync(string file, IReadOnlyCollection<long> processes)
    {
        // A JIT compiler names its symbol file after the process's id in the cluster's PID namespace, so perf runs there too.
        var ids = processes.Select(id =>
            File.ReadLines($"/proc/{id}/status").Single(line => line.StartsWith("NSpid:", StringComparison.Ordinal)).Split('\t')[^1]);
        string[] args =
        [
            "--target", $"{processes.First()}", "--pid", "--mount",
            "perf", "record", "-q", "-e", "cpu-clock", "-F", "499", "-g", "-o", file, "-p", string.Join(',', ids),
            "--", "cat", // perf records until this ends, which it does with its input
        ];
        var perf = Process.Start(new ProcessStartInfo("nsenter", args) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        await perf.StandardInput.WriteLineAsync("started");
        await perf.StandardOutput.ReadLineAsync();
        return new(perf);
    }

    public async ValueTask DisposeAsync()
    {
        perf.StandardInput.Close();
        await perf.WaitForExitAsync();
        perf.Dispose();
    }
}
