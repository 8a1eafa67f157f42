using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>Announces the unfinished items that the sender is about to copy to a home.</summary>
readonly record struct QueueOffer(string Queue, ulong Number, KeyRange[] Keys) : IWireMessage<QueueOffer>
{
    const int Fields = 3;

    /// <summary>The slots that it is about.</summary>
    public QueueSlots Slots { get; init; } = QueueSlots.All;

    public static MessageKind Kind => MessageKind.QueueOffer;

    public static void Write(ref MessagePackWriter writer, in QueueOffer message)
    {
        writer.WriteArrayHeader(Fields + message.Slots.Fields);
        writer.Write(message.Queue);
        writer.Write(message.Number);
        QueueCodec.WriteList(ref writer, message.Keys);
        message.Slots.WriteUnlessAll(ref writer);
    }

    public static QueueOffer Read(ref MessagePackReader reader)
    {
        var left = Codec.ReadArray(ref reader, Fields, nameof(QueueOffer)) - Fields;
        var message = new QueueOffer(
            QueueCodec.ReadName(ref reader), reader.ReadUInt64(), QueueCodec.ReadList<KeyRange>(ref reader));
        message = message with { Slots = QueueSlots.ReadIfSent(ref reader, ref left) };
        Codec.SkipRest(ref reader, left);
        return message;
    }
}

/// <summary>The response to an offer: the items that are on the home's disk already.</summary>
readonly record struct QueueInventory(string Queue, ulong Tenure, ulong Number, KeyRange[] Keys) : IWireMessage<QueueInventory>
{
    const int Fields = 4;

    public static MessageKind Kind => MessageKind.QueueInventory;

    public static void Write(ref MessagePackWriter writer, in QueueInventory message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Queue);
        writer.Write(message.Tenure);
        writer.Write(message.Number);
        QueueCodec.WriteList(ref writer, message.Keys);
    }

    public static QueueInventory Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(QueueInventory));
        var message = new QueueInventory(
            QueueCodec.ReadName(ref reader), reader.ReadUInt64(), reader.ReadUInt64(), QueueCodec.ReadList<KeyRange>(ref reader));
        Codec.SkipRest(ref reader, fields - Fields);
        return message;
    }
}
