using System.Buffers.Binary;
using System.Net.Sockets;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Networking.Paths;
using static Gossip.Networking.Tracking.Netlink;
using static Gossip.SocketCalls;

namespace Gossip.Networking.Machine;

/// <summary>
/// Notices that the pods of a node have stopped answering new TCP connections. The kernel samples one SYN to each node's range every
/// 40 ms, and logs it (NFLOG) if no pod of that range has answered since the previous sample. It also logs one packet to each range
/// every 5 s, so that the paths in use can be tested.
/// </summary>
/// <remarks>The rules have their own table, so that a kernel without these features loses only the early warning.</remarks>
sealed class UnansweredConnections : IDisposable
{
    public const string RemoveScript = "add table ip gossip-unanswered\ndelete table ip gossip-unanswered\n";

    const ushort Group = 7373, PayloadAttribute = 9;
    const int Netlink = 16, RawAndCloseOnExec = 3 | 0x8_0000, Netfilter = 12, HeaderBytes = 20, IpHeaderBytes = 20;

    readonly Socket log;

    UnansweredConnections(Socket log) => this.log = log;

    public static string Script(Ipv4Range pods)
    {
        var mask = $"and {Ipv4Range.Around(new Ipv4(uint.MaxValue), AddressPlan.PodRangeBits).First}";
        return RemoveScript + FormattableString.Invariant($$"""
            table ip gossip-unanswered {
              set sampled { type ipv4_addr; flags dynamic,timeout; timeout 40ms; size 65535; }
              set waiting { type ipv4_addr; flags dynamic,timeout; timeout 10s; size 65535; }
              chain sample {
                ip daddr {{mask}} @sampled return
                update @sampled { ip daddr {{mask}} }
                ip daddr {{mask}} @waiting limit rate 100/second log group {{Group}}
                update @waiting { ip daddr {{mask}} }
              }
              set used { type ipv4_addr; flags dynamic,timeout; timeout 5s; size 65535; }
              chain traffic {
                udp dport {{ProbeSocket.Port}} return
                udp sport {{ProbeSocket.Port}} return
                add @used { ip daddr {{mask}} } log prefix "used" group {{Group}}
              }
              chain opening {
                type filter hook postrouting priority 0; policy accept;
                tcp flags and (syn | ack) == syn ip daddr {{pods}} jump sample
                ip daddr {{pods}} ip daddr {{mask}} != @used jump traffic
              }
              chain answered {
                type filter hook prerouting priority -300; policy accept;
                tcp flags and (syn | rst) != 0 ip saddr {{pods}} delete @waiting { ip saddr {{mask}} }
              }
            }

            """);
    }

    /// <summary>Calls back with the address of a pod that did not answer. Null if the kernel has no such log.</summary>
    /// <param name="onTraffic">Gets the address of a pod whose range is in use.</param>
    public static UnansweredConnections? Listen(Action<Ipv4> report, Action<Ipv4>? onTraffic = null)
    {
        if (socket(Netlink, RawAndCloseOnExec, Netfilter) is not (>= 0 and var descriptor)) return null;
        var handle = new SafeSocketHandle(descriptor, ownsHandle: true);
        try
        {
            var listener = new UnansweredConnections(new Socket(handle));
            listener.log.Send(BindRequest());
            _ = listener.ReadAsync(report, onTraffic);
            return listener;
        }
        catch (SocketException)
        {
            handle.Dispose();
            return null;
        }
    }

    public void Dispose() => log.Dispose();

    /// <summary>NFULNL_MSG_CONFIG: bind to the group, copy the IP header, and deliver each packet at once.</summary>
    static byte[] BindRequest()
    {
        const ushort Config = 4 << 8 | 1, Request = 1, Command = 1, Mode = 2, QueueThreshold = 5;
        byte[] message =
        [
            .. new byte[4], .. BitConverter.GetBytes(Config), .. BitConverter.GetBytes(Request), .. new byte[8],
            0, 0, Group >> 8, Group & 255,
            .. Attribute(Command, [1]), .. Attribute(Mode, [0, 0, 0, IpHeaderBytes, 2, 0]), .. Attribute(QueueThreshold, [0, 0, 0, 1]),
        ];
        BitConverter.TryWriteBytes(message, message.Length);
        return message;
    }

    async Task ReadAsync(Action<Ipv4> report, Action<Ipv4>? onTraffic)
    {
        var buffer = new byte[4096];
        while (true)
            try
            {
                var length = await log.ReceiveAsync(buffer, SocketFlags.None).ConfigureAwait(false);
                if (DestinationOf(buffer.AsSpan(0, length)) is not { } pod) continue;
                var isTraffic = buffer.AsSpan(0, length).IndexOf("used\0"u8) >= 0;
                (isTraffic ? onTraffic : report)?.Invoke(pod);
            }
            catch (SocketException full) when (full.SocketErrorCode == SocketError.NoBufferSpaceAvailable)
            {
                // Some were dropped while the node was paused. More will follow if it matters.
            }
            catch (Exception end) when (end is SocketException or ObjectDisposedException)
            {
                return;
            }
    }

    static Ipv4? DestinationOf(ReadOnlySpan<byte> message)
    {
        const ushort Packet = 4 << 8;
        if (message.Length < HeaderBytes || BitConverter.ToUInt16(message[4..]) != Packet) return null;
        for (var rest = message[HeaderBytes..]; rest.Length >= 4 + IpHeaderBytes && BitConverter.ToUInt16(rest) is >= 4 and var length;)
        {
            if (BitConverter.ToUInt16(rest[2..]) == PayloadAttribute) return new Ipv4(BinaryPrimitives.ReadUInt32BigEndian(rest[20..]));
            rest = rest[Math.Min((length + 3) & ~3, rest.Length)..];
        }
        return null;
    }
}
