using System.Buffers.Binary;
using Gossip.Core.Wire;

namespace Gossip.Node.Transport.Fallback;

/// <summary>The fallback's own messages. Each is an envelope from nobody and without messages, so a node without it ignores them.</summary>
static class FallbackWire
{
    /// <summary>The first frame of a connection whose other frames are datagrams.</summary>
    public static ReadOnlySpan<byte> Preamble => "\0\0\0\0\0\0\0\0DATAGRAM"u8;

    public static ReadOnlySpan<byte> EchoRequest => "\0\0\0\0\0\0\0\0UDP?"u8;

    public static ReadOnlySpan<byte> EchoResponse => "\0\0\0\0\0\0\0\0UDP!"u8;

    public static byte[] Write(ReadOnlySpan<byte> prefix, uint token)
    {
        var datagram = new byte[Limits.EnvelopeHeader];
        prefix.CopyTo(datagram);
        BinaryPrimitives.WriteUInt32LittleEndian(datagram.AsSpan(prefix.Length), token);
        return datagram;
    }

    /// <returns>The token; null if the datagram is something else.</returns>
    public static uint? Read(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> datagram) =>
        datagram.Length == Limits.EnvelopeHeader && datagram.StartsWith(prefix)
            ? BinaryPrimitives.ReadUInt32LittleEndian(datagram[prefix.Length..])
            : null;
}
