using Gossip.Core.Primitives;

namespace Gossip.Node.Transport.Nat;

/// <summary>The accepting end of a <see cref="Bridge"/>. Its hello has proved the key.</summary>
sealed class BridgeServer(SocketTransport transport, PeerDialer dialer, CallBacks calls, OpenConnections open)
{
    /// <summary>Streams that one node relays at once: 512 x 2 buffers x 64 KiB = 64 MiB. Callers then try other members.</summary>
    public const int MaxRelayed = 512;

    /// <summary>The two ends see only their own half of a relayed stream, so it is the relay that notices a stall.</summary>
    static readonly TimeSpan Stall = TimeSpan.FromSeconds(8);

    int relayed;

    /// <inheritdoc cref="ServeBridge"/>
    public async Task ServeAsync(IConnection socket, ReadOnlyMemory<byte> hello, CancellationToken stop)
    {
        var bridge = Bridge.Read(hello.Span);
        var connection = (TcpConnection)socket;
        switch (bridge.Kind)
        {
            case BridgeKind.Check when bridge.Target == transport.Address:
                await bridge.ConfirmAsync(socket, stop).ConfigureAwait(false);
                await transport.ServeAsync(connection).ConfigureAwait(false);
                break;
            case BridgeKind.CallBack when calls.OnCalledBack(bridge.Ticket, connection):
                await connection.Disposed.WaitAsync(stop).ConfigureAwait(false);
                break;
            case BridgeKind.Relay:
                await RelayAsync(open.Add(FrameWire.ReadHello(hello.Span), connection), bridge, stop).ConfigureAwait(false);
                break;
        }
    }

    async Task RelayAsync(TcpConnection caller, Bridge bridge, CancellationToken stop)
    {
        try
        {
            // Only to a node that has shown the key, so that a relay is no proxy into its own network.
            if (Interlocked.Increment(ref relayed) > MaxRelayed || transport.Routing.PathTo(bridge.Target).Node is null) return;
            using var target = await ConnectAsync(bridge.Target, stop).ConfigureAwait(false);
            caller.LimitRetransmission(Stall);
            target.LimitRetransmission(Stall);
            await bridge.ConfirmAsync(caller, stop).ConfigureAwait(false);
            await new Splice(caller, target).RunAsync(stop).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref relayed);
        }
    }

    async Task<TcpConnection> ConnectAsync(NodeAddress target, CancellationToken stop)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(FrameWire.Connect);
        return await dialer.ConnectAsync(target, mayRelay: false, deadline.Token).ConfigureAwait(false);
    }
}
