using System.Buffers.Binary;
using Gossip.Core.Primitives;

namespace Gossip.Networking.Tracking;

/// <summary>The headers of a TCP segment in an IPv4 packet.</summary>
/// <param name="Header">The TCP header with its options.</param>
sealed record TcpSegment(Flow Flow, byte[] Header)
{
    public const byte Protocol = 6;
    const int IpLength = 20, TcpLength = 20, SequenceAt = 4, LengthAt = 12, FlagsAt = 13, ChecksumAt = 16;
    const byte Syn = 2, Reset = 4, Ack = 16;

    public bool IsSyn => (Header[FlagsAt] & Syn) != 0;
    public bool IsReset => (Header[FlagsAt] & Reset) != 0;

    public static TcpSegment SynAck(Flow flow)
    {
        var header = new byte[TcpLength];
        header[LengthAt] = TcpLength / 4 << 4;
        header[FlagsAt] = Syn | Ack;
        return new TcpSegment(flow, header);
    }

    /// <summary>Null for any other packet.</summary>
    public static TcpSegment? Read(ReadOnlySpan<byte> packet)
    {
        if (packet.Length < IpLength || packet[0] >> 4 != 4 || packet[9] != Protocol) return null;
        var tcp = packet[Math.Min(packet.Length, 4 * (packet[0] & 15))..];
        var length = tcp.Length < TcpLength ? 0 : 4 * (tcp[LengthAt] >> 4);
        if (length < TcpLength || length > tcp.Length) return null;
        var flow = new Flow(
            new Ipv4(BinaryPrimitives.ReadUInt32BigEndian(packet[12..])), BinaryPrimitives.ReadUInt16BigEndian(tcp),
            new Ipv4(BinaryPrimitives.ReadUInt32BigEndian(packet[16..])), BinaryPrimitives.ReadUInt16BigEndian(tcp[2..]));
        return new TcpSegment(flow, tcp[..length].ToArray());
    }

    /// <summary>What its sender would send as a keep-alive: no data, at a sequence number that was already used.</summary>
    public TcpSegment ToKeepAlive()
    {
        byte[] header = [.. Header];
        var sequence = header.AsSpan(SequenceAt);
        BinaryPrimitives.WriteUInt32BigEndian(sequence, unchecked(BinaryPrimitives.ReadUInt32BigEndian(sequence) - 1));
        header[FlagsAt] = Ack;
        return this with { Header = header };
    }

    /// <summary>For a raw socket, which fills in the IP header's length and checksum.</summary>
    public byte[] ToPacket()
    {
        const byte VersionAndLength = 0x45, TimeToLive = 64;
        byte[] packet = [VersionAndLength, .. new byte[7], TimeToLive, Protocol, .. new byte[10], .. Header];
        var tcp = packet.AsSpan(IpLength);
        BinaryPrimitives.WriteUInt32BigEndian(packet.AsSpan(12), Flow.Source.Value);
        BinaryPrimitives.WriteUInt32BigEndian(packet.AsSpan(16), Flow.Destination.Value);
        BinaryPrimitives.WriteUInt16BigEndian(tcp, Flow.SourcePort);
        BinaryPrimitives.WriteUInt16BigEndian(tcp[2..], Flow.DestinationPort);
        BinaryPrimitives.WriteUInt16BigEndian(tcp[ChecksumAt..], 0);

        // The checksum also covers the protocol, the length and both addresses.
        var sum = Protocol + tcp.Length;
        for (var at = 12; at < packet.Length; at += 2) sum += BinaryPrimitives.ReadUInt16BigEndian(packet.AsSpan(at));
        while (sum > ushort.MaxValue) sum = (sum & ushort.MaxValue) + (sum >> 16);
        BinaryPrimitives.WriteUInt16BigEndian(tcp[ChecksumAt..], (ushort)(ushort.MaxValue - sum));
        return packet;
    }
}
