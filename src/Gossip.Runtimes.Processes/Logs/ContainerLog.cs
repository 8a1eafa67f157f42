using Gossip.Core.Primitives;
using Gossip.Runtimes.Processes.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Runtimes.Processes.Logs;

/// <summary>
/// The output of a running attempt. A process beside the container appends to the file, so that it grows
/// while the node is down. What is over the limit is given back to the disk at the file's head, by punching a hole:
/// offsets stay as they are, and the writer loses no line. What a reader has yet to read is kept for longer; if it falls too far
/// behind, the lines that it misses are counted before they go.
/// </summary>
/// <remarks>Thread-safe.</remarks>
sealed class ContainerLog : IDisposable
{
    public const long DefaultLimit = 10 << 20; // Kubernetes' containerLogMaxSize
    const long TooLong = 1L << 40; // an ext4 file ends at 16 TiB; a flood of a GB/s gets here in a quarter of an hour
    const int MaxLagInLimits = 5; // the kubelet keeps five files of that size

    readonly List<LogCursor> cursors = [];
    readonly Lock gate = new();
    readonly FileStream stream;
    readonly SafeFileHandle file;
    readonly LogTimes times;
    readonly long limit;
    long seen, kept;
    TaskCompletionSource? grown;
    bool closed;

    public ContainerLog(string path, string timesPath, long limit)
    {
        (Path, this.limit, times) = (path, limit, new LogTimes(timesPath));
        stream = OwnerOnly.Open(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        file = stream.SafeFileHandle;
        times.Open();
        (seen, kept) = (times.Last.Offset, Libc.FirstData(file));
        // What came while no node looked came at the latest when the file was last written.
        Look(new WallTime(new DateTimeOffset(File.GetLastWriteTimeUtc(file)).ToUnixTimeMilliseconds()));
    }

    public string Path { get; }

    /// <summary>Nothing more will come.</summary>
    public bool IsClosed
    {
        get
        {
            lock (gate) return closed;
        }
    }

    public LogMark LastMark
    {
        get
        {
            lock (gate) return times.Last;
        }
    }

    /// <summary>Completes when more is there than at this moment, or nothing more will come.</summary>
    public Task Grown
    {
        get
        {
            lock (gate) return closed ? Task.CompletedTask : (grown ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Notes what came since the last look, and when; bounds the file.</summary>
    /// <returns>Whether anything came.</returns>
    public bool Look(WallTime now)
    {
        lock (gate)
        {
            if (closed) return false;
            var size = RandomAccess.GetLength(file);
            if (size == seen) return false;
            if (size < seen) StartOver(wasTruncated: true);
            times.Add(new LogMark(size, now));
            seen = size;
            if (seen - kept > limit) Bound();
            grown?.SetResult();
            grown = null;
            return true;
        }
    }

    /// <summary>Keeps the log for a reader until <see cref="Release"/>.</summary>
    /// <param name="open">Finds the reader's start; nothing is dropped meanwhile.</param>
    public LogCursor Hold(Func<LogCursor> open)
    {
        lock (gate)
        {
            cursors.Add(open());
            return cursors[^1];
        }
    }

    /// <inheritdoc cref="LogCursor.Read"/>
    public LogChunk Read(LogCursor cursor, Memory<byte> buffer, long end)
    {
        lock (gate)
        {
            if (!closed && RandomAccess.GetLength(file) < seen) StartOver(wasTruncated: true); // or the next look would, a second time
            return cursor.Read(buffer, end);
        }
    }

    public void Release(LogCursor cursor)
    {
        lock (gate)
        {
            cursors.Remove(cursor);
            if (!closed && seen - kept > limit) Bound();
        }
    }

    void Bound()
    {
        var cut = seen - limit / 2;
        foreach (var cursor in cursors)
            if (seen - cursor.Position > MaxLagInLimits * limit) cursor.SkipTo(cut);
        foreach (var cursor in cursors) cut = Math.Min(cut, cursor.Position);
        cut = cut / Libc.HoleAlignment * Libc.HoleAlignment;
        if (cut <= kept) return;
        if (seen > TooLong || !Libc.PunchHole(file, cut))
        {
            // This file system knows no holes: what was said so far is lost. The second pass counts what came during the first.
            for (var pass = 0; pass < 2; pass++)
                foreach (var cursor in cursors) cursor.SkipTo(RandomAccess.GetLength(file));
            RandomAccess.SetLength(file, 0);
            StartOver(wasTruncated: false);
            return;
        }
        times.Forget(cut);
        kept = cut;
    }

    void StartOver(bool wasTruncated)
    {
        times.Clear();
        (seen, kept) = (0, 0);
        foreach (var cursor in cursors) cursor.StartOver(wasTruncated);
    }

    public void Dispose()
    {
        lock (gate)
        {
            if (closed) return;
            closed = true;
            grown?.TrySetResult();
            stream.Dispose();
        }
    }
}
