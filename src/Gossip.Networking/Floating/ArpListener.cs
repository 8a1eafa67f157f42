using System.Buffers.Binary;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Gossip.Core.Primitives;
using static Gossip.SocketCalls;

namespace Gossip.Networking.Floating;

/// <param name="Device">The index of the interface on which it arrived.</param>
/// <param name="Sender">Its hardware address, in hex.</param>
/// <param name="Tag">The bytes that followed the packet.</param>
sealed record ArpAnnouncement(Ipv4 Address, int Device, string Sender, byte[] Tag);

/// <summary>Collects the ARP announcements (RFC 5227) of other machines through packet(7). They wait in the kernel until read.</summary>
sealed partial class ArpListener : IDisposable
{
    const int Packet = 17, DatagramAndCloseOnExec = 2 | 0x8_0000, DontWait = 0x40, SocketLevel = 1, AttachFilter = 26;
    const int SenderHardwareAt = 8, SenderAt = 14, TargetAt = 24, ArpBytes = 28;

    /// <summary>Of <c>sockaddr_ll</c>.</summary>
    const int DeviceAt = 4, SourceBytes = 20;

    /// <summary>A flood must not keep the caller from renewing its addresses.</summary>
    const int MaxPerRead = 4096;

    /// <summary>EtherType 0x0806 in network order.</summary>
    static readonly int Arp = BitConverter.ToUInt16([8, 6]);

    /// <summary>Classic BPF that passes a packet whose sender and target address are the same, and so none of a LAN's usual ARP.</summary>
    static readonly Instruction[] OnlyAnnouncements =
    [
        new(0x20, 0, 0, SenderAt), // load a word
        new(0x07, 0, 0, 0), // copy it to X
        new(0x20, 0, 0, TargetAt),
        new(0x1d, 0, 1, 0), // if it differs from X, skip one
        new(0x06, 0, 0, 128), // pass so many bytes
        new(0x06, 0, 0, 0), // drop
    ];

    Socket? listener;

    /// <summary>What has arrived since the last call, in order. Nothing if the socket cannot be opened.</summary>
    /// <param name="isNeeded">False closes the socket until a later call.</param>
    public ILookup<Ipv4, ArpAnnouncement> Read(bool isNeeded)
    {
        if (isNeeded) listener ??= Open();
        else Dispose();

        List<ArpAnnouncement> found = [];
        Span<byte> packet = stackalloc byte[128];
        Span<byte> source = stackalloc byte[SourceBytes];
        for (var count = 0; listener is not null && count < MaxPerRead; count++)
        {
            var sourceLength = SourceBytes;
            var length = (int)recvfrom((int)listener.Handle, packet, packet.Length, DontWait, source, ref sourceLength);
            if (length < 0) break;
            if (length < ArpBytes || !packet[SenderAt..].StartsWith(packet[TargetAt..ArpBytes])) continue;
            found.Add(new ArpAnnouncement(
                new Ipv4(BinaryPrimitives.ReadUInt32BigEndian(packet[SenderAt..])), BitConverter.ToInt32(source[DeviceAt..]),
                Convert.ToHexString(packet[SenderHardwareAt..SenderAt]), packet[ArpBytes..length].ToArray()));
        }
        return found.ToLookup(one => one.Address);
    }

    public void Dispose()
    {
        listener?.Dispose();
        listener = null;
    }

    static unsafe Socket? Open()
    {
        if (socket(Packet, DatagramAndCloseOnExec, Arp) is not (>= 0 and var descriptor)) return null;
        var opened = new Socket(new SafeSocketHandle(descriptor, ownsHandle: true));
        try
        {
            fixed (Instruction* first = OnlyAnnouncements)
            {
                var program = new FilterProgram((ushort)OnlyAnnouncements.Length, (nint)first);
                opened.SetRawSocketOption(SocketLevel, AttachFilter, new ReadOnlySpan<byte>(&program, sizeof(FilterProgram)));
            }
        }
        catch (SocketException)
        {
            // Without the filter it still works, unless the LAN is so busy that the socket's buffer overflows.
        }
        return opened;
    }

    [LibraryImport("libc")]
    private static partial nint recvfrom(int socket, Span<byte> bytes, nint length, int flags, Span<byte> from, ref int fromLength);

    [StructLayout(LayoutKind.Sequential)]
    readonly record struct Instruction(ushort Code, byte IfTrue, byte IfFalse, uint Value);

    [StructLayout(LayoutKind.Sequential)]
    readonly record struct FilterProgram(ushort Length, nint Instructions);
}
