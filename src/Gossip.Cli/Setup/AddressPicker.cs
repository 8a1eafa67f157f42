using System.Net;
using System.Net.Sockets;
using Gossip.Node;

namespace Gossip.Cli.Setup;

/// <summary>Picks the address at which other machines reach this one.</summary>
static class AddressPicker
{
    /// <summary>The usable addresses of this machine, the best first.</summary>
    public static IReadOnlyList<LocalAddress> Candidates() => LocalAddress.Rank(LocalAddress.All());

    /// <summary>The source address of the route to a peer; null without a route. Connecting a UDP socket sends nothing.</summary>
    public static IPAddress? Toward(IPEndPoint peer)
    {
        try
        {
            using var socket = new Socket(peer.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(peer);
            var source = ((IPEndPoint)socket.LocalEndPoint!).Address;
            // The kernel takes a device's first address, which may be a floating one.
            return LocalAddress.All().FirstOrDefault(one => one.Address.Equals(source)) is { IsAdded: true } added
                ? Candidates().FirstOrDefault(one => one.Device == added.Device && one.Address.AddressFamily == peer.AddressFamily)?.Address
                    ?? source
                : source;
        }
        catch (SocketException)
        {
            return null;
        }
    }
}
