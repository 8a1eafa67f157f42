using System.Buffers.Binary;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Node.Runtimes;

/// <summary>A container's log from a pod that has been removed.</summary>
/// <param name="Lines">A <see cref="StampedLog"/>.</param>
sealed record LastLog(WallTime EndedAt, ReadOnlyMemory<byte> Lines)
{
    public const int HeaderBytes = sizeof(long), MaxBytes = HeaderBytes + StampedLog.MaxBytes;

    /// <summary>Null for too few bytes: no log, or a file that a power cut has left empty.</summary>
    public static LastLog? Read(ReadOnlyMemory<byte> bytes) =>
        bytes.Length < HeaderBytes ? null : new(new WallTime(BinaryPrimitives.ReadInt64BigEndian(bytes.Span)), bytes[HeaderBytes..]);

    /// <summary>The form on disk and between nodes: the end in Unix milliseconds, then the lines.</summary>
    public byte[] ToBytes()
    {
        var bytes = new byte[HeaderBytes + Lines.Length];
        BinaryPrimitives.WriteInt64BigEndian(bytes, EndedAt.UnixMilliseconds);
        Lines.CopyTo(bytes.AsMemory(HeaderBytes));
        return bytes;
    }
}

/// <summary>
/// Keeps one <see cref="LastLog"/> for each container of each replica. A replica is a workload's ordinal, whatever its template and
/// run, so the log is found through the pod that has replaced it, and through the one that a rollback has kept. Thread-safe.
/// </summary>
sealed class LastLogs(string dataDirectory, TimeProvider time, long maxBytes = LastLogs.DefaultMaxBytes)
{
    public static readonly TimeSpan Retention = TimeSpan.FromDays(7);

    const long DefaultMaxBytes = 128 << 20;

    /// <summary>Even a short file takes a block, and so their number is bounded too.</summary>
    const long BlockBytes = 4096;

    readonly string directory = Path.Combine(dataDirectory, "last-logs");
    readonly Lock gate = new();
    long savedSinceSweep;

    /// <exception cref="IOException">The disk is full or fails.</exception>
    public void Save(PodId replica, string container, LastLog log)
    {
        lock (gate)
        {
            if (Find(replica, container)?.EndedAt.UnixMilliseconds > log.EndedAt.UnixMilliseconds) return;
            OwnerOnly.CreateFolder(directory);
            OwnerOnly.Write(PathOf(replica, container), log.ToBytes());
            savedSinceSweep += log.Lines.Length + BlockBytes;
            if (savedSinceSweep > maxBytes / 8) Sweep();
        }
    }

    public LastLog? Find(PodId replica, string container)
    {
        var path = PathOf(replica, container);
        lock (gate) return File.Exists(path) ? LastLog.Read(File.ReadAllBytes(path)) : null;
    }

    /// <summary>Removes the expired logs, and the oldest ones until an eighth of the limit is free for the next.</summary>
    public void Sweep()
    {
        lock (gate)
        {
            savedSinceSweep = 0;
            if (!Directory.Exists(directory)) return;
            var room = maxBytes - maxBytes / 8;
            foreach (var file in new DirectoryInfo(directory).GetFiles().OrderByDescending(file => file.LastWriteTimeUtc))
            {
                room -= file.Length + BlockBytes;
                if (room < 0 || time.GetUtcNow() - file.LastWriteTimeUtc > Retention) file.Delete();
            }
        }
    }

    /// <summary>A peer names the container, so the name is hashed and cannot lead out of the directory.</summary>
    string PathOf(PodId replica, string container) =>
        Path.Combine(directory, FormattableString.Invariant($"{replica.Workload}-{replica.Key}-{StableHash.Of(container):x16}"));
}
