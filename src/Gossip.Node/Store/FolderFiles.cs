using System.Buffers.Binary;
using Gossip.Core.Ports;
using Gossip.Core.Upgrades;

namespace Gossip.Node.Store;

/// <summary>The files of a data folder, by name, and what is in them now.</summary>
sealed record FolderFiles(string Folder)
{
    const int MarkerSize = 32;

    public string Log { get; } = Path.Combine(Folder, "log");
    public string Snapshot { get; } = Path.Combine(Folder, "snapshot");
    public string Clean { get; } = Path.Combine(Folder, "clean");
    public string Card { get; } = Path.Combine(Folder, FolderCard.FileName);

    public IEnumerable<string> All => [Log, Snapshot, Clean, Card];

    /// <summary>Null if the directory is not of format 1. Changes nothing.</summary>
    /// <exception cref="StoreFault">It mixes formats in a way that no migration leaves behind.</exception>
    public FormatOneDirectory? ReadFormatOne()
    {
        if (FormatOf(Log, StoreFormat.LogMagic) != 1 && FormatOf(Snapshot, StoreFormat.SnapshotMagic) != 1) return null;
        var snapshot = ReadAll(Snapshot);
        var log = ReadAll(Log);
        if (FormatOneDirectory.IsMixed(snapshot, log))
            throw new StoreFault(
                $"the data directory {Folder} has a snapshot of format 1 and a log of format {StoreFormat.Version}. "
                + $"If you restored files from {Migration.CopyName}, restore the log too");
        return FormatOneDirectory.Read(snapshot, log, ReadAll(Clean), FolderCard.Read(Folder)?.Damage ?? []);
    }

    /// <summary>Reads only the headers, and needs no lock.</summary>
    /// <exception cref="StoreFault">A file has a format that this version can neither read nor migrate.</exception>
    public void RejectUnknownFormat()
    {
        foreach (var format in (ReadOnlySpan<int?>)[
            FormatOf(Log, StoreFormat.LogMagic), FormatOf(Snapshot, StoreFormat.SnapshotMagic), FolderCard.NewerFormat(Folder)])
            if (format is { } other and not 1) throw Unsupported(other);
    }

    /// <summary>Changes nothing.</summary>
    /// <exception cref="StoreFault">Another version of this program wrote them.</exception>
    public StoreFiles Read(out FolderCard? card)
    {
        var (snapshot, log) = (ReadAll(Snapshot), ReadAll(Log));
        var other = StoreFormat.OtherFormat(snapshot, StoreFormat.SnapshotMagic) ?? StoreFormat.OtherFormat(log, StoreFormat.LogMagic);
        if (other is { } digit) throw Unsupported(digit - '0');
        card = FolderCard.Read(Folder);
        return new StoreFiles(snapshot, log, card?.ToStoreCard(), ReadMarker());
    }

    /// <summary>The marker of a clean end: generation, length, and the two numbers that tell this very log from a copy.</summary>
    public byte[] MarkerOf(ulong generation, long length)
    {
        var marker = new byte[MarkerSize];
        BinaryPrimitives.WriteUInt64LittleEndian(marker, generation);
        BinaryPrimitives.WriteInt64LittleEndian(marker.AsSpan(8), length);
        var (identity, change) = Posix.IdentityOf(Log);
        BinaryPrimitives.WriteUInt64LittleEndian(marker.AsSpan(16), identity);
        BinaryPrimitives.WriteUInt64LittleEndian(marker.AsSpan(24), change);
        return marker;
    }

    CleanEnd? ReadMarker()
    {
        var marker = ReadAll(Clean);
        if (marker is not { Length: MarkerSize } || !File.Exists(Log)) return null;
        var (identity, change) = Posix.IdentityOf(Log);
        if (BinaryPrimitives.ReadUInt64LittleEndian(marker.AsSpan(16)) != identity) return null;
        // Elsewhere a restored copy can have the same times. Such a start counts as unclean.
        return new CleanEnd(
            BinaryPrimitives.ReadUInt64LittleEndian(marker), BinaryPrimitives.ReadInt64LittleEndian(marker.AsSpan(8)),
            OperatingSystem.IsLinux() && BinaryPrimitives.ReadUInt64LittleEndian(marker.AsSpan(24)) == change);
    }

    /// <summary>Null if there is no such file.</summary>
    public static byte[]? ReadAll(string path)
    {
        if (!File.Exists(path)) return null;
        // Also while a node writes to it: then the end may look torn.
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        if (file.Length > Array.MaxLength)
            throw new StoreFault($"{path} has {file.Length} bytes, more than Gossip ever writes. Check the path of the data directory");
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    /// <summary>Null for today's format, and for what is no store file.</summary>
    static int? FormatOf(string path, ulong magic)
    {
        if (!File.Exists(path)) return null;
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        Span<byte> header = stackalloc byte[sizeof(ulong)];
        return StoreFormat.OtherFormat(header[..RandomAccess.Read(file, header, 0)], magic) - '0';
    }

    StoreFault Unsupported(int format) => new(
        $"the data directory {Folder} has format {format}, written by another version of Gossip. Version {Releases.Current} reads formats "
        + $"1, {StoreFormat.Version} and {StoreFormat.Partitioned}. Nothing was changed. "
        + $"Run {(format > StoreFormat.Version ? "a newer version" : "that version")}, "
        + "or choose another directory");
}
