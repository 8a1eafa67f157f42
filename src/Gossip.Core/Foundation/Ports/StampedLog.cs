using System.Buffers;
using System.Globalization;
using System.Text;
using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>The end of a log that was copied from a runtime. Each line begins with its time, as RFC 3339, and a space.</summary>
static class StampedLog
{
    public const int MaxLines = 10_000, MaxBytes = 1 << 20;

    /// <summary>What a runtime is asked for.</summary>
    public static readonly LogQuery Query = new(Tail: MaxLines, Timestamps: true);

    const byte LineFeed = (byte)'\n';

    /// <summary>At most <see cref="MaxBytes"/> from the end, in whole lines. A single longer line loses its end.</summary>
    public static ReadOnlySpan<byte> Trim(ReadOnlySpan<byte> log)
    {
        if (log.Length <= MaxBytes) return log;
        var lastLine = LastLines(log, 1);
        if (lastLine.Length >= MaxBytes) return lastLine[..MaxBytes];
        var end = log[^(MaxBytes + 1)..];
        return end[(end.IndexOf(LineFeed) + 1)..];
    }

    /// <summary>Null for an empty log.</summary>
    public static WallTime? TimeOfLastLine(ReadOnlySpan<byte> log) => TimeOf(LastLines(log, 1), out _);

    /// <summary>What a runtime would have written for the query.</summary>
    public static ReadOnlyMemory<byte> Select(ReadOnlySpan<byte> log, LogQuery query)
    {
        var selected = new ArrayBufferWriter<byte>();
        var rest = query.Tail is { } count ? LastLines(log, count) : log;
        while (!rest.IsEmpty)
        {
            var end = rest.IndexOf(LineFeed);
            var line = end < 0 ? rest : rest[..(end + 1)];
            rest = rest[line.Length..];
            var time = TimeOf(line, out var textStart);
            if (time?.UnixMilliseconds < query.Since?.UnixMilliseconds) continue;
            selected.Write(query.Timestamps ? line : line[textStart..]);
        }
        return selected.WrittenMemory;
    }

    static ReadOnlySpan<byte> LastLines(ReadOnlySpan<byte> log, int count)
    {
        var start = log.Length;
        for (var left = count; left > 0 && start > 0; left--) start = log[..(start - 1)].LastIndexOf(LineFeed) + 1;
        return log[start..];
    }

    static WallTime? TimeOf(ReadOnlySpan<byte> line, out int textStart)
    {
        textStart = line.IndexOf((byte)' ') + 1;
        var stamp = Encoding.ASCII.GetString(line[..textStart]);
        if (DateTimeOffset.TryParse(stamp, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time))
            return new WallTime(time.ToUnixTimeMilliseconds());
        textStart = 0;
        return null;
    }
}
