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
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Where the search for a caller's pod begins: where it began before if the service wants that, else anywhere.</summary>
    public static uint FirstOf(Balancer balancer, IPEndPoint caller) =>
        balancer.KeepsClients ? (uint)caller.Address.GetHashCode() : (uint)Random.Shared.Next();

    /// <param name="first">Drawn once for a caller, so that a later attempt never asks a pod again that refused it.</param>
    /// <param name="attempt">Others after the first one did not answer.</param>
    public static Backend Choose(Balancer balancer, uint first, int attempt) =>
        balancer.To[(int)((first + (uint)attempt) % (uint)balancer.To.Length)];

    public static IPEndPoint PlaceOf(Backend pod) => new(IPAddress.Parse(pod.Address.ToString()), pod.Port);
}
