using System.Runtime.InteropServices;

namespace Gossip.Cli;

/// <summary>
/// Gives memory back that the start or a burst of requests left behind. A heap is collected when somebody allocates, so a node that has
/// become quiet keeps what it grew to.
/// </summary>
sealed partial class IdleMemory : IDisposable
{
    static readonly TimeSpan FirstLook = TimeSpan.FromSeconds(10), LookEvery = TimeSpan.FromSeconds(15);

    /// <summary>Between two looks; what a quiet node allocates for its gossip is a tenth of it.</summary>
    const long QuietBytes = 8 << 20;

    /// <summary>Allocated since the last collection. Less is not worth one, which stops the process for up to some 100 ms.</summary>
    const long WorthBytes = 32 << 20;

    /// <summary>The API releases its caches about a minute after their last use, which allocates nothing.</summary>
    const int LooksUntilSecond = 5;

    readonly Timer timer;
    long allocated, collectedAt = -WorthBytes; // the start counts as a burst
    int looksLeft;

    public IdleMemory() => timer = new Timer(_ => Look(), null, FirstLook, LookEvery);

    public void Dispose() => timer.Dispose();

    void Look()
    {
        var total = GC.GetTotalAllocatedBytes();
        var isQuiet = total - allocated < QuietBytes;
        allocated = total;
        if (!isQuiet) return;
        if (total - collectedAt >= WorthBytes) looksLeft = LooksUntilSecond;
        else if (looksLeft == 0 || --looksLeft > 0) return;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        collectedAt = total;
        if (OperatingSystem.IsLinux()) TrimNativeHeap();
    }

    /// <summary>The C library keeps what the JIT compiler and TLS have freed. Only glibc can be told to return it.</summary>
    static void TrimNativeHeap()
    {
        try
        {
            _ = MallocTrim(0);
        }
        catch (Exception missing) when (missing is EntryPointNotFoundException or DllNotFoundException)
        {
            // Another C library.
        }
    }

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int MallocTrim(nuint keep);
}
