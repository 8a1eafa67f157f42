using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Gossip.Volumes.Peers;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Replication;

/// <summary>
/// Makes a replica equal to the owner's image while pods write. New writes reach both already, so a byte either ends equal anyway or
/// stands still, and comparing hashes misses no difference. QEMU then copies the chunks that differ, each before it is next written.
/// </summary>
sealed class CatchUp(DataPath path, string image)
{
    /// <summary>Chunks in one frame of hashes: 64 MiB.</summary>
    const int Batch = 1024;

    /// <summary>Ranges in one command line.</summary>
    const int MaxRanges = 2000;

    const string Bitmap = "differences", Job = "catch-up";

    static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    public long Copied { get; private set; }
    public long Total { get; private set; }

    /// <summary>The replica's side.</summary>
    public static async Task SendHashesAsync(string image, byte[] key, VolumeChannel owner, CancellationToken cancel)
    {
        foreach (var hashes in Hashes(image, key)) await owner.WriteBytesAsync(MemoryMarshal.AsBytes(hashes.AsSpan()).ToArray(), cancel);
    }

    /// <param name="openHashes">Has the replica hash its image with this key.</param>
    public async Task RunAsync(Func<byte[], Task<VolumeChannel>> openHashes, CancellationToken cancel)
    {
        var monitor = path.Monitor ?? throw new VolumeException($"{ReplicaPrograms.Qemu} does not respond");
        var key = ChunkHasher.NewKey();
        List<(long Offset, long Length)> ranges;
        await using (var replica = await openHashes(key)) ranges = await CompareAsync(key, replica, cancel);

        // QMP cannot set bits of a bitmap. Writes to a device that stores nothing can.
        await monitor.RunAsync("block-dirty-bitmap-add", new() { ["node"] = QemuArguments.Marks, ["name"] = Bitmap }, cancel);
        foreach (var some in ranges.Chunk(MaxRanges)) Mark(some);
        await monitor.RunAsync("block-dirty-bitmap-add",
            new() { ["node"] = QemuArguments.Top, ["name"] = Bitmap, ["disabled"] = true }, cancel);
        var marked = new JsonArray(new JsonObject { ["node"] = QemuArguments.Marks, ["name"] = Bitmap });
        await monitor.RunAsync("block-dirty-bitmap-merge",
            new() { ["node"] = QemuArguments.Top, ["target"] = Bitmap, ["bitmaps"] = marked }, cancel);
        await CopyAsync(monitor, cancel);
        if (Copied < ranges.Sum(range => range.Length)) throw new VolumeException($"QEMU copied only {Copied} bytes");
    }

    static IEnumerable<UInt128[]> Hashes(string image, byte[] key)
    {
        using var hasher = new ChunkHasher(key);
        using var file = File.OpenHandle(image, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        for (long first = 0, count = ChunkHasher.CountIn(RandomAccess.GetLength(file)); first < count; first += Batch)
        {
            var hashes = new UInt128[Math.Min(Batch, count - first)];
            hasher.Hash(file, first, hashes);
            yield return hashes;
        }
    }

    async Task<List<(long Offset, long Length)>> CompareAsync(byte[] key, VolumeChannel replica, CancellationToken cancel)
    {
        List<(long Offset, long Length)> ranges = [];
        var offset = 0L;
        foreach (var own in Hashes(image, key))
        {
            var theirs = MemoryMarshal.Cast<byte, UInt128>((await replica.ReadBytesAsync(cancel)).Span);
            if (theirs.Length != own.Length) throw new VolumeException("the replica has another size");
            for (var i = 0; i < own.Length; i++, offset += ChunkHasher.ChunkBytes)
            {
                if (own[i] == theirs[i]) continue;
                if (i > 0 && own[i - 1] != theirs[i - 1]) ranges[^1] = (ranges[^1].Offset, ranges[^1].Length + ChunkHasher.ChunkBytes);
                else ranges.Add((offset, ChunkHasher.ChunkBytes));
            }
        }
        return ranges;
    }

    void Mark(IEnumerable<(long Offset, long Length)> ranges) => ProgramRunner.Run(
        "env",
        [
            "-C", path.Directory, InstalledPrograms.Find(ReplicaPrograms.QemuIo) ?? ReplicaPrograms.QemuIo, "-f", "raw",
            .. ranges.SelectMany(range => (string[])["-c", FormattableString.Invariant($"write -q -z {range.Offset} {range.Length}")]),
            $"nbd+unix:///{QemuArguments.Marks}?socket={QemuArguments.Writer}.nbd",
        ],
        TimeSpan.FromMinutes(5));

    static async Task StartJobAsync(QemuMonitor monitor, CancellationToken cancel)
    {
        var job = new JsonObject
        {
            ["job-id"] = Job,
            ["device"] = QemuArguments.Top,
            ["target"] = QemuArguments.CatchUpTarget,
            ["sync"] = "bitmap",
            ["bitmap"] = Bitmap,
            ["bitmap-mode"] = "never",
            ["auto-dismiss"] = false,

            // A pod's write waits for a chunk that is in flight. By default there are 64 MiB of those, which a slow link holds for long.
            ["x-perf"] = new JsonObject { ["max-workers"] = 4 },
        };
        try
        {
            await monitor.RunAsync("blockdev-backup", job.DeepClone().AsObject(), cancel);
        }
        catch (VolumeException rejected) when (rejected.Message.Contains("x-perf", StringComparison.Ordinal))
        {
            // QEMU does not promise to keep that option.
            job.Remove("x-perf");
            await monitor.RunAsync("blockdev-backup", job, cancel);
        }
    }

    async Task CopyAsync(QemuMonitor monitor, CancellationToken cancel)
    {
        await StartJobAsync(monitor, cancel);
        while (true)
        {
            var job = (await monitor.RunAsync("query-jobs", [], cancel))[0]!;
            (Copied, Total) = ((long)job["current-progress"]!, (long)job["total-progress"]!);
            if (job["error"] is { } error) throw new VolumeException($"copying failed: {error}");
            if ((string?)job["status"] == "concluded") return;
            await Task.Delay(Poll, cancel);
        }
    }
}
