using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Membership;

/// <summary>Precedes the record of a node that has joined or moved, so that members accept it before gossip tells them of it.</summary>
/// <param name="Target">Another node may have the member's address by now.</param>
/// <param name="Cluster">The sender's cluster id; 0 for none.</param>
readonly record struct Greeting(NodeId Target, ulong Cluster) : IWireMessage<Greeting>
{
    public static MessageKind Kind => MessageKind.Greeting;

    public static void Write(ref MessagePackWriter writer, in Greeting message)
    {
        writer.WriteArrayHeader(2);
        writer.Write(message.Target.Value);
        writer.Write(message.Cluster);
    }

    public static Greeting Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 2, "greeting");
        var message = new Greeting(new NodeId(reader.ReadUInt64()), reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - 2);
        return message;
    }
}
