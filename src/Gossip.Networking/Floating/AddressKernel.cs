using System.Buffers.Binary;
using System.ComponentModel;
using System.Runtime.InteropServices;
using Gossip.Core.Primitives;
using Microsoft.Win32.SafeHandles;
using static Gossip.SocketCalls;

namespace Gossip.Networking.Floating;

/// <summary>
/// Adds addresses through rtnetlink(7), and announces them through packet(7). An address is renewed twice a second, which is too often to
/// start <c>ip</c>, and Debian has no <c>arping</c> by default.
/// </summary>
static class AddressKernel
{
    /// <summary>A node that misses five renewals loses the address to another anyway.</summary>
    const uint LifetimeSeconds = 3;

    const int Netlink = 16, Packet = 17, Datagram = 2, Raw = 3, CloseOnExec = 0x8_0000, HeaderBytes = 16;
    const ushort NewAddress = 20, DeleteAddress = 21, RequestAndAck = 5, CreateOrReplace = 0x500;
    const ushort PeerAttribute = 1, LocalAttribute = 2, LifetimeAttribute = 6;

    /// <summary>
    /// A /32 leaves the interface's subnet and source address alone. A preferred lifetime of zero tells every node that the address is not
    /// the machine's own.
    /// </summary>
    /// <returns>What went wrong; empty if nothing did.</returns>
    public static string Renew(Ipv4 address, int device) => Change(
        NewAddress, CreateOrReplace, address, device,
        Attribute(LifetimeAttribute, [.. BitConverter.GetBytes(0), .. BitConverter.GetBytes(LifetimeSeconds), .. new byte[8]]));

    public static void Remove(Ipv4 address, int device) => Change(DeleteAddress, 0, address, device, []);

    /// <summary>Broadcasts an ARP announcement (RFC 5227), as a request and as a reply: some devices heed only one of them.</summary>
    /// <param name="tag">Follows the packet, in the place of the frame's padding.</param>
    /// <returns>What went wrong; empty if nothing did.</returns>
    public static string Announce(Ipv4 address, int device, byte[] hardware, ReadOnlySpan<byte> tag)
    {
        if (hardware.Length != 6) return ""; // a tunnel has no neighbours
        if (socket(Packet, Datagram | CloseOnExec, 0) is not (>= 0 and var descriptor)) return LastError();
        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        byte[] everyone = [255, 255, 255, 255, 255, 255];
        byte[] to = [.. BitConverter.GetBytes((ushort)Packet), 8, 6, .. BitConverter.GetBytes(device), 0, 0, 0, 6, .. everyone, 0, 0];
        foreach (var (operation, target) in ((byte, byte[])[])[(1, new byte[6]), (2, hardware)])
        {
            byte[] arp = [0, 1, 8, 0, 6, 4, 0, operation, .. hardware, .. BytesOf(address), .. target, .. BytesOf(address), .. tag];
            if (sendto(descriptor, arp, arp.Length, 0, to, to.Length) < 0) return LastError();
        }
        return "";
    }

    static string Change(ushort kind, ushort flags, Ipv4 address, int device, byte[] more)
    {
        const byte Internet = 2, PrefixLength = 32;
        byte[] message =
        [
            .. new byte[4], .. BitConverter.GetBytes(kind), .. BitConverter.GetBytes((ushort)(RequestAndAck | flags)), .. new byte[8],
            Internet, PrefixLength, 0, 0, .. BitConverter.GetBytes(device),
            .. Attribute(LocalAttribute, BytesOf(address)), .. Attribute(PeerAttribute, BytesOf(address)), .. more,
        ];
        BitConverter.TryWriteBytes(message, message.Length);
        if (socket(Netlink, Raw | CloseOnExec, 0) is not (>= 0 and var descriptor)) return LastError();
        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        Span<byte> response = stackalloc byte[256];
        if (sendto(descriptor, message, message.Length, 0, default, 0) < 0 || recv(descriptor, response, response.Length, 0) < 0)
            return LastError();
        return BitConverter.ToInt32(response[HeaderBytes..]) is < 0 and var error ? new Win32Exception(-error).Message : "";
    }

    static byte[] Attribute(ushort kind, byte[] value) =>
        [.. BitConverter.GetBytes((ushort)(4 + value.Length)), .. BitConverter.GetBytes(kind), .. value];

    static byte[] BytesOf(Ipv4 address)
    {
        var bytes = new byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, address.Value);
        return bytes;
    }

    static string LastError() => Marshal.GetLastPInvokeErrorMessage();
}
