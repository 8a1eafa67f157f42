namespace Gossip.Bench.Peers;

/// <summary>Owns the processes and directories of one benchmark, and removes them at its end.</summary>
sealed class BenchRun(BenchOptions options) : IDisposable
{
    public const int Hosts = 3;

    readonly Stack<Action> cleanups = [];

    /// <summary>This program as it was built at an earlier commit, or null.</summary>
    public static string? Baseline => Environment.GetEnvironmentVariable("BASELINE_PEERS");

    public BenchOptions Options => options;

    /// <summary>Another build of this program for the hosts that start from now on, or null.</summary>
    public string? Program { get; set; }

    /// <summary>The count for a real run, or the one for <c>--quick</c>.</summary>
    public int Count(int full, int quick) => options.IsQuick ? quick : full;

    /// <summary>Under <c>TMPDIR</c>, which must be on a real disk for the durable writes to count.</summary>
    public string NewDirectory()
    {
        var directory = Directory.CreateTempSubdirectory("gossip-peers-");
        OnDispose(() => directory.Delete(recursive: true));
        return directory.FullName;
    }

    public HostProcess Start(string kind, params string[] args)
    {
        var host = new HostProcess(kind, args, Program);
        OnDispose(host.Dispose);
        return host;
    }

    /// <summary>Starts the hosts together, and waits until each has printed <c>ready</c>.</summary>
    public async Task<HostProcess[]> StartAllAsync(string kind, IEnumerable<string[]> argsOfEach)
    {
        var hosts = argsOfEach.Select(args => Start(kind, args)).ToArray();
        await Task.WhenAll(hosts.Select(host => host.WaitForAsync("ready")));
        return hosts;
    }

    public void OnDispose(Action cleanup)
    {
        lock (cleanups) cleanups.Push(cleanup);
    }

    /// <summary>Also called between the two sides of a benchmark, so that they never share the processors.</summary>
    public void Dispose()
    {
        lock (cleanups)
            while (cleanups.TryPop(out var cleanup)) cleanup();
    }
}
