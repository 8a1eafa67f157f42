using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node.Transport.Fallback;
using Gossip.Node.Transport.Nat;
using Gossip.Node.Transport.Routing;

namespace Gossip.Node.Transport;

/// <summary>
/// UDP for datagrams and TCP for frames, on one port number; everything sealed. Where there is NAT, <see cref="RoutedDatagrams"/>
/// get datagrams across it and the <see cref="PeerDialer"/> connections.
/// Where UDP does not pass, <see cref="TcpFallback"/> carries datagrams.
/// </summary>
sealed class SocketTransport : NetworkTransport
{
    readonly CallBacks calls;
    readonly PeerDialer dialer;
    readonly BridgeServer bridges;
    readonly TcpFallback fallback;
    volatile Socket? listener;

    /// <param name="bind">Port 0 takes any that is free for both.</param>
    /// <param name="advertise">What others are told; null for the address bound. Port 0 stands for the port bound.</param>
    /// <exception cref="SocketException">The port is taken, or the address is not this machine's.</exception>
    public SocketTransport(IPEndPoint bind, IPEndPoint? advertise, string cluster, Keyring keyring)
        : base(TransportKind.Sockets, cluster, keyring)
    {
        var open = new OpenConnections();
        calls = new CallBacks(this, open);
        Routing = new RoutedDatagrams(this, new RouterDriver(this) { OnMappingChanged = open.End }, calls);
        dialer = new PeerDialer(this, calls, open);
        bridges = new BridgeServer(this, dialer, calls, open);
        fallback = new TcpFallback(this, Context);
        Listen(bind, advertise);
    }

    public RoutedDatagrams Routing { get; }

    /// <summary>Whether an IP address is this machine's. Tests replace it, because all of loopback is.</summary>
    public Func<IPAddress, bool> IsOwn { private get; init; } = MachineFacts.CanSendFrom;

    protected override ServeBridge Bridges => bridges.ServeAsync;

    protected override PacketArrived CarriedDatagrams => fallback.OnCarried;

    public override void Send(NodeAddress to, ReadOnlySpan<byte> datagram) => fallback.Send(to, datagram);

    public async Task<TcpConnection> OpenBridgeAsync(NodeAddress endpoint, Bridge bridge, CancellationToken cancel)
    {
        var connection = (TcpConnection)await TcpConnection.OpenAsync(endpoint, cancel).ConfigureAwait(false);
        return await OpenBridgeAsync(connection, bridge, cancel).ConfigureAwait(false);
    }

    public Task<TcpConnection> OpenBridgeAsync(TcpConnection connection, Bridge bridge, CancellationToken cancel) =>
        bridge.OpenAsync(connection, Address, Context, Keyring, cancel);

    /// <summary>Serves a connection as if it had been accepted.</summary>
    public Task ServeAsync(TcpConnection connection) => Listener.ServeAsync(connection, Stopping);

    /// <summary>Dials back a peer that has asked for it.</summary>
    public void Answer(NodeAddress caller, NodeAddress endpoint, CallRequest call) =>
        _ = Task.Run(() => calls.AnswerAsync(caller, endpoint, call, Stopping));

    public override NodeAddress? EndpointAcrossNat(NodeAddress peer) => Routing.Driver.EndpointAcrossNat(peer);

    public override bool MayBeElsewhere(NodeAddress peer) => Routing.Driver.MayBeElsewhere(peer);

    protected override IArrivals OnStart(IArrivals node) => Routing.DeliverTo(fallback.DeliverTo(node));

    protected override Task FlushAsync() => fallback.FlushAsync();

    protected override bool IsAtItsAddress(NodeAddress peer) => Routing.IsAtItsAddress(peer);

    protected override async ValueTask<IConnection> ConnectAsync(NodeAddress to, CancellationToken cancel) =>
        await dialer.ConnectAsync(to, mayRelay: true, cancel).ConfigureAwait(false);

    protected override async ValueTask<IConnection> AcceptAsync(CancellationToken cancel)
    {
        var connection = await TcpConnection.AcceptAsync(listener!, cancel).ConfigureAwait(false);
        Routing.OnAccepted(connection.Remote.ToNodeAddress());
        return connection;
    }

    protected override ValueTask CloseAsync()
    {
        listener!.Dispose();
        return Routing.Driver.DisposeAsync();
    }

    /// <summary>
    /// A machine with several addresses is seen at any of them. And an address that is not the machine's was advertised by the operator,
    /// who has made it reachable.
    /// </summary>
    public bool IsTranslated(NodeAddress seenAs) => !IsOwn(seenAs.ToIPAddress()) && IsOwn(Address.ToIPAddress());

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
            datagrams.OnRouted = Routing.OnRouted;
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
