using System.Buffers.Binary;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Networking.Paths;

/// <summary>
/// The start of a probe. A request is padded to its size. The response is this header alone, so each end tests its own direction, and
/// nothing is amplified.
/// </summary>
/// <param name="Target">The node that is to respond.</param>
/// <param name="Stamp">The time of sending, scrambled, so that only someone who has seen the request can forge its response.</param>
sealed record ProbePacket(bool IsResponse, PathKind Kind, bool IsFromMachine, ushort Size, NodeId Target, long Stamp)
{
    public const int Length = 22;

    const byte Version = 1, ResponseFlag = 1, MachineFlag = 2;

    /// <summary>Null for anything else.</summary>
    public static ProbePacket? Read(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < Length || bytes is not [(byte)'G', Version, var flags, <= (byte)PathKind.Relay and var kind, ..]) return null;
        return new ProbePacket(
            (flags & ResponseFlag) != 0, (PathKind)kind, (flags & MachineFlag) != 0, BinaryPrimitives.ReadUInt16BigEndian(bytes[4..]),
            new NodeId(BinaryPrimitives.ReadUInt64BigEndian(bytes[6..])), BinaryPrimitives.ReadInt64BigEndian(bytes[14..]));
    }

    public byte[] ToBytes()
    {
        const int IpAndUdpHeaders = 28;
        var bytes = new byte[IsResponse ? Length : Math.Max(Length, Size - IpAndUdpHeaders)];
        bytes[0] = (byte)'G';
        bytes[1] = Version;
        bytes[2] = (byte)((IsResponse ? ResponseFlag : 0) | (IsFromMachine ? MachineFlag : 0));
        bytes[3] = (byte)Kind;
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(4), Size);
        BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(6), Target.Value);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(14), Stamp);
        return bytes;
    }
}
