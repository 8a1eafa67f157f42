namespace Gossip.Cli;

/// <summary>
/// Gives memory back that a burst of requests left behind. A heap is collected when somebody allocates, so a node that has become quiet
/// keeps what it grew to. docs/benchmarks.md has the figures.
/// </summary>
sealed class IdleMemory : IDisposable
{
    static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(15);

    /// <summary>Between two looks; what a quiet node allocates for its gossip is a tenth of it.</summary>
    const long QuietBytes = 8 << 20;

    /// <summary>Less is not worth a collection, which stops the process for some tens of milliseconds.</summary>
    const long WorthBytes = 32 << 20;

    readonly Timer timer;
    long allocated;
    long least; // bytes that the heap had after the last collection of ours

    public IdleMemory() => timer = new Timer(_ => Look(), null, LookEvery, LookEvery);

    public void Dispose() => timer.Dispose();

    void Look()
    {
        var total = GC.GetTotalAllocatedBytes();
        var isQuiet = total - allocated < QuietBytes;
        allocated = total;
        if (!isQuiet || GC.GetGCMemoryInfo().TotalCommittedBytes - least < WorthBytes) return;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        least = GC.GetGCMemoryInfo().TotalCommittedBytes;
    }
}
