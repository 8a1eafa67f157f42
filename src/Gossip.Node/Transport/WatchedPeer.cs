using Gossip.Core.Ports;
using Gossip.Node.Sealing;

namespace Gossip.Node.Transport;

/// <summary>The accepting end of a <see cref="PeerWatch"/>.</summary>
static class WatchedPeer
{
    public const byte Direct = 1, Proxied = 0;

    /// <summary>Nothing else may close the socket meanwhile, or the watcher would take that for the end of the process.</summary>
    public static async Task ServeAsync(
        IConnection socket, ReadOnlyMemory<byte> hello, Sealer sealer, IArrivals arrivals, CancellationToken stop)
    {
        var isDirect = FrameWire.ReadHello(hello.Span[FrameWire.SessionHello..]) == socket.Remote.ToNodeAddress();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(FrameWire.ReceiverIdle);
        try
        {
            await FrameWire.SendShortAsync(socket, sealer, [isDirect ? Direct : Proxied]).ConfigureAwait(false);

            // A watcher ends with a reset, even if it is killed. So this is a proxy that fakes addresses, and the watcher sees it too.
            var isClosed = await socket.ReceiveAsync(new byte[1], deadline.Token).ConfigureAwait(false) == 0;
            if (isClosed && isDirect) arrivals.StreamFailed(FrameWire.ReadHello(hello.Span), StreamFailure.WatcherClosed);
        }
        finally
        {
            // This process lives on, and so may its work. The byte arrives before the close.
            await socket.SendAsync(new byte[1], CancellationToken.None).ConfigureAwait(false);
        }
    }
}
