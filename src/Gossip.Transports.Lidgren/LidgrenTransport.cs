using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node;
using Gossip.Node.Sealing;
using Gossip.Node.Transport;
using Gossip.Transports.Lidgren.Routing;
using Gossip.Transports.Lidgren.Streams;

namespace Gossip.Transports.Lidgren;

/// <summary>
/// Everything over one sealed UDP port. The <see cref="Router"/> finds a path to each peer, datagrams go straight to it, and the
/// <see cref="StreamTunnel"/> carries frames and sessions on Lidgren's reliable connections.
/// </summary>
sealed class LidgrenTransport : NetworkTransport, IArrivals, IRouterEffects
{
    static readonly TimeSpan MemberPoll = TimeSpan.FromSeconds(1);

    readonly Lock gate = new(); // of the router
    readonly StreamTunnel tunnel;
    readonly Timer tick;
    readonly CancellationTokenSource stop = new();
    Router? router;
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
        tick = new Timer(_ =>
        {
            lock (gate) Router.Tick(Environment.TickCount64);
        });
    }

    public int OpenStreams => tunnel.Count;

    /// <summary>Used within the lock. It is created on first use, when the owner is known.</summary>
    Router Router
    {
        get
        {
            router ??= new Router((uint)Random.Shared.NextInt64(), (uint)(Owner?.Node.Value ?? 0), Address, this);
            router.Address = Address; // the machine may have a new one
            return router;
        }
    }

    public override void Send(NodeAddress to, ReadOnlySpan<byte> datagram)
    {
        Check.That(datagram.Length <= Limits.DatagramPayload);
        Send(to, PacketKind.Datagram, datagram);
    }

    protected override IArrivals OnStart(IArrivals node)
    {
        this.node = node;
        return this;
    }

    protected override ValueTask<IConnection> ConnectAsync(NodeAddress to, CancellationToken cancel) => tunnel.ConnectAsync(to, cancel);

    protected override ValueTask<IConnection> AcceptAsync(CancellationToken cancel) => tunnel.AcceptAsync(cancel);

    protected override async ValueTask CloseAsync()
    {
        await stop.CancelAsync().ConfigureAwait(false);
        await tunnel.DisposeAsync().ConfigureAwait(false);
        await tick.DisposeAsync().ConfigureAwait(false);
    }

    void Send(NodeAddress to, PacketKind kind, ReadOnlySpan<byte> body)
    {
        lock (gate) Router.Send(to, kind, body, Environment.TickCount64);
    }

    void IArrivals.DatagramArrived(NodeAddress from, ReadOnlySpan<byte> payload)
    {
        if (!PacketHeader.TryRead(ref payload, out var header) || payload.Length > Limits.DatagramPayload)
        {
            node.Rejected(from, Reject.Malformed);
            return;
        }
        lock (gate)
            if (!Router.Receive(from, header, payload, Environment.TickCount64)) return;
        if (header.Kind == PacketKind.Datagram) node.DatagramArrived(header.From, payload);
        else if (header.Kind is PacketKind.Stream or PacketKind.StreamReset or PacketKind.StreamCheck)
            tunnel.Receive(header.From, header.Kind, payload);
    }

    ValueTask IArrivals.FrameArrivedAsync(NodeAddress from, ReadOnlyMemory<byte> payload, CancellationToken cancel) =>
        node.FrameArrivedAsync(from, payload, cancel);

    /// <summary>On another thread, because the socket may report this in the middle of the router's own send.</summary>
    void IArrivals.StreamFailed(NodeAddress to, StreamFailure why) => ThreadPool.QueueUserWorkItem(_ =>
    {
        lock (gate)
            if (!Router.IsRefusalMeaningful(to)) return;
        tunnel.OnRefused(to);
        node.StreamFailed(to, why);
    });

    void IArrivals.Rejected(NodeAddress from, Reject why) => node.Rejected(from, why);

    void IRouterEffects.Send(NodeAddress endpoint, ReadOnlySpan<byte> packet) => Datagrams.Send(endpoint, packet);

    void IRouterEffects.ScheduleTick() => tick.Change(Router.TickMs, Timeout.Infinite);

    void IRouterEffects.NatDetected(NodeAddress seenAs)
    {
        if (Owner is not { } owner) return;
        owner.Note(new NodeNote(NoteLevel.Information, "BehindNat", $"{Address}",
            $"another node sees this one as {seenAs}; keeping paths open"));
        _ = Task.Run(() => KeepAliveAsync(owner));
    }

    void IRouterEffects.AddressTaken(NodeAddress replacement)
    {
        Owner?.Note(new NodeNote(NoteLevel.Information, "AddressTaken", $"{Address}",
            $"a node on another network has the same address, so the cluster knows this one as {replacement}"));
        Address = replacement;
        Owner?.Moved(replacement);
    }

    async Task KeepAliveAsync(TransportOwner owner)
    {
        try
        {
            while (true)
            {
                var members = await owner.Members(stop.Token).ConfigureAwait(false);
                lock (gate) Router.KeepAlive(members, Environment.TickCount64);
                await Task.Delay(MemberPoll, stop.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
        }
    }
}
