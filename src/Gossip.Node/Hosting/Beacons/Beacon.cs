using System.Buffers.Binary;
using Gossip.Core.Primitives;
using Gossip.Node.Sealing;
using Gossip.Node.Transport;

namespace Gossip.Node.Beacons;

/// <summary>
/// Announces a node to the local network. On the wire it is a random nonce, a tag and ciphertext of a fixed length. It has no cluster tag
/// or key id, so a listener without the key cannot even tell which beacons belong together.
/// </summary>
/// <param name="SentAt">Milliseconds since 1970. Compared with the same sender's earlier beacons, never with the receiver's clock.</param>
/// <param name="IsQuery">The sender has just started, and wants beacons now.</param>
readonly record struct Beacon(NodeAddress Address, TransportKind Transport, long SentAt, bool IsQuery)
{
    const int Length = FrameWire.Hello + 10; // the address, transport 1, query 1, time 8

    public byte[] Seal(Keyring keyring, string cluster)
    {
        Span<byte> text = stackalloc byte[Length];
        FrameWire.WriteHello(Address, text);
        (text[FrameWire.Hello], text[FrameWire.Hello + 1]) = ((byte)Transport, IsQuery ? (byte)1 : (byte)0);
        BinaryPrimitives.WriteInt64LittleEndian(text[(FrameWire.Hello + 2)..], SentAt);
        return SealedBytes.Close(keyring, Purpose(cluster), text)[SealedBytes.Mark.Length..];
    }

    /// <summary>Null unless it was sealed with one of the keys, for this cluster. A later release may append fields.</summary>
    public static Beacon? Open(ReadOnlySpan<byte> datagram, Keyring keyring, string cluster) =>
        SealedBytes.TryOpen(keyring, Purpose(cluster), [.. SealedBytes.Mark, .. datagram]) is { Length: >= Length } text
            ? new Beacon(
                FrameWire.ReadHello(text), (TransportKind)text[FrameWire.Hello],
                BinaryPrimitives.ReadInt64LittleEndian(text.AsSpan(FrameWire.Hello + 2)), text[FrameWire.Hello + 1] == 1)
            : null;

    static string Purpose(string cluster) => $"gossip beacon {cluster}";
}
