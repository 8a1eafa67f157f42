using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>Items for a home of the queue to store.</summary>
/// <param name="Tenure">Names the sender's time as a home of the same slots, or is 0. With a new one it may have lost everything.</param>
readonly record struct QueuePush(string Queue, ulong Tenure, ulong Number, KeyRange[] Expired, QueueItem[] Items) : IWireMessage<QueuePush>
{
    const int Fields = 5;

    /// <summary>The slots that it is about.</summary>
    public QueueSlots Slots { get; init; } = QueueSlots.All;

    /// <summary>The sender has <see cref="QueueReplica.Complete"/> for the slots, and with this push so has the receiver.</summary>
    public bool IsComplete { get; init; }

    public static MessageKind Kind => MessageKind.QueuePush;

    public static void Write(ref MessagePackWriter writer, in QueuePush message)
    {
        writer.WriteArrayHeader(Fields + (message.IsComplete ? 2 : message.Slots.Fields));
        writer.Write(message.Queue);
        writer.Write(message.Tenure);
        writer.Write(message.Number);
        QueueCodec.WriteList(ref writer, message.Expired);
        QueueCodec.WriteList(ref writer, message.Items);
        message.Slots.WriteWithFlag(ref writer, message.IsComplete);
    }

    public static QueuePush Read(ref MessagePackReader reader)
    {
        var left = Codec.ReadArray(ref reader, Fields, nameof(QueuePush)) - Fields;
        var message = new QueuePush(
            QueueCodec.ReadName(ref reader), reader.ReadUInt64(), reader.ReadUInt64(), QueueCodec.ReadList<KeyRange>(ref reader),
            QueueCodec.ReadList<QueueItem>(ref reader));
        message = message with { Slots = QueueSlots.ReadIfSent(ref reader, ref left), IsComplete = left-- > 0 && reader.ReadBoolean() };
        Codec.SkipRest(ref reader, left);
        return message;
    }
}

/// <summary>The push is on the sender's disk.</summary>
/// <param name="Tenure">0 if the sender is not a home of all the slots, and has stored nothing.</param>
readonly record struct QueuePushAck(string Queue, ulong Tenure, ulong Number) : IWireMessage<QueuePushAck>
{
    const int Fields = 3;

    /// <summary>With more items, the sender could not work off its backlog.</summary>
    public bool IsFull { get; init; }

    /// <summary>The sender's <see cref="QueuePlacement.Hash"/> when the push arrived; 0 from release 0.6.</summary>
    public ulong Homes { get; init; }

    public static MessageKind Kind => MessageKind.QueuePushAck;

    public static void Write(ref MessagePackWriter writer, in QueuePushAck message)
    {
        writer.WriteArrayHeader(Fields + (message.Homes != 0 ? 2 : message.IsFull ? 1 : 0));
        writer.Write(message.Queue);
        writer.Write(message.Tenure);
        writer.Write(message.Number);
        if (message.IsFull || message.Homes != 0) writer.Write(message.IsFull);
        if (message.Homes != 0) writer.Write(message.Homes);
    }

    public static QueuePushAck Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(QueuePushAck));
        var message = new QueuePushAck(QueueCodec.ReadName(ref reader), reader.ReadUInt64(), reader.ReadUInt64())
        {
            IsFull = fields > Fields && reader.ReadBoolean(),
            Homes = fields > Fields + 1 ? reader.ReadUInt64() : 0,
        };
        Codec.SkipRest(ref reader, fields - Fields - 2);
        return message;
    }
}

/// <summary>A new owner asks whether the receiver has items that it has not handed over.</summary>
readonly record struct QueueProbe(string Queue, ulong Tenure, ulong Number) : IWireMessage<QueueProbe>
{
    const int Fields = 3;

    /// <summary>The slots that it is about.</summary>
    public QueueSlots Slots { get; init; } = QueueSlots.All;

    /// <summary>The receiver responds in any case, with a <see cref="HostView"/>.</summary>
    public bool WantsView { get; init; }

    /// <summary>The processes that the owner knows to have exited, so that the proof outlasts it. Sent only with the flag.</summary>
    public QueuePeer[] Exited { get; init; } = [];

    public static MessageKind Kind => MessageKind.QueueProbe;

    public static void Write(ref MessagePackWriter writer, in QueueProbe message)
    {
        writer.WriteArrayHeader(Fields + (message.WantsView ? 3 : message.Slots.Fields));
        writer.Write(message.Queue);
        writer.Write(message.Tenure);
        writer.Write(message.Number);
        message.Slots.WriteWithFlag(ref writer, message.WantsView);
        if (message.WantsView) QueueCodec.WriteList(ref writer, message.Exited);
    }

    public static QueueProbe Read(ref MessagePackReader reader)
    {
        var left = Codec.ReadArray(ref reader, Fields, nameof(QueueProbe)) - Fields;
        var message = new QueueProbe(QueueCodec.ReadName(ref reader), reader.ReadUInt64(), reader.ReadUInt64());
        message = message with { Slots = QueueSlots.ReadIfSent(ref reader, ref left), WantsView = left-- > 0 && reader.ReadBoolean() };
        if (left-- > 0) message = message with { Exited = QueueCodec.ReadList<QueuePeer>(ref reader) };
        Codec.SkipRest(ref reader, left);
        return message;
    }
}

/// <summary>The response to a probe, if the sender has nothing left to hand over, or was asked for its view.</summary>
readonly record struct QueueDrained(string Queue, ulong Number) : IWireMessage<QueueDrained>
{
    const int Fields = 2;

    public HostView? View { get; init; }

    public static MessageKind Kind => MessageKind.QueueDrained;

    public static void Write(ref MessagePackWriter writer, in QueueDrained message)
    {
        writer.WriteArrayHeader(message.View is null ? Fields : Fields + 1);
        writer.Write(message.Queue);
        writer.Write(message.Number);
        message.View?.Write(ref writer);
    }

    public static QueueDrained Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(QueueDrained));
        var message = new QueueDrained(QueueCodec.ReadName(ref reader), reader.ReadUInt64())
        {
            View = fields > Fields ? HostView.Read(ref reader) : null,
        };
        Codec.SkipRest(ref reader, fields - Fields - 1);
        return message;
    }
}
