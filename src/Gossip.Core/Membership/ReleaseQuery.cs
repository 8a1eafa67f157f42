using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Membership;

/// <summary>
/// Requests the receiver's own <see cref="MemberRecord"/>. Nodes of 0.1.0 drop the release from the records that they relay, so a probe
/// carries this request while the target's release is unknown. They ignore it.
/// </summary>
readonly record struct ReleaseQuery : IWireMessage<ReleaseQuery>
{
    public static MessageKind Kind => MessageKind.ReleaseQuery;

    public static void Write(ref MessagePackWriter writer, in ReleaseQuery message) => writer.WriteArrayHeader(0);

    public static ReleaseQuery Read(ref MessagePackReader reader)
    {
        Codec.SkipRest(ref reader, reader.ReadArrayHeader());
        return default;
    }
}
