using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Registers;

/// <summary>From a voter to a <see cref="VoteWitness"/>: remember this count, which is on my disk.</summary>
/// <param name="Start">The sender's start id, which the response repeats.</param>
/// <param name="Count">0 only asks for the stored one.</param>
readonly record struct VoteCount(ulong Start, ulong Count) : IWireMessage<VoteCount>
{
    public static MessageKind Kind => MessageKind.VoteCount;

    public static void Write(ref MessagePackWriter writer, in VoteCount message)
    {
        writer.WriteArrayHeader(2);
        writer.Write(message.Start);
        writer.Write(message.Count);
    }

    public static VoteCount Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 2, "voteCount");
        var message = new VoteCount(reader.ReadUInt64(), reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - 2);
        return message;
    }
}

/// <summary>The greatest <see cref="VoteCount"/> that the sender has stored for the receiver.</summary>
/// <param name="List">The version of the sender's voter list.</param>
readonly record struct VoteCountAck(ulong Start, ulong Count, uint List) : IWireMessage<VoteCountAck>
{
    public static MessageKind Kind => MessageKind.VoteCountAck;

    public static void Write(ref MessagePackWriter writer, in VoteCountAck message)
    {
        writer.WriteArrayHeader(3);
        writer.Write(message.Start);
        writer.Write(message.Count);
        writer.Write(message.List);
    }

    public static VoteCountAck Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 3, "voteCountAck");
        var message = new VoteCountAck(reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadUInt32());
        Codec.SkipRest(ref reader, fields - 3);
        return message;
    }
}
