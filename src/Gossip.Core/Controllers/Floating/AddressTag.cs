using System.Buffers.Binary;
using Gossip.Core.Primitives;

namespace Gossip.Core.Floating;

/// <summary>
/// A claim as it follows an ARP announcement, where other machines see only padding. It reaches nodes that gossip cannot. It is not
/// authenticated: whoever can forge it can take the address with plain ARP as well.
/// </summary>
static class AddressTag
{
    const int NodeAt = 2, EpochAt = 10, PenaltyAt = 14, ServicesAt = 16, FlagsAt = 18, Length = 19;
    const int Isolated = 1, Quorum = 2;

    static ReadOnlySpan<byte> Marker => "Gs"u8;

    public static byte[] Write(NodeId holder, in AddressClaim claim)
    {
        var tag = new byte[Length];
        var reach = claim.Reach;
        Marker.CopyTo(tag);
        BinaryPrimitives.WriteUInt64BigEndian(tag.AsSpan(NodeAt), holder.Value);
        BinaryPrimitives.WriteUInt32BigEndian(tag.AsSpan(EpochAt), (uint)Math.Min(claim.Epoch, uint.MaxValue));
        BinaryPrimitives.WriteUInt16BigEndian(tag.AsSpan(PenaltyAt), (ushort)claim.Penalty);
        BinaryPrimitives.WriteUInt16BigEndian(tag.AsSpan(ServicesAt), reach.Services);
        tag[FlagsAt] = (byte)((claim.WasIsolated ? Isolated : 0) | (reach.HasQuorum ? Quorum : 0));
        return tag;
    }

    /// <summary>Null for the announcement of a machine that is no node.</summary>
    public static (NodeId Node, AddressClaim Claim)? Read(Ipv4 address, ReadOnlySpan<byte> tag)
    {
        if (tag.Length < Length || !tag.StartsWith(Marker)) return null;
        var epoch = BinaryPrimitives.ReadUInt32BigEndian(tag[EpochAt..]);
        var penalty = BinaryPrimitives.ReadUInt16BigEndian(tag[PenaltyAt..]);
        var reach = new AddressReach(BinaryPrimitives.ReadUInt16BigEndian(tag[ServicesAt..]), (tag[FlagsAt] & Quorum) != 0);
        var claim = new AddressClaim(address, epoch, penalty, (tag[FlagsAt] & Isolated) != 0) { Reach = reach };
        return (new NodeId(BinaryPrimitives.ReadUInt64BigEndian(tag[NodeAt..])), claim);
    }
}
