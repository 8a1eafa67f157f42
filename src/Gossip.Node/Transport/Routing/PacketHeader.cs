using System.Buffers.Binary;
using Gossip.Core.Primitives;

namespace Gossip.Node.Transport.Routing;

/// <summary>The values are the wire format. An unknown kind is ignored.</summary>
enum PacketKind : byte
{
    Datagram = 1,

    /// <summary>A stream id, then one Lidgren packet.</summary>
    Stream = 2,

    /// <summary>A stream id: the sender does not have that stream.</summary>
    StreamReset = 3,

    /// <summary>A stream id: the receiver sends a reset if it does not have that stream.</summary>
    StreamCheck = 4,

    /// <summary>A nonce, which the <see cref="Pong"/> returns by the same path.</summary>
    Ping = 5,
    Pong = 6,

    /// <summary>A node and an address: another node has that address, so this one must take a different one.</summary>
    AddressTaken = 7,

    /// <summary>The response to a <see cref="Hello"/>; its header says it all. One byte: 1 if it responds to another of its kind.</summary>
    Seen = 8,

    /// <summary>A <see cref="CallRequest"/>: the receiver opens a TCP connection to the sender.</summary>
    Call = 9,

    /// <summary>A <see cref="CallRequest"/> with the port from which the receiver of a call is connecting.</summary>
    Calling = 10,
}

enum Hop : byte { Direct = 0, ToRelay = 1, FromRelay = 2 }

/// <summary>What precedes every packet, inside its seal. 19 bytes with IPv4.</summary>
/// <param name="Node">The sender's random id, which tells apart two nodes with the same private address.</param>
/// <param name="From">The sender's address in the cluster. Behind NAT, packets come from another endpoint.</param>
/// <param name="Other">
/// Direct: the endpoint that it was sent to. To a relay: the final receiver's address. From a relay: the sender's endpoint, as the relay
/// saw it.
/// </param>
readonly record struct PacketHeader(PacketKind Kind, Hop Hop, uint Node, NodeAddress From, NodeAddress Other)
{
    /// <returns>The number of bytes written.</returns>
    public int Write(Span<byte> into)
    {
        into[0] = (byte)((int)Hop << 6 | (int)Kind);
        BinaryPrimitives.WriteUInt32LittleEndian(into[1..], Node);
        var length = 5 + WriteAddress(From, into[5..]);
        return length + WriteAddress(Other, into[length..]);
    }

    /// <summary>Removes the header from the start of the packet.</summary>
    public static bool TryRead(ref ReadOnlySpan<byte> packet, out PacketHeader header)
    {
        header = default;
        if (packet.Length < 5 || packet[0] >> 6 > (int)Hop.FromRelay) return false;
        var (first, node) = (packet[0], BinaryPrimitives.ReadUInt32LittleEndian(packet[1..]));
        packet = packet[5..];
        if (!TryReadAddress(ref packet, out var from) || !TryReadAddress(ref packet, out var other)) return false;
        header = new PacketHeader((PacketKind)(first & 63), (Hop)(first >> 6), node, from, other);
        return true;
    }

    /// <summary>The length of the IP address, the port, and the IP address.</summary>
    public static int WriteAddress(NodeAddress address, Span<byte> into)
    {
        into[0] = address.IsV4 ? (byte)4 : (byte)16;
        BinaryPrimitives.WriteUInt16LittleEndian(into[1..], address.Port);
        if (address.IsV4) BinaryPrimitives.WriteUInt32LittleEndian(into[3..], (uint)address.Low);
        else
        {
            BinaryPrimitives.WriteUInt64LittleEndian(into[3..], address.High);
            BinaryPrimitives.WriteUInt64LittleEndian(into[11..], address.Low);
        }
        return 3 + into[0];
    }

    public static bool TryReadAddress(ref ReadOnlySpan<byte> from, out NodeAddress address)
    {
        address = default;
        if (from is not [4 or 16, ..] || from.Length < 3 + from[0]) return false;
        var port = BinaryPrimitives.ReadUInt16LittleEndian(from[1..]);
        address = from[0] == 4
            ? NodeAddress.V4(BinaryPrimitives.ReadUInt32LittleEndian(from[3..]), port)
            : new NodeAddress(
                BinaryPrimitives.ReadUInt64LittleEndian(from[3..]), BinaryPrimitives.ReadUInt64LittleEndian(from[11..]), port);
        from = from[(3 + from[0])..];
        return true;
    }
}
