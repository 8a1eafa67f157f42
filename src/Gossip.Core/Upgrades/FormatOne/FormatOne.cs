using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using Gossip.Core.Ports;
using Gossip.Core.Replication;

namespace Gossip.Core.Upgrades;

/// <summary>Reads the files of data format 1. What is inside their records has not changed since, only the framing has.</summary>
/// <remarks>
/// A file is a magic number (8 bytes) and a generation (8), then records; a snapshot has one record. A record is its length (4), the
/// CRC-32C of length and payload (4), and the payload. The <c>clean</c> file is the log's generation (8), length (8) and identity (8).
/// All numbers are little-endian.
/// </remarks>
static class FormatOne
{
    const int FileHeader = 16, RecordHeader = 8, CleanSize = 24;
    const byte ArrayOfTwo = 0x92, ArrayOfThree = 0x93; // MessagePack: how every log record of format 1 begins

    /// <param name="TornBytes">An unfinished write at the end, which was never acknowledged.</param>
    /// <param name="Damage">Null if everything that was synced could be read.</param>
    public sealed record Log(ulong Generation, IReadOnlyList<ReadOnlyMemory<byte>> Records, long TornBytes, string? Damage);

    public sealed record Snapshot(ulong Generation, ReadOnlyMemory<byte> Payload);

    /// <param name="magic">Today's, of a log or a snapshot. One flipped bit turns its 3 into a 1, so the second header counts too.</param>
    public static bool Wrote(byte[]? file, ulong magic) =>
        StoreFormat.OtherFormat(file, magic) == '1' && !StoreFormat.TryReadHead(file, magic, out _, out _);

    /// <summary>Null if it is damaged.</summary>
    public static Snapshot? ReadSnapshot(byte[] file) =>
        RecordAt(file, FileHeader, int.MaxValue) is { } payload && FileHeader + RecordHeader + payload.Length == file.Length
            ? new Snapshot(GenerationOf(file), payload)
            : null;

    /// <summary>Null if it is missing, or its header is damaged.</summary>
    /// <remarks>A bad record is a torn end, unless a valid one follows it or the log was closed cleanly after it.</remarks>
    public static Log? ReadLog(byte[]? file, byte[]? clean)
    {
        if (file is not { Length: >= FileHeader } || !Wrote(file, StoreFormat.LogMagic)) return null;
        List<ReadOnlyMemory<byte>> records = [];
        int? firstGap = null;
        var end = FileHeader;
        for (var at = FileHeader; at < file.Length; at++)
        {
            if (!MayBeRecord(file, at) || RecordAt(file, at, StoreFormat.LongestRecord) is not { } record) continue;
            if (at > end) firstGap ??= end;
            records.Add(record);
            end = at + RecordHeader + record.Length;
            at = end - 1;
        }
        if (end < ClosedLength(clean, GenerationOf(file))) firstGap ??= end;
        var damage = firstGap is { } gap ? string.Create(CultureInfo.InvariantCulture, $"the log is damaged at byte {gap}") : null;
        return new Log(GenerationOf(file), records, file.Length - end, damage);
    }

    /// <summary>A cheap test before the checksum, which keeps the search for the next record after a gap fast.</summary>
    static bool MayBeRecord(byte[] file, int at) =>
        file.AsSpan(Math.Min(file.Length, at + RecordHeader))
            is [ArrayOfTwo or ArrayOfThree, >= (byte)JournalKind.Boot and <= (byte)JournalKind.Context, ..];

    static ReadOnlyMemory<byte>? RecordAt(byte[] file, int at, int maxLength)
    {
        if (file.Length - at < RecordHeader) return null;
        var length = BinaryPrimitives.ReadInt32LittleEndian(file.AsSpan(at));
        if (length < 0 || length > maxLength || length > file.Length - at - RecordHeader) return null;
        var payload = file.AsMemory(at + RecordHeader, length);
        var checksum = BitOperations.Crc32C(uint.MaxValue, (uint)length);
        foreach (var each in payload.Span) checksum = BitOperations.Crc32C(checksum, each);
        if (~checksum != BinaryPrimitives.ReadUInt32LittleEndian(file.AsSpan(at + sizeof(int)))) return null;
        return payload;
    }

    static ulong GenerationOf(byte[] file) => BinaryPrimitives.ReadUInt64LittleEndian(file.AsSpan(sizeof(ulong)));

    static long ClosedLength(byte[]? clean, ulong generation) =>
        clean is { Length: CleanSize } && BinaryPrimitives.ReadUInt64LittleEndian(clean) == generation
            ? BinaryPrimitives.ReadInt64LittleEndian(clean.AsSpan(sizeof(ulong)))
            : 0;
}
