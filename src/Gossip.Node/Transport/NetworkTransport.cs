using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Links;
using Gossip.Node.Sealing;
using Gossip.Node.Streams;

namespace Gossip.Node.Transport;

/// <summary>What a transport needs from its node to traverse NAT.</summary>
/// <param name="Members">The other live members.</param>
/// <param name="Moved">The transport has taken another address.</param>
sealed record TransportOwner(
    NodeId Node, Func<CancellationToken, Task<Member[]>> Members, Action<NodeAddress> Moved, Action<NodeNote> Note);

/// <summary>
/// What the transports on a real network share: a sealed UDP socket, and sealed frames and sessions over the connections that a
/// subclass provides.
/// </summary>
abstract class NetworkTransport(TransportKind kind, string cluster, Keyring keyring) : ITransport, ILinkTransport
{
    const int MaxCallers = 8192;

    readonly SealContext context = SealContext.ForDatagrams(cluster);
    readonly ReplayWindows replays = new(); // they outlive a change of address
    readonly ConcurrentDictionary<NodeAddress, bool> callers = []; // The addresses that peers have named as their own.
    readonly ConcurrentDictionary<NodeAddress, CancellationTokenSource> watches = [];
    volatile DatagramSocket datagrams = null!;
    volatile CancellationTokenSource stop = new(); // of all that uses the current address
    volatile StrongBox<NodeAddress> address = new();
    volatile Keyring keyring = keyring;
    StreamPool streams = null!;
    IArrivals? arrivals, datagramArrivals;
    Task receiving = Task.CompletedTask, accepting = Task.CompletedTask;

    /// <summary>A node with the same key and the other transport has sent something from this address.</summary>
    public event Action<NodeAddress>? OtherTransportSeen;

    public TransportKind Kind => kind;

    public NodeAddress Address
    {
        get => address.Value;
        set => address = new(value);
    }

    public bool IsOnAllAddresses { get; private set; }

    /// <summary>It takes both IPv4 and IPv6.</summary>
    public bool IsDualStack { get; private set; }

    /// <summary>The keys that it uses now.</summary>
    public Keyring Keyring => keyring;

    /// <summary>Serves the sessions that others begin, each until it ends. Set before <see cref="Start"/>.</summary>
    public Func<SealedConnection, NodeAddress, CancellationToken, Task<Reject>>? SessionHandler { private get; set; }

    public Func<ILinkConnection, Task>? LinkHandler { private get; set; }

    /// <summary>Set before <see cref="Start"/>. Null for a transport that only probes a seed.</summary>
    public TransportOwner? Owner { get; set; }

    public DatagramSocket Datagrams => datagrams;

    /// <summary>Ends all that uses the current address.</summary>
    public CancellationToken Stopping => stop.Token;

    protected SealContext Context => context;

    /// <summary>Serves the connections to the current address. Set by <see cref="Start"/>.</summary>
    protected StreamListener Listener { get; private set; } = null!;

    /// <inheritdoc cref="StreamListener.Bridges"/>
    protected virtual ServeBridge? Bridges => null;

    /// <inheritdoc cref="StreamListener.Datagrams"/>
    protected virtual PacketArrived? CarriedDatagrams => null;

    /// <summary>Takes another address, with the same port, and ends the connections of the old one. Not during disposal.</summary>
    /// <exception cref="SocketException">It cannot listen there; nothing has changed.</exception>
    public async Task MoveAsync(IPAddress to)
    {
        var (oldDatagrams, oldStop) = (datagrams, stop);
        if (!IsOnAllAddresses) datagrams = Bind(new IPEndPoint(to, datagrams.Port));
        Address = Addresses.ToNodeAddress(to, Address.Port);
        stop = new CancellationTokenSource();
        await oldStop.CancelAsync().ConfigureAwait(false);
        streams.Clear();
        await accepting.ConfigureAwait(false);
        Accept();
        if (IsOnAllAddresses) return;
        oldDatagrams.Close();
        await receiving.ConfigureAwait(false);
        datagrams.Use(keyring);
        receiving = datagrams.ReceiveAsync(datagramArrivals!);
    }

    /// <summary>Begins a session.</summary>
    /// <exception cref="ConnectionLost">Nobody answers there, or somebody who does not speak as we do.</exception>
    public async Task<SealedConnection> OpenSessionAsync(NodeAddress to, CancellationToken cancel)
    {
        var ended = stop.Token;
        var (socket, sealer, opener) = await HandshakeAsync(to, FrameWire.SessionHello, cancel).ConfigureAwait(false);
        return new SealedConnection(socket, new FrameReader(socket, opener, ended), sealer, opener, socket);
    }

    public async Task<ILinkConnection> OpenLinkAsync(NodeAddress to)
    {
        var ended = stop.Token;
        var keys = keyring;
        var (socket, sealer, opener) = await HandshakeAsync(to, FrameWire.LinkHello, CancellationToken.None).ConfigureAwait(false);
        return new SealedLinkConnection(socket, sealer, opener, () => keyring == keys, ended);
    }

    async Task<(IConnection, Sealer, Opener)> HandshakeAsync(NodeAddress to, int helloLength, CancellationToken cancel)
    {
        try
        {
            return await SealedConnection.ConnectAsync(ConnectAsync, to, Address, context, keyring, helloLength, stop.Token, cancel)
                .ConfigureAwait(false);
        }
        catch (Exception failed) when (!cancel.IsCancellationRequested && failed is SocketException or OperationCanceledException)
        {
            throw new ConnectionLost(failed is SocketException refused ? refused.Message : "timed out", failed);
        }
    }

    /// <inheritdoc cref="Routing.RouterDriver.EndpointAcrossNat"/>
    public abstract NodeAddress? EndpointAcrossNat(NodeAddress peer);

    /// <inheritdoc cref="Routing.RouterDriver.MayBeElsewhere"/>
    public abstract bool MayBeElsewhere(NodeAddress peer);

    /// <summary>Changes the keys of everything sent and received from now on, save streams that are open. Thread-safe.</summary>
    public void Use(Keyring next)
    {
        keyring = next;
        datagrams.Use(next);
    }

    public void Start(IArrivals into)
    {
        (arrivals, datagramArrivals) = (into, OnStart(into));
        streams = new StreamPool(to => new StreamToPeer(ConnectAsync, to, () => Address, context, () => keyring, into.StreamFailed)
        {
            NeedsNewConnection = frame => MayReachAnotherNode(to, frame.Span),
        });
        Accept();
        receiving = datagrams.ReceiveAsync(datagramArrivals);
    }

    /// <remarks>Thread-safe.</remarks>
    public abstract void Send(NodeAddress to, ReadOnlySpan<byte> datagram);

    public void SendFrame(NodeAddress to, ReadOnlySpan<byte> frame)
    {
        Check.That(frame.Length <= Limits.FramePayload);
        if (!streams.TrySend(to, frame, stop.Token)) arrivals!.StreamFailed(to, StreamFailure.Unreachable);
    }

    public void Watch(NodeAddress peer, bool isWatched)
    {
        if (watches.TryRemove(peer, out var earlier)) _ = earlier.CancelAsync();
        if (!isWatched || kind != TransportKind.Sockets) return;
        var ended = watches[peer] = new CancellationTokenSource();
        var watch = new PeerWatch(peer, () => Address, context, () => keyring, arrivals!) { IsAtItsAddress = () => IsAtItsAddress(peer) };
        _ = Task.Run(() => watch.RunAsync(ended.Token));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var peer in watches.Keys) Watch(peer, isWatched: false);
        await FlushAsync().ConfigureAwait(false);
        await stop.CancelAsync().ConfigureAwait(false);
        await CloseAsync().ConfigureAwait(false);
        datagrams.Dispose();
        await Task.WhenAll(receiving, accepting).ConfigureAwait(false);
    }

    /// <summary>Called once, by the constructor of the subclass.</summary>
    /// <param name="bind">Port 0 takes any that is free.</param>
    /// <param name="advertise">What others are told; null for the address bound. Port 0 stands for the port bound.</param>
    /// <exception cref="SocketException">The port is taken, or the address is not this machine's.</exception>
    protected void Listen(IPEndPoint bind, IPEndPoint? advertise)
    {
        datagrams = Bind(bind);
        var port = advertise is { Port: > 0 } ? advertise.Port : datagrams.Port;
        Address = Addresses.ToNodeAddress((advertise ?? bind).Address, (ushort)port);
        IsOnAllAddresses = bind.Address.Equals(IPAddress.Any) || bind.Address.Equals(IPAddress.IPv6Any);
        IsDualStack = bind.Address.Equals(IPAddress.IPv6Any);
    }

    /// <summary>Binds all that listens on the address, in place of what did before.</summary>
    protected virtual DatagramSocket Bind(IPEndPoint bind) =>
        new(bind, kind, cluster, keyring, replays, from => OtherTransportSeen?.Invoke(from));

    /// <inheritdoc cref="Routing.PlainFirstRouter.IsAtItsAddress"/>
    protected abstract bool IsAtItsAddress(NodeAddress peer);

    /// <returns>The receiver of what arrives at the UDP socket.</returns>
    protected abstract IArrivals OnStart(IArrivals node);

    /// <inheritdoc cref="Connect"/>
    protected abstract ValueTask<IConnection> ConnectAsync(NodeAddress to, CancellationToken cancel);

    protected abstract ValueTask<IConnection> AcceptAsync(CancellationToken cancel);

    /// <summary>Waits briefly for datagrams that have not left yet.</summary>
    protected virtual Task FlushAsync() => Task.CompletedTask;

    /// <summary>Stops accepting connections. The UDP socket is still open. May be called twice.</summary>
    protected abstract ValueTask CloseAsync();

    /// <summary>
    /// An address that no node calls its own may be a load balancer's. A kept connection would lead to the same node for ever, which may
    /// be this one. So each member list is sent there on a new connection.
    /// </summary>
    bool MayReachAnotherNode(NodeAddress to, ReadOnlySpan<byte> frame) =>
        frame.Length > Limits.EnvelopeHeader && (MessageKind)frame[Limits.EnvelopeHeader] == MessageKind.MemberSync
        && !callers.ContainsKey(to);

    void OnCaller(NodeAddress from)
    {
        if (callers.TryAdd(from, true) && callers.Count > MaxCallers) callers.Clear();
    }

    void Accept()
    {
        var cancel = stop.Token;
        var listener = new StreamListener(AcceptAsync, context, () => keyring, arrivals!, SessionHandler)
        {
            Links = LinkHandler,
            Bridges = Bridges,
            Datagrams = CarriedDatagrams,
            OnCaller = OnCaller,
        };
        Listener = listener;
        accepting = Task.Run(() => listener.AcceptAsync(cancel));
    }
}
