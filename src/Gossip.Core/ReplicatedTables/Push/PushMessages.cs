using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Replication;

/// <summary>A changed or removed row on its way down the broadcast tree.</summary>
/// <param name="Row">With a removal, the last state of a placement, which says how its pod ended; otherwise null.</param>
/// <param name="End">The receiver forwards the update to the members between itself and this point of the ring.</param>
readonly record struct RowUpdate(Row? Row, RowRemoval? Removal, NodeId End = default)
{
    const int Fields = 3;

    public Uid Uid => Removal?.Uid ?? Row!.Uid;

    public void AppendTo(WireBuffer buffer)
    {
        var writer = new MessagePackWriter(buffer);
        writer.WriteArrayHeader(Fields);
        writer.Write(End.Value);
        if (Row is null) writer.WriteNil();
        else RowCodec.Write(ref writer, Row);
        if (Removal is { } removal) RowRemoval.Write(ref writer, removal);
        else writer.WriteNil();
        writer.Flush();
    }

    /// <summary>Null if its row cannot be read. The reader is then at the next update.</summary>
    public static RowUpdate? TryRead(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "update");
        var end = new NodeId(reader.ReadUInt64());
        var row = reader.TryReadNil() ? null : RowCodec.TryRead(ref reader);
        RowRemoval? removal = reader.TryReadNil() ? null : RowRemoval.Read(ref reader);
        Codec.SkipRest(ref reader, fields - Fields);
        return row is null && removal is null ? null : new RowUpdate(row, removal, end);
    }
}

/// <summary>A batch of updates for one child in the broadcast tree.</summary>
/// <param name="Seq">Identifies the batch for its acknowledgement; 0 if the sender wants none.</param>
/// <param name="Updates">Encoded <see cref="RowUpdate"/>s, one after the other.</param>
readonly record struct RowPush(ulong Seq, ReadOnlyMemory<byte> Updates) : IWireMessage<RowPush>
{
    /// <summary>Bytes of updates in a datagram. The message adds an array header 1, the number 9 and a length 3.</summary>
    public const int MaxDatagramBytes = Limits.DatagramMessage - 13;

    const int Fields = 2;

    public static MessageKind Kind => MessageKind.RowPush;

    /// <summary>The batch and its acknowledgement go over the stream.</summary>
    public bool IsFrame => Updates.Length > MaxDatagramBytes;

    public static void Write(ref MessagePackWriter writer, in RowPush message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Seq);
        writer.Write(message.Updates.Span);
    }

    public static RowPush Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "push");
        var message = new RowPush(reader.ReadUInt64(), WireBytes.Read(ref reader, Limits.FramePayload));
        Codec.SkipRest(ref reader, fields - Fields);
        return message;
    }
}

/// <summary>The receiver of a <see cref="RowPush"/> has it, and takes over the forwarding.</summary>
readonly record struct RowPushAck(ulong Seq) : IWireMessage<RowPushAck>
{
    public static MessageKind Kind => MessageKind.RowPushAck;

    public static void Write(ref MessagePackWriter writer, in RowPushAck message)
    {
        writer.WriteArrayHeader(1);
        writer.Write(message.Seq);
    }

    public static RowPushAck Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 1, "push ack");
        var message = new RowPushAck(reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - 1);
        return message;
    }
}
