using System.Text;
using Gossip.Core.Replication;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.State;

/// <summary>A key and its value. As a change, an empty value deletes the key.</summary>
readonly record struct StateEntry(string Key, ReadOnlyMemory<byte> Value)
{
    public int Size => StateLimits.EntryBytes + Encoding.UTF8.GetByteCount(Key) + Value.Length;

    /// <summary>As many of the first entries as one message carries.</summary>
    public static StateEntry[] Page(IEnumerable<StateEntry> entries)
    {
        var bytes = 0;
        return [.. entries.TakeWhile(entry => (bytes += entry.Size) <= StateLimits.MessageBytes)];
    }

    public static void WriteList(ref MessagePackWriter writer, StateEntry[] entries)
    {
        writer.WriteArrayHeader(2 * entries.Length);
        foreach (var (key, value) in entries)
        {
            writer.Write(key);
            writer.Write(value.Span);
        }
    }

    public static StateEntry[] ReadList(ref MessagePackReader reader)
    {
        var count = Codec.ReadCount(ref reader, 2 * StateLimits.AppendBytes / StateLimits.EntryBytes, "state.entries");
        if (count % 2 != 0) throw Codec.Bad("state.entries", "has a key without a value");
        var entries = new StateEntry[count / 2];
        for (var i = 0; i < entries.Length; i++)
            entries[i] = new StateEntry(
                Codec.ReadText(ref reader, StateRequest.GroupBytes + StateLimits.KeyBytes, "state.key"),
                WireBytes.Read(ref reader, StateLimits.ValueBytes).ToArray());
        return entries;
    }
}

/// <summary>The last change in a copy. An epoch has one owner, who numbers its changes, so copies at one point are equal.</summary>
readonly record struct LogPoint(long Epoch, long Seq)
{
    /// <summary>Of a copy whose content is not known to match any other.</summary>
    public static readonly LogPoint Unknown = new(0, 1);

    public static bool operator <(LogPoint a, LogPoint b) => (a.Epoch, a.Seq).CompareTo((b.Epoch, b.Seq)) < 0;

    public static bool operator >(LogPoint a, LogPoint b) => b < a;

    public static bool operator <=(LogPoint a, LogPoint b) => !(b < a);

    public static bool operator >=(LogPoint a, LogPoint b) => !(a < b);

    public bool Matches(LogPoint other) => this == other && this != Unknown;

    /// <summary>Two fields of the array around it.</summary>
    public void Write(ref MessagePackWriter writer)
    {
        writer.Write(Epoch);
        writer.Write(Seq);
    }

    public static LogPoint Read(ref MessagePackReader reader) => new(ReadNumber(ref reader), ReadNumber(ref reader));

    /// <summary>Small enough to count on from.</summary>
    public static long ReadNumber(ref MessagePackReader reader) => (long)Codec.ReadUpTo(ref reader, long.MaxValue / 2, "state.number");
}
