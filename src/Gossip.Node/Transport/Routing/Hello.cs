using System.Buffers.Binary;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;

namespace Gossip.Node.Transport.Routing;

/// <summary>
/// A plain datagram that asks "at which endpoint do you see me?". It is an envelope from nobody and without messages.
/// In place of the boot number it has a mark and the sender's <see cref="PacketHeader.Node"/>.
/// </summary>
static class Hello
{
    public const int Length = Limits.EnvelopeHeader;

    static ReadOnlySpan<byte> Prefix => "\0\0\0\0\0\0\0\0NAT?"u8;

    public static void Write(uint node, Span<byte> into)
    {
        Prefix.CopyTo(into);
        BinaryPrimitives.WriteUInt32LittleEndian(into[Prefix.Length..], node);
    }

    public static bool Is(ReadOnlySpan<byte> datagram) => datagram.Length == Length && datagram.StartsWith(Prefix);

    public static uint NodeOf(ReadOnlySpan<byte> hello) => BinaryPrimitives.ReadUInt32LittleEndian(hello[Prefix.Length..]);
}

/// <summary>What hellos have shown about one address.</summary>
sealed class HelloState
{
    public long SentAt { get; set; } = Route.Never;

    /// <summary>A plain datagram or a response came from there, so a node is at that very address.</summary>
    public bool IsPresent { get; set; }

    /// <summary>Hellos without a response since it was known to be present.</summary>
    public int Ignored { get; set; }

    /// <summary>The address that this node had when the last response came.</summary>
    public NodeAddress? AnsweredFor { get; set; }

    /// <summary>The node there, if it understands routed packets.</summary>
    public uint? Node { get; set; }

    /// <summary>The router needs a route to it, perhaps only as a relay.</summary>
    public bool IsWanted { get; set; }
}
