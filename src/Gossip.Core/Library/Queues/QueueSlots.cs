using System.Numerics;
using Gossip.Core.Primitives;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>
/// A set of a queue's 64 slots. An item's id or user's key decides its slot for good, and slot s belongs to shard s mod the number of
/// shards. So that number can change like any other placement.
/// </summary>
readonly record struct QueueSlots(ulong Bits)
{
    public const int Total = 64;

    public static readonly QueueSlots None, All = new(ulong.MaxValue);

    public bool IsEmpty => Bits == 0;

    public int Count => BitOperations.PopCount(Bits);

    public int First => BitOperations.TrailingZeroCount(Bits);

    /// <summary>How many <see cref="WriteUnlessAll"/> writes.</summary>
    public int Fields => this == All ? 0 : 1;

    public static int SlotOf(string id) => (int)(StableHash.Of(id) % Total);

    public static QueueSlots Of(int slot) => new(1UL << slot);

    /// <summary>Names an item's slot in a message only if its id does not tell it.</summary>
    public static QueueSlots UnlessImplied(int slot, string id) => slot == SlotOf(id) ? All : Of(slot);

    public static QueueSlots operator |(QueueSlots a, QueueSlots b) => new(a.Bits | b.Bits);

    public static QueueSlots operator &(QueueSlots a, QueueSlots b) => new(a.Bits & b.Bits);

    public static QueueSlots operator -(QueueSlots a, QueueSlots b) => new(a.Bits & ~b.Bits);

    public bool Has(int slot) => (Bits >> slot & 1) != 0;

    public bool Covers(QueueSlots other) => (other - this).IsEmpty;

    public bool Overlaps(QueueSlots other) => !(this & other).IsEmpty;

    /// <summary>A message about all slots leaves the field out.</summary>
    public void WriteUnlessAll(ref MessagePackWriter writer)
    {
        if (this != All) writer.Write(Bits);
    }

    /// <param name="left">The fields that have not been read.</param>
    public static QueueSlots ReadIfSent(ref MessagePackReader reader, ref int left)
    {
        if (left == 0) return All;
        left--;
        return new QueueSlots(reader.ReadUInt64());
    }

    /// <summary>The last two fields of a message. The flag is written only if it is set, and then so are the slots.</summary>
    public void WriteWithFlag(ref MessagePackWriter writer, bool flag)
    {
        if (flag || this != All) writer.Write(Bits);
        if (flag) writer.Write(true);
    }
}
