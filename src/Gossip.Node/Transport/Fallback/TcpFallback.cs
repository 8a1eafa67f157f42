using Gossip.Core.Links;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Sealing;
using Gossip.Node.Transport.Nat;

namespace Gossip.Node.Transport.Fallback;

/// <summary>
/// Carries datagrams over TCP where UDP does not pass, as <see cref="Carriers"/> decides. They have a connection of their own, so that
/// a probe or a lease never waits behind frames, and the node gets them as datagrams. Thread-safe.
/// </summary>
sealed class TcpFallback : IArrivals
{
    /// <summary>Twice the buffer of the UDP socket.</summary>
    const int MaxQueuedBytes = 1 << 20;

    /// <summary>After an outage, a new connection is quicker than the old one's retransmission.</summary>
    static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(4);

    static readonly TimeSpan FlushPoll = TimeSpan.FromMilliseconds(5);

    readonly Carriers carriers = new();
    readonly SocketTransport transport;
    readonly StreamPool streams;
    IArrivals node = new NoArrivals();

    public TcpFallback(SocketTransport transport, SealContext context)
    {
        this.transport = transport;
        streams = new StreamPool(to =>
            new StreamToPeer(TcpConnection.OpenAsync, to, () => transport.Address, context, () => transport.Keyring, OnTcpFailed)
            {
                Preamble = FallbackWire.Preamble.ToArray(),
                MaxQueuedBytes = MaxQueuedBytes,
                MaxStall = MaxStall,
            });
    }

    RoutedDatagrams Udp => transport.Routing;

    /// <returns>What the UDP socket reports to.</returns>
    public IArrivals DeliverTo(IArrivals node)
    {
        this.node = node;
        return this;
    }

    public void Send(NodeAddress to, ReadOnlySpan<byte> datagram)
    {
        Check.That(datagram.Length <= Limits.DatagramPayload);
        var carrier = carriers.Choose(to, ProbeRoles.Of(datagram), Environment.TickCount64);

        // Only UDP crosses NAT.
        var byTcp = carrier.ByTcp && Udp.IsAtItsAddress(to);
        if (carrier.ByUdp || !byTcp) Udp.Send(to, datagram);
        if (carrier.Echo is { } token) Udp.Send(to, FallbackWire.Write(FallbackWire.EchoRequest, token));
        if (byTcp) streams.TrySend(to, datagram, transport.Stopping);
    }

    /// <summary>Takes a datagram that came by TCP.</summary>
    public void OnCarried(NodeAddress from, ReadOnlySpan<byte> payload)
    {
        if (from == transport.Address) return; // A load balancer has handed the connection back.
        carriers.OnTcp(from, Environment.TickCount64);
        if (payload.Length > Limits.DatagramPayload) node.Rejected(from, Reject.TooLarge);
        else if (!payload.SequenceEqual(FallbackWire.Preamble)) node.DatagramArrived(from, payload);
    }

    /// <summary>Waits for queued datagrams to be written, since the last ones say that the node leaves.</summary>
    public async Task FlushAsync()
    {
        using var deadline = new CancellationTokenSource(FrameWire.Connect / 2);
        var peers = carriers.TcpPeers();
        while (peers.Any(streams.IsBusy) && !deadline.IsCancellationRequested) await Task.Delay(FlushPoll).ConfigureAwait(false);
    }

    void OnTcpFailed(NodeAddress to, StreamFailure why)
    {
        if (why == StreamFailure.Refused && carriers.NeedsTcp(to)) node.StreamFailed(to, why);
    }

    void IArrivals.DatagramArrived(NodeAddress from, ReadOnlySpan<byte> payload)
    {
        if (FallbackWire.Read(FallbackWire.EchoRequest, payload) is { } requested)
        {
            Udp.Send(from, FallbackWire.Write(FallbackWire.EchoResponse, requested));
        }
        else if (FallbackWire.Read(FallbackWire.EchoResponse, payload) is { } token)
        {
            carriers.OnEcho(from, token, Environment.TickCount64);
        }
        else
        {
            carriers.OnUdp(from, Environment.TickCount64);
            node.DatagramArrived(from, payload);
        }
    }

    /// <summary>The UDP socket has been told of a closed port.</summary>
    void IArrivals.StreamFailed(NodeAddress to, StreamFailure why)
    {
        if (carriers.OnUdpRefused(to)) node.StreamFailed(to, why);
        else if (!carriers.UsesTcp(to)) streams.TrySend(to, FallbackWire.Preamble, transport.Stopping); // TCP is refused too, or works.
    }

    ValueTask IArrivals.FrameArrivedAsync(NodeAddress from, ReadOnlyMemory<byte> payload, CancellationToken cancel) =>
        node.FrameArrivedAsync(from, payload, cancel);

    void IArrivals.Rejected(NodeAddress from, Reject why) => node.Rejected(from, why);
}
