using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Scheduling;

/// <summary>The limits of the auction's messages, and the forms that they share.</summary>
static class AuctionCodec
{
    /// <summary>Pods in one round. An award of all of them to one node takes 50 bytes each, well within a frame.</summary>
    public const int MaxPods = 16_384;

    public delegate void ItemWriter<T>(ref MessagePackWriter writer, in T item);

    public delegate T ItemReader<T>(ref MessagePackReader reader);

    public static void WriteList<T>(ref MessagePackWriter writer, ImmutableArray<T> items, ItemWriter<T> write)
    {
        writer.WriteArrayHeader(items.Length);
        foreach (var item in items) write(ref writer, item);
    }

    public static ImmutableArray<T> ReadList<T>(ref MessagePackReader reader, string field, ItemReader<T> read)
    {
        var count = Codec.ReadCount(ref reader, MaxPods, field);
        if (count == 0) return [];
        var items = ImmutableArray.CreateBuilder<T>(count);
        while (items.Count < count) items.Add(read(ref reader));
        return items.MoveToImmutable();
    }

    public static int ReadScore(ref MessagePackReader reader, string field) => (int)Codec.ReadUpTo(ref reader, Scoring.BidGreatest, field);

    public static void WriteUid(ref MessagePackWriter writer, in Uid uid)
    {
        writer.WriteArrayHeader(2);
        writer.Write(uid.Birth.Writer.Value);
        writer.Write(uid.Birth.Seq);
    }

    public static Uid ReadUid(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 2, "uid");
        var uid = new Uid(reader.ReadUInt64(), reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - 2);
        return uid;
    }

    /// <summary>Five fields of the array around it.</summary>
    public static void WriteCost(ref MessagePackWriter writer, PreemptionCost cost)
    {
        writer.Write(cost.Violations);
        writer.Write(cost.Greatest);
        writer.Write(cost.Sum);
        writer.Write(cost.Victims);
        writer.Write(cost.Since.Value);
    }

    public static PreemptionCost ReadCost(ref MessagePackReader reader)
    {
        var cost = new PreemptionCost(
            reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt64(), reader.ReadInt32(), new Stamp(reader.ReadUInt64()));
        return cost.Violations < 0 || cost.Victims < cost.Violations || cost.Sum < 0 ? throw Codec.Bad("bid.evicts", "is negative") : cost;
    }
}
