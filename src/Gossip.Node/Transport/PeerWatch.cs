using System.Net.Sockets;
using System.Security.Cryptography;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Sealing;

namespace Gossip.Node.Transport;

/// <summary>
/// Keeps an idle connection to a peer, which the peer's kernel closes in order when the process ends. Only that counts: firewalls send
/// resets, a proxy shows by the source address that the peer sees, and a live peer sends a byte first (<see cref="WatchedPeer"/>).
/// Nothing is sent after the hello, because a kernel resets a connection that has unread data.
/// </summary>
sealed class PeerWatch(NodeAddress peer, Func<NodeAddress> self, SealContext context, Func<Keyring> keyring, IArrivals arrivals)
{
    public enum Outcome { Expired, Closed, Refused, Dropped, Unproven }

    /// <summary>A dying process may still accept connections for a moment, and then drops them.</summary>
    const int MaxDropped = 5;

    static readonly TimeSpan Retry = TimeSpan.FromSeconds(1), QuickRetry = TimeSpan.FromMilliseconds(5);

    /// <summary>False while the peer is behind NAT: what happens at its private address then says nothing about it.</summary>
    public Func<bool> IsAtItsAddress { private get; init; } = () => true;

    public async Task RunAsync(CancellationToken stop)
    {
        var triesAfterClose = 0;
        while (!stop.IsCancellationRequested)
        {
            var outcome = IsAtItsAddress() ? await WatchOnceAsync(stop).ConfigureAwait(false) : Outcome.Unproven;
            if (outcome == Outcome.Refused && triesAfterClose > 0) arrivals.StreamFailed(peer, StreamFailure.ClosedAndRefused);
            var delay = outcome switch
            {
                Outcome.Expired => TimeSpan.Zero,
                Outcome.Closed when triesAfterClose <= 0 => TimeSpan.Zero,
                Outcome.Dropped when triesAfterClose > 0 => QuickRetry,
                _ => Retry,
            };
            triesAfterClose = outcome switch { Outcome.Closed => MaxDropped, Outcome.Dropped => Math.Max(0, triesAfterClose - 1), _ => 0 };
            await Task.Delay(delay, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public async Task<Outcome> WatchOnceAsync(CancellationToken stop)
    {
        var ifReset = Outcome.Dropped;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(FrameWire.Connect);
        try
        {
            using var socket = (TcpConnection)await TcpConnection.OpenAsync(peer, deadline.Token).ConfigureAwait(false);
            socket.ResetOnClose(); // The peer takes an orderly close for a proxy's.
            // A new connection replaces it before the peer, or a NAT, would drop it as idle.
            deadline.CancelAfter(FrameWire.SenderIdle);
            var challenge = new byte[SealContext.ChallengeLength];
            if (!await FrameWire.TryFillAsync(socket, challenge, deadline.Token).ConfigureAwait(false)) return Outcome.Dropped;
            ifReset = Outcome.Unproven;
            var isDirect = await IsDirectAsync(socket, challenge, deadline.Token).ConfigureAwait(false);

            var received = socket.ReceiveAsync(new byte[1], deadline.Token).AsTask();
            await ((Task)received).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (deadline.IsCancellationRequested) return Outcome.Expired;
            return await received.ConfigureAwait(false) == 0 && isDirect ? Outcome.Closed : Outcome.Unproven;
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException or EndOfStreamException)
        {
            return (error as SocketException)?.SocketErrorCode switch
            {
                SocketError.ConnectionRefused when ifReset == Outcome.Dropped => Outcome.Refused,
                SocketError.ConnectionReset or SocketError.Shutdown => ifReset,
                _ => Outcome.Unproven,
            };
        }
    }

    /// <summary>Whether the peer confirms, sealed for this connection, that it sees the address and port of this very socket.</summary>
    async Task<bool> IsDirectAsync(TcpConnection socket, byte[] challenge, CancellationToken cancel)
    {
        var keys = keyring();
        var own = RandomNumberGenerator.GetBytes(SealContext.ChallengeLength);
        var hello = new byte[FrameWire.WatchHello];
        FrameWire.WriteHello(self(), hello);
        own.CopyTo(hello, FrameWire.Hello);
        FrameWire.WriteHello(socket.Local.ToNodeAddress(), hello.AsSpan(FrameWire.SessionHello));
        using var sealer = new Sealer(keys, context.ForStream(challenge));
        await FrameWire.SendShortAsync(socket, sealer, hello).ConfigureAwait(false);

        const int ResponseLength = 1 + Limits.SealOverhead;
        using var opener = new Opener(keys, context.ForReply(challenge, own), new InTurn(), ResponseLength);
        using var reader = new FrameReader(socket, opener, cancel);
        var (response, why) = await reader.ReadAsync(ResponseLength, FrameWire.Handshake).ConfigureAwait(false);
        return why == Reject.None && response.Span is [WatchedPeer.Direct];
    }
}
