using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Membership;

/// <summary>Are you there?</summary>
/// <param name="Seq">The prober's number for this probe.</param>
/// <param name="Target">Who should answer: another node may have this address by now.</param>
/// <param name="Digest">The sender's <see cref="MemberTable.Digest"/>.</param>
/// <param name="Origin">Who wants to know; a relay passes the answer on to it.</param>
/// <param name="ByStream">Came as a frame, and is answered by one.</param>
readonly record struct Ping(ulong Seq, NodeId Target, ulong Digest, NodeAddress Origin, bool ByStream) : IWireMessage<Ping>
{
    const int Fields = 7;

    public static MessageKind Kind => MessageKind.Ping;

    /// <summary>
    /// <see cref="MarkOf"/> the target's capacity as the sender knows it; 0 from relays. The target sends its capacity with
    /// the ack unless the mark is right.
    /// </summary>
    public uint KnownCapacity { get; init; }

    public static uint MarkOf(in Capacity capacity) => (uint)StableHash.Mix(capacity.Boot, capacity.Version) | 1;

    public static void Write(ref MessagePackWriter writer, in Ping message)
    {
        writer.WriteArrayHeader(message.KnownCapacity == 0 ? Fields : Fields + 1);
        writer.Write(message.Seq);
        writer.Write(message.Target.Value);
        writer.Write(message.Digest);
        Codec.WriteAddress(ref writer, message.Origin);
        writer.Write(message.ByStream);
        if (message.KnownCapacity != 0) writer.Write(message.KnownCapacity);
    }

    public static Ping Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "ping");
        var ping = new Ping(
            reader.ReadUInt64(), new NodeId(reader.ReadUInt64()), reader.ReadUInt64(), Codec.ReadAddress(ref reader), reader.ReadBoolean());
        var hasMark = fields > Fields && reader.NextMessagePackType == MessagePackType.Integer;
        if (hasMark) ping = ping with { KnownCapacity = (uint)Codec.ReadUpTo(ref reader, uint.MaxValue, "ping.knownCapacity") };
        Codec.SkipRest(ref reader, fields - Fields - (hasMark ? 1 : 0));
        return ping;
    }
}

/// <summary>I am. <paramref name="Node"/> says who, because a relay may have passed it on.</summary>
/// <param name="Wall">The answering node's clock.</param>
readonly record struct Ack(ulong Seq, NodeId Node, ulong Digest, NodeAddress Origin, WallTime Wall) : IWireMessage<Ack>
{
    const int Fields = 7, FieldsLeast = 6;

    /// <summary>The year 10889: what a hybrid stamp can hold.</summary>
    const ulong WallMost = (1UL << 48) - 1;

    public static MessageKind Kind => MessageKind.Ack;

    public static void Write(ref MessagePackWriter writer, in Ack message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Seq);
        writer.Write(message.Node.Value);
        writer.Write(message.Digest);
        Codec.WriteAddress(ref writer, message.Origin);
        writer.Write((ulong)Math.Max(0, message.Wall.UnixMilliseconds));
    }

    public static Ack Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, FieldsLeast, "ack");
        var ack = new Ack(
            reader.ReadUInt64(), new NodeId(reader.ReadUInt64()), reader.ReadUInt64(), Codec.ReadAddress(ref reader),
            new WallTime(fields > FieldsLeast ? (long)Codec.ReadUpTo(ref reader, WallMost, "ack.wall") : 0));
        Codec.SkipRest(ref reader, fields - Fields);
        return ack;
    }
}

/// <summary>It does not answer me: please ask it in my name.</summary>
readonly record struct PingRequest(ulong Seq, NodeId Target, NodeAddress At, NodeAddress Origin) : IWireMessage<PingRequest>
{
    const int Fields = 8;

    public static MessageKind Kind => MessageKind.PingRequest;

    public static void Write(ref MessagePackWriter writer, in PingRequest message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Seq);
        writer.Write(message.Target.Value);
        Codec.WriteAddress(ref writer, message.At);
        Codec.WriteAddress(ref writer, message.Origin);
    }

    public static PingRequest Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "pingRequest");
        var request = new PingRequest(
            reader.ReadUInt64(), new NodeId(reader.ReadUInt64()), Codec.ReadAddress(ref reader), Codec.ReadAddress(ref reader));
        Codec.SkipRest(ref reader, fields - Fields);
        return request;
    }
}

/// <summary>A relay's response to a <see cref="PingRequest"/> whose target did not answer the relay either.</summary>
readonly record struct Nack(ulong Seq, NodeId Target) : IWireMessage<Nack>
{
    const int Fields = 2;

    public static MessageKind Kind => MessageKind.Nack;

    public static void Write(ref MessagePackWriter writer, in Nack message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Seq);
        writer.Write(message.Target.Value);
    }

    public static Nack Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "nack");
        var nack = new Nack(reader.ReadUInt64(), new NodeId(reader.ReadUInt64()));
        Codec.SkipRest(ref reader, fields - Fields);
        return nack;
    }
}
