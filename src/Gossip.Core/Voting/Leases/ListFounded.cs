using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Leases;

/// <summary>
/// From the founder of a voter list to each of its first voters: the list is younger than this boot of yours, so you have forgotten no
/// grant under it.
/// </summary>
readonly record struct ListFounded(Uid Row, ulong Boot) : IWireMessage<ListFounded>
{
    public static MessageKind Kind => MessageKind.ListFounded;

    public static void Write(ref MessagePackWriter writer, in ListFounded message)
    {
        writer.WriteArrayHeader(3);
        writer.Write(message.Row.Birth.Writer.Value);
        writer.Write(message.Row.Birth.Seq);
        writer.Write(message.Boot);
    }

    public static ListFounded Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 3, "founded");
        var founded = new ListFounded(new Uid(reader.ReadUInt64(), reader.ReadUInt64()), reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - 3);
        return founded;
    }
}
