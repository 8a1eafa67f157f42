using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Gossip.Bench.Peers.Convergence;

/// <summary>For each node, over a time without clients.</summary>
/// <param name="PrivateMegabytes">Resident memory that no file backs: processes cannot share it, and the kernel cannot drop it.</param>
readonly record struct IdleCost(double CpuPercent, double KilobytesPerSecond, double ResidentMegabytes, double PrivateMegabytes);

/// <summary>The measurements, which are the same for every system.</summary>
static class Measurements
{
    public const int Sigkill = 9, Sigstop = 19;

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50), Timeout = TimeSpan.FromMinutes(3);

    /// <summary>Starts one node, and all others once it responds. The seconds until every node lists them all.</summary>
    public static async Task<double> StartAsync(PeerCluster cluster)
    {
        var clock = Stopwatch.StartNew();
        cluster.StartNode();
        await UntilAsync(cluster, 0, members: 1, PollInterval / 5);
        while (cluster.Processes.Count < cluster.Size) cluster.StartNode();
        await AgreeAsync(cluster, cluster.Size);
        return clock.Elapsed.TotalSeconds;
    }

    /// <summary>Sends a signal to the last node. The seconds until every other node counts it as failed.</summary>
    public static async Task<double> FailAsync(PeerCluster cluster, int signal)
    {
        var clock = Stopwatch.StartNew();
        if (Kill(cluster.Processes[^1].Id, signal) != 0) throw new IOException("the last node has exited by itself");
        await AgreeAsync(cluster, cluster.Size - 1);
        return clock.Elapsed.TotalSeconds;
    }

    /// <summary>Writes at each node in turn. For each write, the milliseconds from its request until the last watcher has it.</summary>
    public static async Task<double[]> WriteAsync(PeerCluster cluster, int count)
    {
        const int WarmUp = 2;
        var sightings = new ConcurrentDictionary<(int Write, int Node), TaskCompletionSource<long>>();
        TaskCompletionSource<long> Sighting(int write, int node) =>
            sightings.GetOrAdd((write, node), _ => new(TaskCreationOptions.RunContinuationsAsynchronously));
        var nodes = Enumerable.Range(0, cluster.Size).ToArray();
        foreach (var node in nodes)
        {
            await cluster.WatchAsync(node, write => Sighting(write, node).TrySetResult(Stopwatch.GetTimestamp()));
            await cluster.CountMembersAsync(node); // opens the connection for the writes
        }
        var samples = new double[WarmUp + count];
        for (var write = 0; write < samples.Length; write++)
        {
            await Task.Delay(Random.Shared.Next(100, 600)); // so that writes do not fall in step with a system's timers
            var started = Stopwatch.GetTimestamp();
            await cluster.WriteAsync(write % cluster.Size, write);
            var seen = await Task.WhenAll(nodes.Select(node => Sighting(write, node).Task)).WaitAsync(Timeout);
            samples[write] = Stopwatch.GetElapsedTime(started, seen.Max()).TotalMilliseconds;
        }
        cluster.Disconnect();
        return samples[WarmUp..];
    }

    public static async Task<IdleCost> IdleAsync(PeerCluster cluster, TimeSpan settle, TimeSpan window)
    {
        cluster.Disconnect();
        await Task.Delay(settle);
        var (clock, cpu, sent) = (Stopwatch.StartNew(), CpuSeconds(cluster), LoopbackBytes());
        await Task.Delay(window);
        var nodeSeconds = clock.Elapsed.TotalSeconds * cluster.Size;
        var cost = new IdleCost(100 * (CpuSeconds(cluster) - cpu) / nodeSeconds, (LoopbackBytes() - sent) / 1e3 / nodeSeconds,
            ResidentMegabytes(cluster), cluster.Processes.Average(process => StatusBytes(process, "RssAnon:")) / 1e6);
        await AgreeAsync(cluster, cluster.Size); // a cluster that fell apart would look cheap
        return cost;
    }

    public static double ResidentMegabytes(PeerCluster cluster) =>
        cluster.Processes.Average(process => StatusBytes(process, "VmRSS:")) / 1e6;

    /// <summary>
    /// Drops a program from the page cache, so that it is read from disk as after a boot. A file that was just written is cached in
    /// large blocks, which the kernel maps whole and counts as resident.
    /// </summary>
    public static void Uncache(string executable)
    {
        const int DontNeed = 4; // POSIX_FADV_DONTNEED
        using var file = File.OpenHandle(executable);
        var descriptor = (int)file.DangerousGetHandle();
        _ = Fsync(descriptor);
        _ = Fadvise(descriptor, 0, 0, DontNeed);
    }

    /// <summary>Until each of the first nodes has listed that many members.</summary>
    static Task AgreeAsync(PeerCluster cluster, int members) =>
        Task.WhenAll(Enumerable.Range(0, members).Select(node => UntilAsync(cluster, node, members, PollInterval)));

    static async Task UntilAsync(PeerCluster cluster, int node, int members, TimeSpan interval)
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(interval))
        {
            var listed = await cluster.CountMembersAsync(node).WaitAsync(Timeout);
            if (listed == members) return;
            cluster.CheckRuns(node);
            if (clock.Elapsed > Timeout) throw new TimeoutException($"node {node} lists {listed} members, not {members}, after {Timeout}");
        }
    }

    static double CpuSeconds(PeerCluster cluster) => cluster.Processes.Sum(process =>
    {
        process.Refresh();
        return process.TotalProcessorTime.TotalSeconds;
    });

    public static long StatusBytes(Process process, string field) => File.ReadLines($"/proc/{process.Id}/status")
        .Where(line => line.StartsWith(field, StringComparison.Ordinal)).Sum(line => 1024 * long.Parse(line[field.Length..^2]));

    /// <summary>All that was sent in this network namespace, with the packets' headers.</summary>
    public static long LoopbackBytes() => File.ReadLines("/proc/self/net/dev")
        .Select(line => line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries))
        .Where(fields => fields[0] == "lo").Sum(fields => long.Parse(fields[9]));

    [DllImport("libc", EntryPoint = "kill")]
    static extern int Kill(int pid, int signal);

    [DllImport("libc", EntryPoint = "fsync")]
    static extern int Fsync(int descriptor);

    [DllImport("libc", EntryPoint = "posix_fadvise")]
    static extern int Fadvise(int descriptor, long offset, long length, int advice);
}
