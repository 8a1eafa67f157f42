using System.Net;
using System.Net.Sockets;
using Gossip.Core.Network;
using Gossip.Core.Primitives;

namespace Gossip.Networking.Paths;

/// <summary>A UDP socket for probes. It never fragments, and sends by a chosen device. Sending is not thread-safe.</summary>
sealed class ProbeSocket : IDisposable
{
    /// <summary>Both ends use it, so a stateful firewall takes each one's requests for responses to the other's.</summary>
    public const int Port = 7369;

    const int IpLevel = 0, MtuDiscover = 10, IgnoreKnownMtu = 3, FreeBind = 15, UnicastInterface = 50;

    readonly Socket socket = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);

    /// <param name="address">Null for the source that the machine's other programs get, and any port.</param>
    /// <param name="onPacket">Called from another thread.</param>
    /// <exception cref="SocketException">The port is taken.</exception>
    public ProbeSocket(Ipv4? address, Action<ProbeSocket, ProbePacket, IPEndPoint> onPacket)
    {
        try
        {
            socket.SetRawSocketOption(IpLevel, MtuDiscover, BitConverter.GetBytes(IgnoreKnownMtu));
            socket.SetRawSocketOption(IpLevel, FreeBind, BitConverter.GetBytes(1)); // a tunnel's address comes and goes
            socket.Blocking = false;
            socket.Bind(address is { } own ? At(own) : new IPEndPoint(IPAddress.Any, 0));
        }
        catch (SocketException)
        {
            socket.Dispose();
            throw;
        }
        _ = Task.Run(() => ReceiveAsync(onPacket));
    }

    public static IPEndPoint At(Ipv4 address) => new(IPAddress.Parse(address.ToString()), Port);

    /// <param name="device">The index of the device; 0 for the route that pods take.</param>
    public void Send(ProbePacket packet, IPEndPoint to, int device = 0)
    {
        try
        {
            socket.SetRawSocketOption(IpLevel, UnicastInterface, BitConverter.GetBytes(IPAddress.HostToNetworkOrder(device)));
            socket.SendTo(packet.ToBytes(), to);
        }
        catch (Exception lost) when (lost is SocketException or ObjectDisposedException)
        {
            // A probe that cannot be sent gets no response, like any other that is lost.
        }
    }

    public void Dispose() => socket.Dispose();

    async Task ReceiveAsync(Action<ProbeSocket, ProbePacket, IPEndPoint> onPacket)
    {
        var buffer = new byte[ProbeSizes.Small]; // the padding is cut off
        var anybody = new IPEndPoint(IPAddress.Any, 0);
        while (true)
            try
            {
                var received = await socket.ReceiveFromAsync(buffer, SocketFlags.None, anybody).ConfigureAwait(false);
                if (ProbePacket.Read(buffer.AsSpan(0, received.ReceivedBytes)) is { } packet)
                    onPacket(this, packet, (IPEndPoint)received.RemoteEndPoint);
            }
            catch (SocketException error) when (error.SocketErrorCode != SocketError.OperationAborted)
            {
                // An ICMP error about an earlier probe.
            }
            catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
            {
                return;
            }
    }
}
