using System.Buffers;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Links;

/// <summary>Tests one path. The response has the same size and takes the same route back.</summary>
/// <param name="SentAt">By the prober's clock.</param>
/// <param name="Relay">None for a direct probe.</param>
readonly record struct LinkProbe(LinkPaths Path, Instant SentAt, int Padding = 0, NodeId Relay = default) : IWireMessage<LinkProbe>
{
    /// <summary>Fills a jumbo frame.</summary>
    public const int MaxPadding = 9000;

    /// <summary>Fills a datagram: the other fields take at most 26 bytes.</summary>
    public const int DatagramPadding = Limits.DatagramMessage - 26;

    const int Fields = 6;

    static readonly byte[] Zeros = new byte[MaxPadding];

    public static MessageKind Kind => MessageKind.LinkProbe;

    public bool IsResponse { get; init; }

    /// <summary>The paths that are down for the prober. The peer may not have used them, and so may not know.</summary>
    public LinkPaths Down { get; init; }

    public static void Write(ref MessagePackWriter writer, in LinkProbe message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write((byte)message.Path);
        writer.Write(message.SentAt.Ticks);
        writer.Write(Zeros.AsSpan(0, message.Padding));
        writer.Write(message.Relay.Value);
        writer.Write(message.IsResponse);
        writer.Write((byte)message.Down);
    }

    public static LinkProbe Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "linkProbe");
        var path = (LinkPaths)reader.ReadByte();
        var maxPadding = path switch
        {
            LinkPaths.Datagrams => 0,
            LinkPaths.LargeDatagrams => DatagramPadding,
            LinkPaths.Streams => MaxPadding,
            _ => throw Codec.Bad("linkProbe.path", "unknown"),
        };
        var sentAt = new Instant(reader.ReadInt64());
        var padding = LinkCodec.ReadBytes(ref reader, maxPadding, "linkProbe.padding").Length;
        var probe = new LinkProbe(path, sentAt, padding, new NodeId(reader.ReadUInt64()))
        {
            IsResponse = reader.ReadBoolean(),
            Down = (LinkPaths)reader.ReadByte(),
        };
        Codec.SkipRest(ref reader, fields - Fields);
        return probe;
    }
}

/// <summary>A whole datagram on its way through a third node. Its envelope names the sender.</summary>
readonly record struct Relayed(NodeId To, ReadOnlyMemory<byte> Datagram) : IWireMessage<Relayed>
{
    /// <summary>Passes any network: 576 (minimum IPv4 datagram) - 28 (IP, UDP) - 41 (seal) - 34 (this message and its envelope).</summary>
    public const int MaxBytes = 473;

    const int Fields = 2;

    public static MessageKind Kind => MessageKind.Relayed;

    public static void Write(ref MessagePackWriter writer, in Relayed message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.To.Value);
        writer.Write(message.Datagram.Span);
    }

    public static Relayed Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "relayed");
        var relayed = new Relayed(new NodeId(reader.ReadUInt64()), LinkCodec.ReadBytes(ref reader, MaxBytes, "relayed.datagram"));
        Codec.SkipRest(ref reader, fields - Fields);
        return relayed;
    }
}

/// <summary>Names a tunnel by its sender's boot and clock, so a later one is greater.</summary>
readonly record struct TunnelId(ulong Boot, Instant OpenedAt)
{
    public bool IsAfter(TunnelId other) => Boot != other.Boot ? Boot > other.Boot : OpenedAt > other.OpenedAt;
}

/// <summary>A piece of a frame that cannot go by stream.</summary>
/// <param name="Oldest">The sender repeats no fragment before this one.</param>
readonly record struct Fragment(TunnelId Tunnel, ulong Number, ulong Oldest, bool IsFirst, bool IsLast, ReadOnlyMemory<byte> Bytes)
    : IWireMessage<Fragment>
{
    /// <summary>The other fields take at most 42 bytes.</summary>
    public const int MaxBytes = Relayed.MaxBytes - Limits.EnvelopeHeader - Limits.MessageHeader - 42;

    const int Fields = 7;

    public static MessageKind Kind => MessageKind.Fragment;

    public static void Write(ref MessagePackWriter writer, in Fragment message)
    {
        writer.WriteArrayHeader(Fields);
        LinkCodec.WriteTunnel(ref writer, message.Tunnel);
        writer.Write(message.Number);
        writer.Write(message.Oldest);
        writer.Write(message.IsFirst);
        writer.Write(message.IsLast);
        writer.Write(message.Bytes.Span);
    }

    public static Fragment Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "fragment");
        var fragment = new Fragment(
            LinkCodec.ReadTunnel(ref reader), reader.ReadUInt64(), reader.ReadUInt64(), reader.ReadBoolean(), reader.ReadBoolean(),
            LinkCodec.ReadBytes(ref reader, MaxBytes, "fragment.bytes"));
        Codec.SkipRest(ref reader, fields - Fields);
        return fragment;
    }
}

/// <summary>The fragment <paramref name="Number"/> has arrived, and so have all before <paramref name="Next"/>.</summary>
readonly record struct FragmentAck(TunnelId Tunnel, ulong Number, ulong Next) : IWireMessage<FragmentAck>
{
    const int Fields = 4;

    public static MessageKind Kind => MessageKind.FragmentAck;

    public static void Write(ref MessagePackWriter writer, in FragmentAck message)
    {
        writer.WriteArrayHeader(Fields);
        LinkCodec.WriteTunnel(ref writer, message.Tunnel);
        writer.Write(message.Number);
        writer.Write(message.Next);
    }

    public static FragmentAck Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "fragmentAck");
        var ack = new FragmentAck(LinkCodec.ReadTunnel(ref reader), reader.ReadUInt64(), reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - Fields);
        return ack;
    }
}

static class LinkCodec
{
    public static byte[] ReadBytes(ref MessagePackReader reader, int max, string field)
    {
        Codec.Bound(reader, max + 3, field);
        return reader.ReadBytes() is { } bytes && bytes.Length <= max ? bytes.ToArray() : throw Codec.Bad(field, "missing or too long");
    }

    public static void WriteTunnel(ref MessagePackWriter writer, TunnelId tunnel)
    {
        writer.Write(tunnel.Boot);
        writer.Write(tunnel.OpenedAt.Ticks);
    }

    public static TunnelId ReadTunnel(ref MessagePackReader reader) => new(reader.ReadUInt64(), new Instant(reader.ReadInt64()));
}
