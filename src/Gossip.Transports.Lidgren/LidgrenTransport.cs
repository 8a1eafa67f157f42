using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Transport;
using Gossip.Node.Transport.Routing;
using Gossip.Transports.Lidgren.Streams;

namespace Gossip.Transports.Lidgren;

/// <summary>
/// Everything over one sealed UDP port. The <see cref="Router"/> finds a path to each peer, datagrams go straight to it, and the
/// <see cref="StreamTunnel"/> carries frames and sessions on Lidgren's reliable connections.
/// </summary>
sealed class LidgrenTransport : NetworkTransport, IArrivals
{
    readonly RouterDriver routing;
    readonly StreamTunnel tunnel;
    IArrivals node = null!;

    /// <inheritdoc cref="NetworkTransport.Listen"/>
    public LidgrenTransport(IPEndPoint bind, IPEndPoint? advertise, string cluster, Keyring keyring)
        : base(TransportKind.Lidgren, cluster, keyring)
    {
        Listen(bind, advertise);
        try
        {
            tunnel = new StreamTunnel(Send);
        }
        catch (SocketException error)
        {
            Datagrams.Dispose();
            throw new GossipStartException("UseLidgren",
                $"the Lidgren transport cannot listen on 127.0.0.1: {error.Message}; bring the loopback device up", error);
        }
        routing = new RouterDriver(this);
    }

    public int OpenStreams => tunnel.Count;

    public override void Send(NodeAddress to, ReadOnlySpan<byte> datagram)
    {
        Check.That(datagram.Length <= Limits.DatagramPayload);
        Send(to, PacketKind.Datagram, datagram);
    }

    public override NodeAddress? EndpointAcrossNat(NodeAddress peer) => routing.EndpointAcrossNat(peer);

    public override bool MayBeElsewhere(NodeAddress peer) => routing.MayBeElsewhere(peer);

    protected override IArrivals OnStart(IArrivals node)
    {
        this.node = node;
        return this;
    }

    protected override bool IsAtItsAddress(NodeAddress peer)
    {
        lock (routing.Gate) return routing.Router.IsRefusalMeaningful(peer);
    }

    protected override ValueTask<IConnection> ConnectAsync(NodeAddress to, CancellationToken cancel) => tunnel.ConnectAsync(to, cancel);

    protected override ValueTask<IConnection> AcceptAsync(CancellationToken cancel) => tunnel.AcceptAsync(cancel);

    protected override async ValueTask CloseAsync()
    {
        await tunnel.DisposeAsync().ConfigureAwait(false);
        await routing.DisposeAsync().ConfigureAwait(false);
    }

    void Send(NodeAddress to, PacketKind kind, ReadOnlySpan<byte> body)
    {
        lock (routing.Gate) routing.Router.Send(to, kind, body, Environment.TickCount64);
    }

    void IArrivals.DatagramArrived(NodeAddress from, ReadOnlySpan<byte> payload)
    {
        if (!PacketHeader.TryRead(ref payload, out var header) || payload.Length > Limits.DatagramPayload)
        {
            node.Rejected(from, Reject.Malformed);
            return;
        }
        lock (routing.Gate)
            if (!routing.Router.Receive(from, header, payload, Environment.TickCount64)) return;
        if (header.Kind == PacketKind.Datagram) node.DatagramArrived(header.From, payload);
        else if (header.Kind is PacketKind.Stream or PacketKind.StreamReset or PacketKind.StreamCheck)
            tunnel.Receive(header.From, header.Kind, payload);
    }

    ValueTask IArrivals.FrameArrivedAsync(NodeAddress from, ReadOnlyMemory<byte> payload, CancellationToken cancel) =>
        node.FrameArrivedAsync(from, payload, cancel);

    /// <summary>On another thread, because the socket may report this in the middle of the router's own send.</summary>
    void IArrivals.StreamFailed(NodeAddress to, StreamFailure why) => ThreadPool.QueueUserWorkItem(_ =>
    {
        if (!IsAtItsAddress(to)) return;
        tunnel.OnRefused(to);
        node.StreamFailed(to, why);
    });

    void IArrivals.Rejected(NodeAddress from, Reject why) => node.Rejected(from, why);
}
