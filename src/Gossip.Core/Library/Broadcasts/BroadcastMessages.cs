using Gossip.Core.Replication;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Broadcasts;

/// <summary>One message for the subscribers of a topic.</summary>
/// <param name="StartId">The sender's process. Numbers start again with each.</param>
/// <param name="Number">Counts the sender's messages of all topics, so that a receiver sees repeats and gaps.</param>
readonly record struct Broadcast(ulong StartId, ulong Number, bool WantsAck, string Topic, ReadOnlyMemory<byte> Body)
    : IWireMessage<Broadcast>
{
    /// <summary>Together they fit a frame.</summary>
    public const int MaxTopicBytes = 1024, MaxBodyBytes = Limits.ObjectBytes;

    const int Fields = 5;

    public static MessageKind Kind => MessageKind.Broadcast;

    /// <summary>Roughly what a message takes in a buffer.</summary>
    public static int SizeOf(string topic, ReadOnlyMemory<byte> body) => 64 + topic.Length + body.Length;

    public static void Write(ref MessagePackWriter writer, in Broadcast message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.StartId);
        writer.Write(message.Number);
        writer.Write(message.WantsAck);
        writer.Write(message.Topic);
        writer.Write(message.Body.Span);
    }

    public static Broadcast Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(Broadcast));
        var message = new Broadcast(
            reader.ReadUInt64(), Codec.ReadUpTo(ref reader, long.MaxValue, "broadcast.number"), reader.ReadBoolean(),
            Codec.ReadText(ref reader, MaxTopicBytes, "broadcast.topic"), WireBytes.Read(ref reader, MaxBodyBytes).ToArray());
        Codec.SkipRest(ref reader, fields - Fields);
        return message;
    }
}

/// <summary>The receiver has read its stream up to this message.</summary>
readonly record struct BroadcastAck(ulong Number) : IWireMessage<BroadcastAck>
{
    const int Fields = 1;

    public static MessageKind Kind => MessageKind.BroadcastAck;

    public static void Write(ref MessagePackWriter writer, in BroadcastAck message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Number);
    }

    public static BroadcastAck Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(BroadcastAck));
        var message = new BroadcastAck(reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - Fields);
        return message;
    }
}
