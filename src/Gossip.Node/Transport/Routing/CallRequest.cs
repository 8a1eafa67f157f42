using System.Buffers.Binary;

namespace Gossip.Node.Transport.Routing;

/// <summary>The body of a <see cref="PacketKind.Call"/> and of a <see cref="PacketKind.Calling"/>.</summary>
/// <param name="Callee">The <see cref="PacketHeader.Node"/> that is called. A process that has replaced it ignores the call.</param>
/// <param name="Port">The sender's TCP port for a simultaneous open; 0 if the sender is reachable at its address.</param>
readonly record struct CallRequest(ulong Ticket, uint Callee, ushort Port)
{
    const int Length = 8 + 4 + 2;

    public byte[] ToBytes()
    {
        var body = new byte[Length];
        BinaryPrimitives.WriteUInt64LittleEndian(body, Ticket);
        BinaryPrimitives.WriteUInt32LittleEndian(body.AsSpan(8), Callee);
        BinaryPrimitives.WriteUInt16LittleEndian(body.AsSpan(12), Port);
        return body;
    }

    public static bool TryRead(ReadOnlySpan<byte> body, out CallRequest call)
    {
        call = body.Length < Length ? default : new CallRequest(
            BinaryPrimitives.ReadUInt64LittleEndian(body),
            BinaryPrimitives.ReadUInt32LittleEndian(body[8..]),
            BinaryPrimitives.ReadUInt16LittleEndian(body[12..]));
        return body.Length >= Length;
    }
}
