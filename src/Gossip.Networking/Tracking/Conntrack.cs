using System.Runtime.InteropServices;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using static Gossip.Networking.Tracking.Netlink;

namespace Gossip.Networking.Tracking;

/// <summary>One direction of a connection.</summary>
readonly record struct Flow(Ipv4 Source, ushort SourcePort, Ipv4 Destination, ushort DestinationPort);

/// <summary>A connection that the kernel tracks. It stays for 10 s or more after its end.</summary>
/// <param name="SecondsLeft">Until the kernel forgets it. Each packet sets this again.</param>
/// <param name="IsOpen">It is a TCP connection in which at least one side may still send.</param>
readonly record struct TrackedConnection(uint Id, PortProtocol Protocol, Flow Original, Flow Reply, uint SecondsLeft, bool IsOpen)
{
    public bool IsRedirected => Original.Destination != Reply.Source || Original.DestinationPort != Reply.SourcePort;
}

/// <summary>
/// The kernel's table of connections (linux/netfilter/nfnetlink_conntrack.h). Running the program <c>conntrack</c> instead would take
/// milliseconds for each held connection.
/// </summary>
static class Conntrack
{
    const ushort New = 0x100, Get = 0x101;
    const ushort Acknowledge = 4, Dump = 0x300, CreateExclusively = 0x600;
    const ushort OriginalTuple = 1, ReplyTuple = 2, ProtocolInfo = 4, SourceNat = 6, Timeout = 7, Id = 12;
    const ushort Addresses = 1, Ports = 2, Source = 1, Destination = 2, Protocol = 1, SourcePort = 2, DestinationPort = 3;
    const ushort TcpInfo = 1, TcpState = 1, MinAddress = 1;
    const byte Tcp = 6, Udp = 17, SynReceived = 2, CloseWait = 5;

    /// <exception cref="IOException">The kernel does not list them.</exception>
    public static void List(Action<TrackedConnection> each)
    {
        var error = Request(Get, Dump, [], entry =>
        {
            var original = Find(entry, OriginalTuple);
            if (Find(Find(original, Ports), Protocol) is not [(Tcp or Udp) and var protocol]) return;
            var isOpen = Find(Find(Find(entry, ProtocolInfo), TcpInfo), TcpState) is [>= SynReceived and <= CloseWait];
            each(new TrackedConnection(
                Number(entry, Id), protocol == Tcp ? PortProtocol.Tcp : PortProtocol.Udp, ReadFlow(original),
                ReadFlow(Find(entry, ReplyTuple)), Number(entry, Timeout), isOpen));
        });
        if (error != 0) throw new IOException($"cannot list the kernel's connections: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    /// <summary>Gives another source address to a TCP connection that is about to be opened.</summary>
    /// <returns>False if the kernel still tracks an earlier one with these ports.</returns>
    public static bool TrySetSource(Flow flow, Ipv4 source)
    {
        const uint SecondsToConnect = 10;
        var reply = new Flow(flow.Destination, flow.DestinationPort, flow.Source, flow.SourcePort);
        byte[] entry =
        [
            .. WriteFlow(OriginalTuple, flow), .. WriteFlow(ReplyTuple, reply), .. Attribute(Timeout, BigEndian(SecondsToConnect)),
            .. Nested(SourceNat, Attribute(MinAddress, BigEndian(source.Value))),
        ];
        return Request(New, CreateExclusively | Acknowledge, entry) == 0;
    }

    static Flow ReadFlow(ReadOnlySpan<byte> tuple)
    {
        var addresses = Find(tuple, Addresses);
        var ports = Find(tuple, Ports);
        return new Flow(
            new Ipv4(Number(addresses, Source)), (ushort)Number(ports, SourcePort),
            new Ipv4(Number(addresses, Destination)), (ushort)Number(ports, DestinationPort));
    }

    static byte[] WriteFlow(ushort kind, Flow flow) => Nested(
        kind,
        Nested(Addresses, Attribute(Source, BigEndian(flow.Source.Value)), Attribute(Destination, BigEndian(flow.Destination.Value))),
        Nested(
            Ports, Attribute(Protocol, [Tcp]), Attribute(SourcePort, BigEndian(flow.SourcePort)[2..]),
            Attribute(DestinationPort, BigEndian(flow.DestinationPort)[2..])));

    static uint Number(ReadOnlySpan<byte> attributes, ushort kind)
    {
        var number = 0U;
        foreach (var digit in Find(attributes, kind)) number = number << 8 | digit;
        return number;
    }

    static byte[] BigEndian(uint number) => [(byte)(number >> 24), (byte)(number >> 16), (byte)(number >> 8), (byte)number];
}
