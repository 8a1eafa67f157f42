using System.IO.MemoryMappedFiles;

namespace Gossip.Bench.Peers.Queues;

/// <summary>Counters in memory that all processes of a benchmark share, so that knowing the backlog costs no system a message.</summary>
sealed unsafe class SharedCounts : IDisposable
{
    const int Bytes = 2 * sizeof(long);

    readonly MemoryMappedViewAccessor view;
    readonly long* counts;

    public SharedCounts(string path)
    {
        var file = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
        using var map = MemoryMappedFile.CreateFromFile(
            file, null, Bytes, MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, leaveOpen: false);
        view = map.CreateViewAccessor();
        counts = (long*)view.SafeMemoryMappedViewHandle.DangerousGetHandle();
    }

    /// <summary>Enqueues that were acknowledged.</summary>
    public long Enqueued => Volatile.Read(ref counts[0]);

    /// <summary>Runs of the handler that have ended.</summary>
    public long Done => Volatile.Read(ref counts[1]);

    public long Open => Enqueued - Done;

    public void CountEnqueued() => Interlocked.Increment(ref counts[0]);

    public void CountDone() => Interlocked.Increment(ref counts[1]);

    public void Dispose() => view.Dispose();
}
