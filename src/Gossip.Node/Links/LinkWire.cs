using System.Buffers.Binary;
using Gossip.Node.Streams;

namespace Gossip.Node.Links;

/// <summary>What a stream is for. It is the kind of the stream's first message.</summary>
enum LinkService : byte { Http = 1, Hold = 2 }

enum PacketType : byte
{
    /// <summary>The server's first packet, with its <see cref="LinkedApp.Identity"/>.</summary>
    Welcome = 1,

    /// <summary>The start of a message that does not fit a frame.</summary>
    Fragment = 2,

    Message = 3,

    /// <summary>A message that ends its stream in both directions.</summary>
    LastMessage = 4,

    /// <summary>The reader has taken so many more bytes.</summary>
    Credit = 5,

    /// <summary>The sender has given up the stream.</summary>
    Reset = 6,

    /// <summary>The server has not acted on the stream, and never will.</summary>
    Refused = 7,

    /// <summary>The server stops, and refuses all streams after this one.</summary>
    GoAway = 8,

    Heartbeat = 9,
}

/// <param name="Kind">Of a message. Its meaning is up to the stream's service.</param>
readonly record struct PacketHeader(long Stream, PacketType Type, byte Kind = 0);

/// <summary>A frame holds whole packets: stream (8 bytes), type, kind, length (2 bytes) and body. Numbers are little-endian.</summary>
static class LinkWire
{
    public const int MaxFrame = SealedConnection.Data;
    public const int HeaderLength = 12;
    public const int MaxBody = MaxFrame - HeaderLength;

    /// <summary>The largest messages are HTTP headers, of which Kestrel takes 32 KiB by default.</summary>
    public const int MaxMessage = 16 << 20;

    /// <summary>What a stream may send ahead of its reader: 250 MB/s at a round trip of 1 ms.</summary>
    public const int Window = 256 << 10;

    /// <returns>The number of bytes written.</returns>
    public static int Write(PacketHeader header, ReadOnlySpan<byte> body, Span<byte> into)
    {
        BinaryPrimitives.WriteInt64LittleEndian(into, header.Stream);
        into[8] = (byte)header.Type;
        into[9] = header.Kind;
        BinaryPrimitives.WriteUInt16LittleEndian(into[10..], (ushort)body.Length);
        body.CopyTo(into[HeaderLength..]);
        return HeaderLength + body.Length;
    }

    /// <summary>Takes the first packet off the frame.</summary>
    public static PacketHeader Read(ref ReadOnlySpan<byte> frame, out ReadOnlySpan<byte> body)
    {
        var end = frame.Length < HeaderLength ? HeaderLength : HeaderLength + BinaryPrimitives.ReadUInt16LittleEndian(frame[10..]);
        if (end > frame.Length) throw new ConnectionLost("the other host sent a truncated packet");
        var header = new PacketHeader(BinaryPrimitives.ReadInt64LittleEndian(frame), (PacketType)frame[8], frame[9]);
        body = frame[HeaderLength..end];
        frame = frame[end..];
        return header;
    }
}
