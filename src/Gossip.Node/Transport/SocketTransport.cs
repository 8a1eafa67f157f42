using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Sealing;

namespace Gossip.Node.Transport;

/// <summary>UDP for datagrams and TCP for frames, on one port number; everything sealed.</summary>
sealed class SocketTransport : NetworkTransport
{
    volatile Socket? listener;

    /// <param name="bind">Port 0 takes any that is free for both.</param>
    /// <param name="advertise">What others are told; null for the address bound. Port 0 stands for the port bound.</param>
    /// <exception cref="SocketException">The port is taken, or the address is not this machine's.</exception>
    public SocketTransport(IPEndPoint bind, IPEndPoint? advertise, string cluster, Keyring keyring)
        : base(TransportKind.Sockets, cluster, keyring) => Listen(bind, advertise);

    public override void Send(NodeAddress to, ReadOnlySpan<byte> datagram)
    {
        Check.That(datagram.Length <= Limits.DatagramPayload);
        Datagrams.Send(to, datagram);
    }

    protected override IArrivals OnStart(IArrivals node) => node;

    protected override ValueTask<IConnection> ConnectAsync(NodeAddress to, CancellationToken cancel) => TcpConnection.OpenAsync(to, cancel);

    protected override ValueTask<IConnection> AcceptAsync(CancellationToken cancel) => TcpConnection.AcceptAsync(listener!, cancel);

    protected override ValueTask CloseAsync()
    {
        listener!.Dispose();
        return default;
    }

    protected override DatagramSocket Bind(IPEndPoint bind) =>
        bind.Port != 0 ? BindBoth(bind) : AnyPort.Bind(port => BindBoth(new IPEndPoint(bind.Address, port)));

    DatagramSocket BindBoth(IPEndPoint bind)
    {
        var streaming = new Socket(bind.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (bind.AddressFamily == AddressFamily.InterNetworkV6) streaming.DualMode = bind.Address.Equals(IPAddress.IPv6Any);
            streaming.Bind(bind);
            streaming.Listen(128);
            var datagrams = base.Bind(new IPEndPoint(bind.Address, ((IPEndPoint)streaming.LocalEndPoint!).Port));
            Interlocked.Exchange(ref listener, streaming)?.Dispose();
            return datagrams;
        }
        catch (SocketException)
        {
            streaming.Dispose();
            throw;
        }
    }
}
