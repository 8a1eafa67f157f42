using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Leases;

/// <summary>To the first member on the ring: the sender has met its seeds and knows no voters, so the receiver may found them.</summary>
/// <param name="Members">A hash of the members that the sender sees. It consents only to a founder that sees the same.</param>
readonly record struct FoundingConsent(ulong Members) : IWireMessage<FoundingConsent>
{
    public static MessageKind Kind => MessageKind.FoundingConsent;

    public static void Write(ref MessagePackWriter writer, in FoundingConsent message)
    {
        writer.WriteArrayHeader(1);
        writer.Write(message.Members);
    }

    public static FoundingConsent Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 1, "foundingConsent");
        var message = new FoundingConsent(reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - 1);
        return message;
    }
}
