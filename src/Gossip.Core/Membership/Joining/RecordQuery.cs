using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Membership;

/// <summary>Requests the receiver's own <see cref="MemberRecord"/>. The response shows which member is at an address.</summary>
readonly record struct RecordQuery : IWireMessage<RecordQuery>
{
    public static MessageKind Kind => MessageKind.RecordQuery;

    public static void Write(ref MessagePackWriter writer, in RecordQuery message) => writer.WriteArrayHeader(0);

    public static RecordQuery Read(ref MessagePackReader reader)
    {
        Codec.SkipRest(ref reader, reader.ReadArrayHeader());
        return default;
    }
}
