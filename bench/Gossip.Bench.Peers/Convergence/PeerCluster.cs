using System.Diagnostics;

namespace Gossip.Bench.Peers.Convergence;

/// <summary>A cluster of one system, as its clients see it. Every call uses a connection that stays open.</summary>
abstract class PeerCluster(BenchRun run, int size)
{
    /// <summary>The bytes of a written value.</summary>
    public const int ValueBytes = 300;

    readonly string?[] lastErrors = new string?[size];

    public int Size => size;

    /// <summary>The processes that have been started, in the order of the nodes.</summary>
    public List<Process> Processes { get; } = [];

    protected BenchRun Run => run;

    /// <summary>Starts the next node, which joins through the first.</summary>
    public void StartNode()
    {
        var (node, start) = (Processes.Count, Command(Processes.Count));
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        var process = Process.Start(start)!;
        Processes.Add(process);
        run.OnDispose(() =>
        {
            process.Kill();
            process.WaitForExit();
        });
        Follow(process.StandardOutput, line => OnOutput(node, line));
        Follow(process.StandardError, line => lastErrors[node] = line);
    }

    /// <exception cref="IOException">The node's process has exited.</exception>
    public void CheckRuns(int node)
    {
        if (Processes[node].HasExited) throw new IOException($"node {node} exited with {Processes[node].ExitCode}: {lastErrors[node]}");
    }

    /// <summary>How many members the node does not count as failed, itself included. 0 if it does not listen yet.</summary>
    public abstract Task<int> CountMembersAsync(int node);

    /// <summary>Returns once the watch is open. <paramref name="seen"/> gets the number of each write that reaches the node.</summary>
    public abstract Task WatchAsync(int node, Action<int> seen);

    public abstract Task WriteAsync(int node, int number);

    /// <summary>Closes the connections of this program, so that they add nothing to an idle node.</summary>
    public abstract void Disconnect();

    protected abstract ProcessStartInfo Command(int node);

    protected virtual void OnOutput(int node, string line)
    {
    }

    /// <summary>Random text, because serf compresses its messages.</summary>
    protected static string Value() =>
        Random.Shared.GetString("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789", ValueBytes);

    /// <summary>On a thread of its own: reading a pipe blocks, and the pool's threads take the measurements.</summary>
    static void Follow(StreamReader output, Action<string> onLine) => new Thread(() =>
    {
        while (output.ReadLine() is { } line) onLine(line);
    })
    { IsBackground = true }.Start();
}
