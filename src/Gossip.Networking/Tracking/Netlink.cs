using System.Net.Sockets;
using System.Runtime.InteropServices;
using static Gossip.SocketCalls;

namespace Gossip.Networking.Tracking;

/// <summary>Requests to netfilter, and the attributes that they consist of. See netlink(7).</summary>
static class Netlink
{
    const int Family = 16, RawAndCloseOnExec = 3 | 0x8_0000, Netfilter = 12, Inet = 2, Interrupted = 4;
    const int HeaderBytes = 16, NetfilterHeaderBytes = 4, AttributeHeaderBytes = 4;
    const ushort RequestFlag = 1, NestedFlag = 0x8000, KindMask = 0x3FFF, Error = 2, Done = 3;

    /// <summary>The kernel sends a listing in datagrams of at most this size.</summary>
    const int MaxDatagram = 32 * 1024;

    /// <summary>Sends one request about IPv4, and reads the responses to its end.</summary>
    /// <returns>The kernel's error number; 0 for success.</returns>
    public static int Request(ushort kind, ushort flags, byte[] attributes, Action<ReadOnlySpan<byte>>? onResponse = null)
    {
        var descriptor = socket(Family, RawAndCloseOnExec, Netfilter);
        if (descriptor < 0) return Marshal.GetLastPInvokeError();
        using var handle = new SafeSocketHandle(descriptor, ownsHandle: true);
        byte[] request = [.. new byte[HeaderBytes], Inet, 0, 0, 0, .. attributes];
        BitConverter.TryWriteBytes(request, request.Length);
        BitConverter.TryWriteBytes(request.AsSpan(4), kind);
        BitConverter.TryWriteBytes(request.AsSpan(6), (ushort)(flags | RequestFlag));
        if (send(descriptor, request, request.Length, 0) < 0) return Marshal.GetLastPInvokeError();

        Span<byte> buffer = stackalloc byte[MaxDatagram];
        while (true)
        {
            var received = (int)recv(descriptor, buffer, buffer.Length, 0);
            if (received < 0 && Marshal.GetLastPInvokeError() is not Interrupted and var error) return error;
            for (var at = 0; at < received; at += Aligned(BitConverter.ToInt32(buffer[at..])))
            {
                var message = buffer.Slice(at, BitConverter.ToInt32(buffer[at..]));
                if (BitConverter.ToUInt16(message[4..]) is Error or Done) return -BitConverter.ToInt32(message[HeaderBytes..]);
                onResponse?.Invoke(message[(HeaderBytes + NetfilterHeaderBytes)..]);
            }
        }
    }

    public static byte[] Attribute(ushort kind, byte[] value) =>
    [
        .. BitConverter.GetBytes((ushort)(AttributeHeaderBytes + value.Length)), .. BitConverter.GetBytes(kind),
        .. value, .. new byte[Aligned(value.Length) - value.Length],
    ];

    public static byte[] Nested(ushort kind, params byte[][] attributes) =>
        Attribute((ushort)(kind | NestedFlag), [.. attributes.SelectMany(bytes => bytes)]);

    /// <summary>The value of one attribute among several; empty if it is not there.</summary>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> attributes, ushort kind)
    {
        while (attributes.Length >= AttributeHeaderBytes && BitConverter.ToUInt16(attributes) is >= AttributeHeaderBytes and var length)
        {
            if ((BitConverter.ToUInt16(attributes[2..]) & KindMask) == kind) return attributes[AttributeHeaderBytes..length];
            attributes = attributes[Math.Min(Aligned(length), attributes.Length)..];
        }
        return [];
    }

    static int Aligned(int length) => (length + 3) & ~3;
}
