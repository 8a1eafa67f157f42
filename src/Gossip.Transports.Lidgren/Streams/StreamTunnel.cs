using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Gossip.Core.Primitives;
using Gossip.Node.Transport;
using Gossip.Node.Transport.Routing;
using Lidgren.Network;

namespace Gossip.Transports.Lidgren.Streams;

/// <summary>
/// Carries Lidgren's connections inside sealed packets. Lidgren authenticates nothing: one forged packet can end a connection, or make it
/// allocate 256 MB. So it never sees the network. It talks to a loopback socket for each stream, which stands in for the peer. That also
/// lets a stream outlive a change of NAT mapping or relay. Thread-safe.
/// </summary>
sealed class StreamTunnel : IAsyncDisposable
{
    public delegate void Sender(NodeAddress to, PacketKind kind, ReadOnlySpan<byte> body);

    const byte LidgrenConnect = 131; // the first byte of the packet that opens a connection
    const int IdLength = sizeof(ulong);

    static readonly TimeSpan GoodbyeTimeout = TimeSpan.FromMilliseconds(250);

    /// <param name="Id">Even at the side that connected. The other side has the next number, and a packet has its receiver's.</param>
    /// <param name="Proxy">Connected to the engine's socket, so that it receives from nobody else.</param>
    sealed record Link(ulong Id, NodeAddress Peer, Socket Proxy, IPEndPoint ProxyEndpoint, LidgrenStream Stream)
    {
        /// <summary>Used on the engine's thread only.</summary>
        public NetConnection? Connection { get; set; }

        public TaskCompletionSource ResetArrived { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    readonly Sender send;
    readonly LidgrenEngine engine;
    readonly ConcurrentDictionary<ulong, Link> open = [];
    readonly ConcurrentDictionary<IPEndPoint, Link> proxies = []; // until Lidgren has dropped the connection, so no port is reused early
    readonly Channel<IConnection> accepted = Channel.CreateUnbounded<IConnection>(); // bounded by the number of proxies
    volatile Dictionary<ulong, Link>? closing;

    public StreamTunnel(Sender send)
    {
        this.send = send;
        engine = new LidgrenEngine(OnMessage, () => !proxies.IsEmpty);
    }

    /// <summary>The streams that hold a socket.</summary>
    public int Count => proxies.Count;

    public async ValueTask<IConnection> ConnectAsync(NodeAddress to, CancellationToken cancel)
    {
        var link = Add((ulong)Random.Shared.NextInt64() << 1, to);
        engine.Post(() =>
        {
            if (open.ContainsKey(link.Id)) Attach(link, engine.Peer.Connect(link.ProxyEndpoint));
        });
        try
        {
            await link.Stream.Connected.WaitAsync(cancel).ConfigureAwait(false);
            return link.Stream;
        }
        catch
        {
            link.Stream.Dispose();
            throw;
        }
    }

    public ValueTask<IConnection> AcceptAsync(CancellationToken cancel) => accepted.Reader.ReadAsync(cancel);

    /// <summary>Takes an authentic packet. Called by one thread at a time.</summary>
    public void Receive(NodeAddress from, PacketKind kind, ReadOnlySpan<byte> body)
    {
        if (body.Length < IdLength) return;
        var id = BinaryPrimitives.ReadUInt64LittleEndian(body);
        if (kind == PacketKind.StreamReset)
        {
            closing?.GetValueOrDefault(id)?.ResetArrived.TrySetResult();
            End(id, SocketError.ConnectionReset, tellsPeer: false);
            return;
        }
        try
        {
            if (!open.TryGetValue(id, out var link))
            {
                if (kind != PacketKind.Stream || id % 2 == 0 || body[IdLength..] is not [LidgrenConnect, ..]
                    || proxies.Count >= 2 * StreamListener.MostStreams || closing is not null)
                {
                    SendId(from, PacketKind.StreamReset, id);
                    return;
                }
                // The peer may have restarted. Find out now, or the response to its first frame would go to a stream that it has lost.
                // A stream that is still connecting is left out: the check could overtake its first packet.
                foreach (var (_, other) in open)
                    if (other.Peer == from && other.Id % 2 == 0 && other.Stream.Connected.IsCompleted)
                        SendId(from, PacketKind.StreamCheck, other.Id);
                link = Add(id, from);
                _ = ExpireAsync(link);
            }
            if (kind != PacketKind.Stream) return;
            link.Proxy.Send(body[IdLength..]);
            engine.Wake();
        }
        catch (Exception lost) when (lost is SocketException or ObjectDisposedException)
        {
            // Out of sockets, or the stream has just ended. The peer retransmits.
        }
    }

    /// <summary>No process listens at the address any more.</summary>
    public void OnRefused(NodeAddress peer)
    {
        foreach (var (id, link) in open)
            if (link.Peer == peer) End(id, SocketError.ConnectionRefused, tellsPeer: false);
    }

    /// <summary>Waits briefly until the peers know, so that none of them writes to an old stream after this node has restarted.</summary>
    public async ValueTask DisposeAsync()
    {
        if (closing is not null) return;
        var links = closing = open.ToArray().ToDictionary();
        foreach (var (id, link) in links)
        {
            End(id, SocketError.OperationAborted, tellsPeer: true);
            SendId(link.Peer, PacketKind.StreamCheck, id);
        }
        await Task.WhenAll(links.Values.Select(link => link.ResetArrived.Task)).WaitAsync(GoodbyeTimeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await engine.DisposeAsync().ConfigureAwait(false);
        foreach (var (_, link) in proxies) Release(link);
    }

    /// <exception cref="SocketException">There are no more sockets.</exception>
    Link Add(ulong id, NodeAddress peer)
    {
        if (closing is not null) throw new SocketException((int)SocketError.OperationAborted);
        var proxy = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            proxy.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            proxy.Connect(engine.Endpoint);
            proxy.ReceiveBufferSize = LidgrenStream.Window;
        }
        catch
        {
            proxy.Dispose();
            throw;
        }
        var stream = new LidgrenStream(peer, engine, () => End(id, SocketError.ConnectionReset, tellsPeer: true));
        var link = new Link(id, peer, proxy, (IPEndPoint)proxy.LocalEndPoint!, stream);
        open[id] = proxies[link.ProxyEndpoint] = link;
        _ = ForwardAsync(link);
        return link;
    }

    /// <summary>Passes what Lidgren sends on to the peer.</summary>
    async Task ForwardAsync(Link link)
    {
        var packet = new byte[IdLength + LidgrenEngine.MaxPacket];
        BinaryPrimitives.WriteUInt64LittleEndian(packet, link.Id ^ 1);
        try
        {
            while (true)
            {
                var length = await link.Proxy.ReceiveAsync(packet.AsMemory(IdLength)).ConfigureAwait(false);
                if (open.ContainsKey(link.Id)) send(link.Peer, PacketKind.Stream, packet.AsSpan(0, IdLength + length));
            }
        }
        catch (Exception closed) when (closed is SocketException or ObjectDisposedException)
        {
            End(link.Id, SocketError.ConnectionReset, tellsPeer: true);
        }
    }

    /// <summary>Ends an incoming stream whose handshake does not finish, as when its first packet was a replay.</summary>
    async Task ExpireAsync(Link link)
    {
        await link.Stream.Connected.WaitAsync(2 * FrameWire.Connect).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!link.Stream.Connected.IsCompleted) End(link.Id, SocketError.TimedOut, tellsPeer: true);
    }

    void End(ulong id, SocketError why, bool tellsPeer)
    {
        if (!open.TryRemove(id, out var link)) return;
        link.Stream.OnEnded(why);
        if (tellsPeer) SendId(link.Peer, PacketKind.StreamReset, id);
        engine.Post(() =>
        {
            if (link.Connection is { } connection) connection.Disconnect("");
            else Release(link);
        });
    }

    void Release(Link link)
    {
        End(link.Id, SocketError.TimedOut, tellsPeer: true);
        proxies.TryRemove(KeyValuePair.Create(link.ProxyEndpoint, link));
        link.Proxy.Dispose();
    }

    void SendId(NodeAddress to, PacketKind kind, ulong id)
    {
        Span<byte> body = stackalloc byte[IdLength];
        BinaryPrimitives.WriteUInt64LittleEndian(body, id ^ 1);
        send(to, kind, body);
    }

    static void Attach(Link link, NetConnection connection) => (link.Connection, connection.Tag) = (connection, link);

    void OnMessage(NetIncomingMessage message)
    {
        if (message.SenderConnection is not { } connection) return;
        switch (message.MessageType, connection.Tag as Link)
        {
            case (NetIncomingMessageType.ConnectionApproval, _):
                // Any local process can send to the engine's port. Only a proxy may connect.
                if (proxies.GetValueOrDefault(connection.RemoteEndPoint) is { Connection: null } incoming && open.ContainsKey(incoming.Id))
                {
                    Attach(incoming, connection);
                    connection.Approve();
                    engine.OnSent(); // the response may have to be repeated
                }
                else connection.Deny();
                break;
            case (NetIncomingMessageType.Data, { } link):
                link.Stream.OnMessage(message.Data.AsMemory(0, message.LengthBytes));
                break;
            case (NetIncomingMessageType.StatusChanged, { } link):
                OnStatus(link, connection, (NetConnectionStatus)message.ReadByte());
                break;
        }
    }

    void OnStatus(Link link, NetConnection connection, NetConnectionStatus status)
    {
        if (status == NetConnectionStatus.Disconnected)
        {
            engine.ResendDelays.Remove(connection);
            Release(link);
        }
        if (status != NetConnectionStatus.Connected) return;
        // Lidgren lets any port of the same IP address complete a handshake.
        if (!connection.RemoteEndPoint.Equals(link.ProxyEndpoint)) End(link.Id, SocketError.ConnectionReset, tellsPeer: true);
        if (!open.ContainsKey(link.Id))
        {
            connection.Disconnect("");
            return;
        }
        engine.ResendDelays[connection] = new ResendDelay(connection);
        link.Stream.OnConnected(connection);
        if (link.Id % 2 == 1) accepted.Writer.TryWrite(link.Stream);
    }
}
