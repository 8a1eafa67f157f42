using System.Net;
using System.Net.Sockets;

namespace Gossip.Node;

/// <summary>Waits a few seconds for the port of a node that has just stopped. If it stays in use, the bind that follows says so.</summary>
static class PortWait
{
    const int Attempts = 100;

    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    public static async Task UntilFreeAsync(IPEndPoint address, CancellationToken cancel)
    {
        for (var left = Attempts; left > 0 && (IsInUse(address, SocketType.Stream) || IsInUse(address, SocketType.Dgram)); left--)
            await Task.Delay(Interval, cancel).ConfigureAwait(false);
    }

    public static bool IsInUse(IPEndPoint address, SocketType type)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, type, type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp);
            socket.Bind(address);
            return false;
        }
        catch (SocketException error)
        {
            return error.SocketErrorCode == SocketError.AddressAlreadyInUse;
        }
    }
}
