using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Sealing;

namespace Gossip.Node.Transport;

/// <summary>
/// Keeps an idle connection to a peer, which the peer's kernel closes when the process ends. A longer hello begins the watch, and an
/// empty frame ends it. Nothing is sent in between, so a firewall that rejects packets has none to answer with a reset.
/// </summary>
sealed class PeerWatch(NodeAddress peer, Func<NodeAddress> self, SealContext context, Func<Keyring> keyring, IArrivals arrivals)
{
    enum Outcome { Expired, Reset, Refused, Dropped, Unreachable }

    /// <summary>A dying process may still accept connections for a moment, and then drops them.</summary>
    const int MaxDropped = 5;

    static readonly TimeSpan Retry = TimeSpan.FromSeconds(1), QuickRetry = TimeSpan.FromMilliseconds(5);

    public async Task RunAsync(CancellationToken stop)
    {
        var triesAfterReset = 0;
        while (!stop.IsCancellationRequested)
        {
            var outcome = await WatchOnceAsync(stop).ConfigureAwait(false);
            if (outcome == Outcome.Refused && triesAfterReset > 0) arrivals.StreamFailed(peer, StreamFailure.ResetAndRefused);
            var delay = outcome switch
            {
                Outcome.Expired => TimeSpan.Zero,
                Outcome.Reset when triesAfterReset <= 0 => TimeSpan.Zero,
                Outcome.Dropped when triesAfterReset > 0 => QuickRetry,
                _ => Retry, // also after a second reset in a row, as by a peer with another key
            };
            triesAfterReset = outcome switch { Outcome.Reset => MaxDropped, Outcome.Dropped => Math.Max(0, triesAfterReset - 1), _ => 0 };
            await Task.Delay(delay, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    async Task<Outcome> WatchOnceAsync(CancellationToken stop)
    {
        var ifClosed = Outcome.Dropped;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(FrameWire.Connect);
        try
        {
            using var socket = await TcpConnection.OpenAsync(peer, deadline.Token).ConfigureAwait(false);
            // A new connection replaces it before the peer, or a NAT, would drop it as idle.
            deadline.CancelAfter(FrameWire.SenderIdle);
            var challenge = new byte[SealContext.ChallengeLength];
            if (!await FrameWire.TryFillAsync(socket, challenge, deadline.Token).ConfigureAwait(false)) return ifClosed;
            ifClosed = Outcome.Reset;
            using var sealer = new Sealer(keyring(), context.ForStream(challenge));
            var hello = new byte[FrameWire.WatchHello];
            FrameWire.WriteHello(self(), hello);
            await SendAsync(socket, sealer, hello).ConfigureAwait(false);

            Task closed = socket.ReceiveAsync(new byte[1], deadline.Token).AsTask();
            await closed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!deadline.IsCancellationRequested) return ifClosed;
            await SendAsync(socket, sealer, []).ConfigureAwait(false);
            return Outcome.Expired;
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException)
        {
            return (error as SocketException)?.SocketErrorCode switch
            {
                SocketError.ConnectionRefused => Outcome.Refused,
                SocketError.ConnectionReset or SocketError.Shutdown => ifClosed,
                _ => Outcome.Unreachable,
            };
        }
    }

    /// <summary>So few bytes always fit the socket's buffer.</summary>
    static ValueTask SendAsync(IConnection socket, Sealer sealer, ReadOnlySpan<byte> frame)
    {
        var buffer = new byte[FrameWire.LengthPrefix + frame.Length + Limits.SealOverhead];
        return socket.SendAsync(buffer.AsMemory(0, FrameWire.Seal(sealer, frame, buffer)), CancellationToken.None);
    }
}
