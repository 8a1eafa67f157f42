using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>The numbers are on the wire.</summary>
enum RejoinState : byte
{
    /// <summary>Hosts that may have newer data are missing.</summary>
    Waiting,

    /// <summary>It misses no host itself, but one of its peers may.</summary>
    Complete,

    /// <summary>It acts on its queues.</summary>
    Current,
}

/// <summary>How far the sender is with its <see cref="QueueRejoin"/>.</summary>
/// <param name="WantsResponse">The sender needs the receiver's state.</param>
readonly record struct RejoinReport(RejoinState State, bool WantsResponse) : IWireMessage<RejoinReport>
{
    const int Fields = 2;

    public static MessageKind Kind => MessageKind.RejoinReport;

    public static void Write(ref MessagePackWriter writer, in RejoinReport message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write((byte)message.State);
        writer.Write(message.WantsResponse);
    }

    public static RejoinReport Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(RejoinReport));
        var state = (RejoinState)Codec.ReadUpTo(ref reader, (ulong)RejoinState.Current, "rejoin.state");
        var message = new RejoinReport(state, reader.ReadBoolean());
        Codec.SkipRest(ref reader, fields - Fields);
        return message;
    }
}
