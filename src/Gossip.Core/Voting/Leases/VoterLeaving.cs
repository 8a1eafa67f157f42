using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Leases;

/// <summary>From a stopping voter to the others: it will not come back, so the list may shrink below three.</summary>
readonly record struct VoterLeaving(ulong Boot) : IWireMessage<VoterLeaving>
{
    public static MessageKind Kind => MessageKind.VoterLeaving;

    public static void Write(ref MessagePackWriter writer, in VoterLeaving message)
    {
        writer.WriteArrayHeader(1);
        writer.Write(message.Boot);
    }

    public static VoterLeaving Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 1, "voterLeaving");
        var message = new VoterLeaving(reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - 1);
        return message;
    }
}
