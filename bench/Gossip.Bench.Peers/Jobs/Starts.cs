namespace Gossip.Bench.Peers.Jobs;

/// <summary>The jobs that have started in this process.</summary>
static class Starts
{
    static long count, lastAt;

    public static void Count()
    {
        Volatile.Write(ref lastAt, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        Interlocked.Increment(ref count);
    }

    /// <summary>Their number, and the Unix milliseconds of the last.</summary>
    public static string Report() => $"{Volatile.Read(ref count)} {Volatile.Read(ref lastAt)}";
}
