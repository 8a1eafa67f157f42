using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;

namespace Gossip.Networking.Proxies;

/// <summary>Listens where callers find a service, and passes on what they send to its pods.</summary>
interface IServiceProxy : IDisposable
{
    /// <summary>From now on new callers go to these pods; those that are there stay where they are.</summary>
    void Use(Balancer balancer);
}

static class SharedSocket
{
    const int SocketLevel = 1, ReusePort = 15; // SOL_SOCKET, SO_REUSEPORT

    /// <summary>Binds beside other nodes of the same user.</summary>
    /// <exception cref="SocketException">Somebody else has the port.</exception>
    public static Socket Bind(IPEndPoint at, SocketType type)
    {
        var socket = new Socket(AddressFamily.InterNetwork, type, type == SocketType.Dgram ? ProtocolType.Udp : ProtocolType.Tcp);
        try
        {
            Span<byte> on = [1, 0, 0, 0];
            socket.SetRawSocketOption(SocketLevel, ReusePort, on);
            socket.Bind(at);
            return type == SocketType.Stream ? Dialer.WithKeepAlive(socket) : socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public static IPEndPoint PlaceOf(Backend pod) => new((uint)IPAddress.HostToNetworkOrder((int)pod.Address.Value), pod.Port);
}
