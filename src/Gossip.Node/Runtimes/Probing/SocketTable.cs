using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using Gossip.Core.Templates;

namespace Gossip.Node.Runtimes.Probing;

/// <summary>Reads Linux's lists of the sockets in a network namespace, such as <c>/proc/net/tcp</c>. See proc_net(5).</summary>
static class SocketTable
{
    /// <summary>TCP_LISTEN, and TCP_CLOSE, which is the state of a UDP socket without a peer.</summary>
    const string Listening = "0A", Unconnected = "07";

    public static string[] FilesOf(PortProtocol protocol) => protocol == PortProtocol.Udp ? ["udp", "udp6"] : ["tcp", "tcp6"];

    /// <summary>Whether a socket takes calls at the port. One on loopback does not count, because no other machine reaches it.</summary>
    public static bool Listens(IEnumerable<string> lines, ChosenPort port)
    {
        var ending = string.Create(CultureInfo.InvariantCulture, $":{port.Number:X4}");
        var state = port.Protocol == PortProtocol.Udp ? Unconnected : Listening;
        return lines.Select(ColumnsOf).Any(columns => columns is [_, var local, _, var found, ..]
            && found == state && local.EndsWith(ending, StringComparison.Ordinal) && !IsLoopback(local[..^ending.Length]));
    }

    /// <summary>The kernel lists TCP listeners first, so the many connections of a busy machine need not be read.</summary>
    public static IEnumerable<string> WithoutConnections(IEnumerable<string> lines) =>
        lines.Skip(1).TakeWhile(line => ColumnsOf(line) is [_, _, _, Listening, ..]);

    static string[] ColumnsOf(string line) => line.Split(' ', 5, StringSplitOptions.RemoveEmptyEntries);

    /// <param name="hex">Words of 32 bits, each in the processor's byte order, which is little-endian wherever Gossip runs.</param>
    static bool IsLoopback(string hex)
    {
        if (hex.Length is not (8 or 32) || !hex.All(char.IsAsciiHexDigit)) return false;
        var bytes = Convert.FromHexString(hex);
        for (var at = 0; at < bytes.Length; at += sizeof(uint))
            BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(at), BinaryPrimitives.ReadUInt32BigEndian(bytes.AsSpan(at)));
        var address = new IPAddress(bytes);
        return IPAddress.IsLoopback(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);
    }
}
