using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Tables;

/// <summary>Consecutive keys of a workload's slots, at most one chunk of them.</summary>
readonly record struct SlotRange(SlotKey First, int Count)
{
    public SlotKey this[int index] => new(unchecked(First.Value + (ulong)index));

    public bool Contains(SlotKey key) => unchecked(key.Value - First.Value) < (ulong)Count;

    /// <summary>Null unless the key comes next.</summary>
    public SlotRange? TryAppend(SlotKey key) => key == this[Count] && Count < Chunk.Size ? this with { Count = Count + 1 } : null;

    /// <param name="keys">Rising.</param>
    public static List<SlotRange> Covering(IEnumerable<SlotKey> keys)
    {
        var ranges = new List<SlotRange>();
        foreach (var key in keys)
        {
            if (ranges is [.., var last] && last.TryAppend(key) is { } longer) ranges[^1] = longer;
            else ranges.Add(new SlotRange(key, 1));
        }
        return ranges;
    }

    /// <summary>Two fields of the array around it.</summary>
    public static void Write(ref MessagePackWriter writer, SlotRange range)
    {
        writer.Write(range.First.Value);
        writer.Write(range.Count);
    }

    public static SlotRange Read(ref MessagePackReader reader)
    {
        var range = new SlotRange(new SlotKey(reader.ReadUInt64()), (int)Codec.ReadUpTo(ref reader, Chunk.Size, "slots.count"));
        return range.Count > 0 ? range : throw Codec.Bad("slots.count", "is zero");
    }
}
