using System.Buffers;
using System.Buffers.Binary;

namespace Gossip.AspNetCore;

/// <summary>Passes on only whole messages of a gRPC response. A client that has half of one reports Internal, whatever follows.</summary>
sealed class GrpcMessages(IBufferWriter<byte> client)
{
    /// <summary>A flag for compression, and the length.</summary>
    const int PrefixBytes = 5;

    /// <summary>By default, clients reject a larger message. It is passed on as it arrives.</summary>
    const int MaxHeldBytes = PrefixBytes + (4 << 20);

    readonly byte[] prefix = new byte[PrefixBytes];
    ArrayBufferWriter<byte>? held;
    long received, length;

    /// <summary>Whether the client has no part of an incomplete message.</summary>
    public bool IsAtBoundary => received == (held?.WrittenCount ?? 0);

    public void Write(ReadOnlySpan<byte> data)
    {
        while (!data.IsEmpty)
        {
            var isInPrefix = received < PrefixBytes;
            var part = data[..(int)Math.Min(data.Length, (isInPrefix ? PrefixBytes : length) - received)];
            data = data[part.Length..];
            if (isInPrefix) part.CopyTo(prefix.AsSpan((int)received));
            received += part.Length;
            if (received == PrefixBytes) length = PrefixBytes + (long)BinaryPrimitives.ReadUInt32BigEndian(prefix.AsSpan(1));

            var isComplete = received == length;
            if (isComplete || length > MaxHeldBytes)
            {
                Release();
                client.Write(part);
            }
            else (held ??= new()).Write(part);
            if (isComplete) received = length = 0;
        }
    }

    /// <summary>Passes on what is held back.</summary>
    public void Release()
    {
        if (held is null) return;
        client.Write(held.WrittenSpan);
        // An idle stream must not keep the memory of its largest message.
        if (held.Capacity > ushort.MaxValue) held = null;
        else held.ResetWrittenCount();
    }
}
