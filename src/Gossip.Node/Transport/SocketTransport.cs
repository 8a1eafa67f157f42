using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Sealing;
using Gossip.Node.Transport.Nat;
using Gossip.Node.Transport.Routing;

namespace Gossip.Node.Transport;

/// <summary>
/// UDP for datagrams and TCP for frames, on one port number; everything sealed. Where there is NAT, the <see cref="PlainFirstRouter"/>
/// gets datagrams across it and the <see cref="PeerDialer"/> connections.
/// </summary>
sealed class SocketTransport : NetworkTransport, IArrivals
{
    readonly RouterDriver routing;
    readonly CallBacks calls;
    readonly PeerDialer dialer;
    readonly BridgeServer bridges;
    readonly FirewallEvidence firewall = new();
    PlainFirstRouter? router;
    IArrivals node = null!;
    volatile Socket? listener;

    /// <summary>Until a routed packet has arrived, every peer is at its address.</summary>
    volatile bool hasSeenRouting;

    /// <param name="bind">Port 0 takes any that is free for both.</param>
    /// <param name="advertise">What others are told; null for the address bound. Port 0 stands for the port bound.</param>
    /// <exception cref="SocketException">The port is taken, or the address is not this machine's.</exception>
    public SocketTransport(IPEndPoint bind, IPEndPoint? advertise, string cluster, Keyring keyring)
        : base(TransportKind.Sockets, cluster, keyring)
    {
        Listen(bind, advertise);
        var open = new OpenConnections();
        routing = new RouterDriver(this) { OnMappingChanged = open.End };
        calls = new CallBacks(this, open);
        dialer = new PeerDialer(this, calls, open);
        bridges = new BridgeServer(this, dialer, calls, open);
    }

    /// <summary>Whether an IP address is this machine's. Tests replace it, because all of loopback is.</summary>
    public Func<IPAddress, bool> IsOwn { private get; init; } = MachineFacts.CanSendFrom;

    protected override ServeBridge Bridges => bridges.ServeAsync;

    /// <summary>Use it within the router's lock.</summary>
    PlainFirstRouter Router
    {
        get
        {
            var inner = routing.Router;
            if (router is not null) return router;
            inner.IsTranslated = IsTranslated;
            return router = new PlainFirstRouter(inner, (to, datagram) => Datagrams.Send(to, datagram));
        }
    }

    public override void Send(NodeAddress to, ReadOnlySpan<byte> datagram)
    {
        Check.That(datagram.Length <= Limits.DatagramPayload);
        if (!hasSeenRouting && Address.SharesNetworkWith(to))
        {
            Datagrams.Send(to, datagram);
            return;
        }
        lock (routing.Gate) Router.Send(to, datagram, Environment.TickCount64);
    }

    public void SendRouted(NodeAddress to, PacketKind kind, ReadOnlySpan<byte> body)
    {
        lock (routing.Gate) routing.Router.Send(to, kind, body, Environment.TickCount64);
    }

    /// <summary>What is known of the way to a peer. It also starts the search for one, if need be.</summary>
    public PeerPath PathTo(NodeAddress peer)
    {
        lock (routing.Gate)
        {
            var route = Router.Prepare(peer, Environment.TickCount64);
            var path = route?.Path ?? new NetworkPath(peer, IsRelayed: false);
            var isAtItsAddress = Router.IsAtItsAddress(peer);
            return new PeerPath(peer, route?.Node ?? (isAtItsAddress ? route?.Hello.Node : null), path, isAtItsAddress,
                routing.Router.IsBehindNat);
        }
    }

    /// <summary>Whether a peer on another network has not responded to any hello, as a node of 0.5.0 does not.</summary>
    public bool IgnoresHellos(NodeAddress peer)
    {
        lock (routing.Gate) return routing.Router.Routes.Find(peer)?.Hello is { SentAt: not Route.Never, AnsweredFor: null };
    }

    /// <summary>Members that may relay a stream to the peer. The one that relays its datagrams comes first.</summary>
    public List<NodeAddress> RelaysTo(NodeAddress peer)
    {
        lock (routing.Gate)
        {
            var routes = routing.Router.Routes;
            var target = routes.Get(peer);
            var current = routes.All.Where(one => one.Node is not null && target.Path == one.Path with { IsRelayed = true });
            return [.. current.Where(one => !one.Path.IsRelayed).Union(routes.PickRelays(target, Address)).Select(one => one.Address)];
        }
    }

    public async Task<TcpConnection> OpenBridgeAsync(NodeAddress endpoint, Bridge bridge, CancellationToken cancel)
    {
        var connection = (TcpConnection)await TcpConnection.OpenAsync(endpoint, cancel).ConfigureAwait(false);
        return await OpenBridgeAsync(connection, bridge, cancel).ConfigureAwait(false);
    }

    public Task<TcpConnection> OpenBridgeAsync(TcpConnection connection, Bridge bridge, CancellationToken cancel) =>
        bridge.OpenAsync(connection, Address, Context, Keyring, cancel);

    /// <summary>Serves a connection as if it had been accepted.</summary>
    public Task ServeAsync(TcpConnection connection) => Listener.ServeAsync(connection, Stopping);

    public override NodeAddress? EndpointAcrossNat(NodeAddress peer) => routing.EndpointAcrossNat(peer);

    public override bool MayBeElsewhere(NodeAddress peer) => routing.MayBeElsewhere(peer);

    protected override IArrivals OnStart(IArrivals node)
    {
        this.node = node;
        return this;
    }

    protected override bool IsAtItsAddress(NodeAddress peer)
    {
        lock (routing.Gate) return Router.IsAtItsAddress(peer);
    }

    protected override async ValueTask<IConnection> ConnectAsync(NodeAddress to, CancellationToken cancel) =>
        await dialer.ConnectAsync(to, mayRelay: true, cancel).ConfigureAwait(false);

    protected override ValueTask<IConnection> AcceptAsync(CancellationToken cancel) => TcpConnection.AcceptAsync(listener!, cancel);

    protected override ValueTask CloseAsync()
    {
        listener!.Dispose();
        return routing.DisposeAsync();
    }

    /// <summary>
    /// A machine with several addresses is seen at any of them. And an address that is not the machine's was advertised by the operator,
    /// who has made it reachable.
    /// </summary>
    bool IsTranslated(NodeAddress seenAs) => !IsOwn(seenAs.ToIPAddress()) && IsOwn(Address.ToIPAddress());

    void IArrivals.DatagramArrived(NodeAddress from, ReadOnlySpan<byte> payload)
    {
        if (hasSeenRouting || !Address.SharesNetworkWith(from) || Hello.Is(payload))
            lock (routing.Gate)
                if (!Router.ReceivePlain(from, payload, Environment.TickCount64)) return;
        node.DatagramArrived(from, payload);
    }

    void OnRouted(NodeAddress endpoint, ReadOnlySpan<byte> packet)
    {
        if (!PacketHeader.TryRead(ref packet, out var header) || packet.Length > Limits.DatagramPayload)
        {
            node.Rejected(endpoint, Reject.Malformed);
            return;
        }
        hasSeenRouting = true;
        lock (routing.Gate)
            if (!Router.ReceiveRouted(endpoint, header, packet, Environment.TickCount64)) return;
        if (header.Kind == PacketKind.Datagram) node.DatagramArrived(header.From, packet);
        else if (header.Hop != Hop.Direct || !CallRequest.TryRead(packet, out var call)) return;
        else if (header.Kind == PacketKind.Calling) calls.OnCalling(call);
        else if (header.Kind == PacketKind.Call) OnCall(endpoint, header, call);
    }

    void OnCall(NodeAddress endpoint, PacketHeader header, CallRequest call)
    {
        lock (routing.Gate)
        {
            if (call.Callee != routing.Router.Node) return;
            // The caller has the right address and still cannot connect. A firewall like that needs keep-alives, as a NAT does.
            if (header.Other == Address) firewall.Add(Environment.TickCount64);
            if (firewall.IsConclusive) routing.Router.AssumeNat(Address);
        }
        _ = Task.Run(() => calls.AnswerAsync(header.From, endpoint, call, Stopping));
    }

    ValueTask IArrivals.FrameArrivedAsync(NodeAddress from, ReadOnlyMemory<byte> payload, CancellationToken cancel) =>
        node.FrameArrivedAsync(from, payload, cancel);

    void IArrivals.StreamFailed(NodeAddress to, StreamFailure why)
    {
        if (!hasSeenRouting)
        {
            node.StreamFailed(to, why);
            return;
        }
        // On another thread, because the socket may report this in the middle of the router's own send.
        ThreadPool.QueueUserWorkItem(_ =>
        {
            if (IsAtItsAddress(to)) node.StreamFailed(to, why);
        });
    }

    void IArrivals.Rejected(NodeAddress from, Reject why) => node.Rejected(from, why);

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
            datagrams.OnRouted = OnRouted;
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
