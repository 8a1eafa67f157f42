using System.Collections.Immutable;
using Gossip.Core.Groups;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Shards;

/// <summary>What the hosts of a shard set must agree on before they can share it.</summary>
readonly record struct ShardLayout(int Count, bool IsExclusive)
{
    /// <summary>Two bits each, so a set takes at most 1,024 bytes of a report.</summary>
    public const int MaxCount = 4096;

    /// <summary>For each host: 32 x 1,100 bytes make a report of at most 36 kB.</summary>
    public const int MaxSets = 32;
}

/// <summary>A shard set that a host declares.</summary>
/// <param name="Running">A bit for each shard whose handler has not ended there, from the lowest bit of the first byte.</param>
readonly record struct HostedShards(string Name, ShardLayout Layout, ImmutableArray<byte> Running)
{
    /// <summary>A bit for each shard that kept failing there. Empty if none did.</summary>
    public ImmutableArray<byte> Failed { get; init; } = [];

    public bool HasFailed(int shard) => !Failed.IsEmpty && (Failed[shard >> 3] >> (shard & 7) & 1) == 1;

    public bool Runs(int shard) => (Running[shard >> 3] >> (shard & 7) & 1) == 1;

    public bool RunsAny => Running.AsSpan().ContainsAnyExcept((byte)0);

    public static int BytesFor(int count) => (count + 7) / 8;
}

/// <summary>A host's shard sets, sent to every member until it is acknowledged. The greatest boot and version wins.</summary>
/// <param name="IsLeaving">The host wants no shards, though it may still run some.</param>
sealed record ShardReport(ulong Boot, ulong Version, bool IsLeaving, ImmutableArray<HostedShards> Sets) : IWireMessage<ShardReport>
{
    /// <summary>At 240 bytes each, they fit a frame.</summary>
    public const int MaxBids = 4096;

    public static readonly ImmutableSortedDictionary<string, GroupBid> NoBids =
        ImmutableSortedDictionary.Create<string, GroupBid>(StringComparer.Ordinal);

    const int Fields = 4, SetFields = 4, BidFields = 4, GroupBytes = 80;

    /// <summary>See <see cref="OwnBids.All"/>.</summary>
    public ImmutableSortedDictionary<string, GroupBid> Bids { get; init; } = NoBids;

    public static MessageKind Kind => MessageKind.ShardReport;

    public bool IsNewerThan(ShardReport other) => Boot != other.Boot ? Boot > other.Boot : Version > other.Version;

    public static void Write(ref MessagePackWriter writer, in ShardReport message)
    {
        writer.WriteArrayHeader(message.Bids.IsEmpty ? Fields : Fields + 1);
        writer.Write(message.Boot);
        writer.Write(message.Version);
        writer.Write(message.IsLeaving);
        writer.WriteArrayHeader(message.Sets.Length);
        foreach (var set in message.Sets)
        {
            writer.WriteArrayHeader(set.Failed.IsEmpty ? SetFields : SetFields + 1);
            writer.Write(set.Name);
            writer.Write(set.Layout.Count);
            writer.Write(set.Layout.IsExclusive);
            writer.Write(set.Running.AsSpan());
            if (!set.Failed.IsEmpty) writer.Write(set.Failed.AsSpan());
        }
        if (message.Bids.IsEmpty) return;
        writer.WriteArrayHeader(message.Bids.Count);
        foreach (var (group, bid) in message.Bids)
        {
            writer.WriteArrayHeader(BidFields);
            writer.Write(group);
            writer.Write((byte)bid.Tier);
            writer.Write(bid.Penalty);
            Codec.WriteText(ref writer, bid.Why, Limits.Why);
        }
    }

    public static ShardReport Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "shardReport");
        var (boot, version, isLeaving) = (reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadBoolean());
        var sets = new HostedShards[Codec.ReadCount(ref reader, ShardLayout.MaxSets, "shardReport.sets")];
        for (var i = 0; i < sets.Length; i++) sets[i] = ReadSet(ref reader);
        if (sets.DistinctBy(set => set.Name).Count() < sets.Length) throw Codec.Bad("shardReport.sets", "has a name twice");
        var bids = fields > Fields ? ReadBids(ref reader) : NoBids;
        Codec.SkipRest(ref reader, fields - Fields - 1);
        return new ShardReport(boot, version, isLeaving, [.. sets]) { Bids = bids };
    }

    static ImmutableSortedDictionary<string, GroupBid> ReadBids(ref MessagePackReader reader)
    {
        var bids = NoBids.ToBuilder();
        for (var left = Codec.ReadCount(ref reader, MaxBids, "shardReport.bids"); left > 0; left--)
        {
            var fields = Codec.ReadArray(ref reader, BidFields, "shardReport.bid");
            bids[Codec.ReadText(ref reader, GroupBytes, "shardReport.group")] = new GroupBid(
                (BidTier)Codec.ReadUpTo(ref reader, (ulong)BidTier.Rejected, "shardReport.tier"), reader.ReadUInt16(),
                Codec.ReadText(ref reader, Limits.Why, "shardReport.why"));
            Codec.SkipRest(ref reader, fields - BidFields);
        }
        return bids.ToImmutable();
    }

    static HostedShards ReadSet(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, SetFields, "shardReport.set");
        var name = Codec.ReadText(ref reader, Limits.Label, "shardReport.name");
        var layout = new ShardLayout((int)Codec.ReadUpTo(ref reader, ShardLayout.MaxCount, "shardReport.count"), reader.ReadBoolean());
        var running = ReadBits(ref reader, layout.Count, "shardReport.running");
        var failed = fields > SetFields ? ReadBits(ref reader, layout.Count, "shardReport.failed") : [];
        Codec.SkipRest(ref reader, fields - SetFields - 1);
        return new HostedShards(name, layout, running) { Failed = failed };
    }

    static ImmutableArray<byte> ReadBits(ref MessagePackReader reader, int count, string field) =>
        count > 0 && reader.ReadBytes() is { } bits && bits.Length == HostedShards.BytesFor(count)
            ? [.. System.Buffers.BuffersExtensions.ToArray(bits)]
            : throw Codec.Bad(field, "does not match the count");
}

/// <summary>Acknowledges the <see cref="ShardReport"/> with this boot and version.</summary>
/// <param name="OwnBoot">The sender's: an acknowledgement does not outlast its restart.</param>
/// <param name="OwnVersion">Of the sender's own report; 0 if it has no shard sets.</param>
readonly record struct ShardAck(ulong Boot, ulong Version, ulong OwnBoot, ulong OwnVersion) : IWireMessage<ShardAck>
{
    const int Fields = 4;

    public static MessageKind Kind => MessageKind.ShardAck;

    public static void Write(ref MessagePackWriter writer, in ShardAck message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Boot);
        writer.Write(message.Version);
        writer.Write(message.OwnBoot);
        writer.Write(message.OwnVersion);
    }

    public static ShardAck Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "shardAck");
        var ack = new ShardAck(reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - Fields);
        return ack;
    }
}
