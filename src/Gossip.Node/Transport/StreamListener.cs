using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Links;
using Gossip.Node.Sealing;
using Gossip.Node.Streams;
using Gossip.Node.Transport.Fallback;

namespace Gossip.Node.Transport;

/// <summary>Takes a connection whose hello is a <see cref="Nat.Bridge"/>. The connection is closed when the task ends.</summary>
delegate Task ServeBridge(IConnection socket, ReadOnlyMemory<byte> hello, CancellationToken cancel);

/// <summary>
/// Accepts streams and reads their frames. Until a stream has proved by its hello that it knows the key it may hold 97
/// bytes for ten seconds; after that a member is trusted with frames, but not with all our memory: of great frames only a
/// few are read at once, the others wait in the senders' kernels. A stream whose hello asks for a session is handed on.
/// </summary>
/// <param name="sessions">Takes sessions, each until it ends; null refuses them.</param>
sealed class StreamListener(
    Func<CancellationToken, ValueTask<IConnection>> accept, SealContext context, Func<Keyring> keyring, IArrivals arrivals,
    Func<SealedConnection, NodeAddress, CancellationToken, Task<Reject>>? sessions)
{
    /// <summary>Beyond this, the stream that has been idle longest is closed. Its sender connects again when it needs to.</summary>
    public const int MostStreams = 1024;

    /// <summary>This many more may still owe their hello, and this many of one address.</summary>
    public const int MostStrangers = 128, StrangersOfOne = 48;

    const int GreatFrame = 64 * 1024;
    readonly SemaphoreSlim greatFrames = new(8); // 8 x 2 buffers x 1.1 MB
    readonly Strangers strangers = new(MostStrangers, StrangersOfOne);
    readonly LinkedList<IConnection> idle = []; // between two frames, the longest first
    int streams;

    /// <inheritdoc cref="ILinkTransport.LinkHandler"/>
    public Func<ILinkConnection, Task>? Links { get; init; }

    /// <summary>Null refuses connections that carry another.</summary>
    public ServeBridge? Bridges { get; init; }

    /// <summary>Takes the frames of a connection that carries datagrams. If null, they count as frames.</summary>
    public PacketArrived? Datagrams { get; init; }

    /// <summary>Gets the address that the sender of frames names as its own.</summary>
    public Action<NodeAddress>? OnCaller { get; init; }

    public async Task AcceptAsync(CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
            try
            {
                var socket = await accept(cancel).ConfigureAwait(false);
                _ = ServeAsync(socket, cancel);
            }
            catch (SocketException)
            {
                // The one who called hung up already, or we are out of descriptors: give others time to close some.
                await Task.Delay(50, CancellationToken.None).ConfigureAwait(false);
            }
            catch (Exception ended) when (ended is OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
    }

    /// <summary>Serves a connection until it ends, whichever side opened it.</summary>
    public Task ServeAsync(IConnection socket, CancellationToken cancel)
    {
        if (Volatile.Read(ref streams) < MostStreams + MostStrangers) return ReadAsync(socket, cancel);
        socket.Dispose();
        return Task.CompletedTask;
    }

    bool IsKnownHello(int length) => length switch
    {
        FrameWire.Hello or FrameWire.WatchHello => true,
        FrameWire.SessionHello => sessions is not null,
        FrameWire.LinkHello => Links is not null,
        FrameWire.BridgeHello => Bridges is not null,
        _ => false,
    };

    async Task ReadAsync(IConnection socket, CancellationToken cancel)
    {
        Interlocked.Increment(ref streams);
        LinkedListNode<(IDisposable, IPAddress)>? stranger = null;
        var from = NodeAddress.None;
        try
        {
            using var _ = socket;
            var remote = socket.Remote;
            from = remote.ToNodeAddress();
            stranger = strangers.Enter(socket, remote.Address);
            var challenge = RandomNumberGenerator.GetBytes(SealContext.ChallengeLength);
            var keys = keyring();
            using var opener = new Opener(keys, context.ForStream(challenge), new InTurn(), FrameWire.SealedMax);
            using var reader = new FrameReader(socket, opener, cancel);

            await socket.SendAsync(challenge, cancel).ConfigureAwait(false);
            var (hello, why) = await reader.ReadAsync(FrameWire.LongestHelloSealed, FrameWire.Handshake).ConfigureAwait(false);
            var isSession = hello.Length == FrameWire.SessionHello;
            var isLink = hello.Length == FrameWire.LinkHello;
            if (why == Reject.None && !IsKnownHello(hello.Length)) why = Reject.Malformed;
            if (why == Reject.None)
            {
                if (!strangers.Leave(stranger)) return; // pushed out a moment before
                from = FrameWire.ReadHello(hello.Span);
                if (Volatile.Read(ref streams) > MostStreams) CloseIdle();
            }
            if (isSession && why == Reject.None)
            {
                using var connection = new SealedConnection(
                    socket, reader, new Sealer(keys, context.ForReply(challenge, FrameWire.ReadSessionHello(hello.Span))));
                why = await sessions!(connection, from, cancel).ConfigureAwait(false);
                if (why == Reject.None) return;
            }
            if (isLink && why == Reject.None)
            {
                var sealer = new Sealer(keys, context.ForReply(challenge, FrameWire.ReadSessionHello(hello.Span)));
                await Links!(new SealedLinkConnection(socket, sealer, opener, () => keyring() == keys, cancel)).ConfigureAwait(false);
                return;
            }
            if (why == Reject.None && hello.Length == FrameWire.WatchHello)
            {
                using var sealer = new Sealer(keys, context.ForReply(challenge, FrameWire.ReadSessionHello(hello.Span)));
                await WatchedPeer.ServeAsync(socket, hello, sealer, arrivals, cancel).ConfigureAwait(false);
                return;
            }
            if (why == Reject.None && hello.Length == FrameWire.BridgeHello)
            {
                await Bridges!(socket, hello, cancel).ConfigureAwait(false);
                return;
            }

            // The stream must be closed once the transport has stopped, or the peer's next frame would be lost in it.
            using var closing = cancel.Register(socket.Dispose);
            if (why == Reject.None) why = await ServeFramesAsync(socket, reader, from, cancel).ConfigureAwait(false);
            arrivals.Rejected(from, why);
        }
        catch (Exception ended) when (
            ended is OperationCanceledException or SocketException or ObjectDisposedException or EndOfStreamException)
        {
            // It closed, was too slow, or we stop.
        }
        finally
        {
            Interlocked.Decrement(ref streams);
            if (stranger is not null) strangers.Leave(stranger);
        }
    }

    void CloseIdle()
    {
        IConnection? longest;
        lock (idle)
        {
            longest = idle.First?.Value;
            if (longest is null) return;
            idle.RemoveFirst();
        }
        longest.Dispose();
    }

    /// <returns>The length of the next frame.</returns>
    async Task<int> AwaitFrameAsync(IConnection socket, FrameReader reader)
    {
        LinkedListNode<IConnection> waiting;
        lock (idle) waiting = idle.AddLast(socket);
        try
        {
            return await reader.ReadLengthAsync(FrameWire.ReceiverIdle).ConfigureAwait(false);
        }
        finally
        {
            lock (idle) waiting.List?.Remove(waiting);
        }
    }

    async Task<Reject> ServeFramesAsync(IConnection socket, FrameReader reader, NodeAddress from, CancellationToken cancel)
    {
        OnCaller?.Invoke(from);
        PacketArrived? datagrams = null;
        for (var isFirst = true; ; isFirst = false)
        {
            var length = await AwaitFrameAsync(socket, reader).ConfigureAwait(false);
            if (length is < 0 or > FrameWire.SealedMax) return Reject.TooLarge;
            var isGreat = length > GreatFrame;
            if (isGreat) await greatFrames.WaitAsync(cancel).ConfigureAwait(false);
            try
            {
                var (frame, why) = await reader.ReadBodyAsync(length, FrameWire.WholeFrame).ConfigureAwait(false);
                if (why != Reject.None) return why;
                if (isFirst && frame.Span.SequenceEqual(FallbackWire.Preamble)) datagrams = Datagrams;
                if (datagrams is not null) datagrams(from, frame.Span);
                else await arrivals.FrameArrivedAsync(from, frame, cancel).ConfigureAwait(false);
            }
            finally
            {
                reader.Free();
                if (isGreat) greatFrames.Release();
            }
        }
    }
}
