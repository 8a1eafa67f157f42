using System.Buffers.Binary;
using System.Net.Sockets;
using Gossip.Core.Wire;
using Gossip.Node.Sealing;
using Gossip.Node.Streams;
using Gossip.Node.Transport;

namespace Gossip.Node.Links;

/// <summary>Encrypted frames on a connection of the node's transport. It has no timeouts, because the link has heartbeats.</summary>
/// <param name="hasCurrentKeys">Whether the node still uses the keyring of the handshake.</param>
/// <param name="stop">The transport stops, or takes another address.</param>
sealed class SealedLinkConnection(IConnection socket, Sealer sealer, Opener opener, Func<bool> hasCurrentKeys, CancellationToken stop)
    : ILinkConnection
{
    const int MaxSealed = LinkWire.MaxFrame + Limits.SealOverhead;

    /// <summary>A quarter of a sealer's nonces. The rest is for the streams that are open by then.</summary>
    const long MaxFrames = 1L << 30;

    readonly byte[] outgoing = new byte[FrameWire.LengthPrefix + MaxSealed];
    readonly byte[] incoming = new byte[FrameWire.LengthPrefix + MaxSealed];
    readonly byte[] opened = new byte[LinkWire.MaxFrame];
    readonly CancellationTokenRegistration onStop = stop.Register(socket.Dispose);
    Memory<byte> unread;
    long sentFrames, receivedFrames;

    public bool IsOutdated => sentFrames + receivedFrames > MaxFrames || !hasCurrentKeys();

    public async ValueTask SendAsync(ReadOnlyMemory<byte> frame)
    {
        try
        {
            sentFrames++;
            var length = FrameWire.Seal(sealer, frame.Span, outgoing);
            await socket.SendAsync(outgoing.AsMemory(0, length), CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            throw new ConnectionLost("the connection broke", error);
        }
    }

    public async ValueTask<ReadOnlyMemory<byte>> ReceiveAsync()
    {
        try
        {
            ReadOnlyMemory<byte> frame;
            while (!TryOpen(out frame))
            {
                unread.CopyTo(incoming);
                var read = await socket.ReceiveAsync(incoming.AsMemory(unread.Length), CancellationToken.None).ConfigureAwait(false);
                if (read == 0) throw new ConnectionLost("the other host closed the connection");
                unread = incoming.AsMemory(0, unread.Length + read);
            }
            return frame;
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            throw new ConnectionLost("the connection broke", error);
        }
    }

    public void Dispose()
    {
        onStop.Unregister();
        socket.Dispose();
        sealer.Dispose();
        opener.Dispose();
    }

    bool TryOpen(out ReadOnlyMemory<byte> frame)
    {
        frame = default;
        if (!BinaryPrimitives.TryReadInt32LittleEndian(unread.Span, out var length)) return false;
        if (length is < 0 or > MaxSealed) throw new ConnectionLost("the other host sent a frame that is too large");
        if (unread.Length < FrameWire.LengthPrefix + length) return false;

        var why = opener.Open(unread.Span.Slice(FrameWire.LengthPrefix, length), opened, out var openedLength);
        if (why != Reject.None) throw new ConnectionLost($"a frame from the other host was rejected ({why})");
        receivedFrames++;
        unread = unread[(FrameWire.LengthPrefix + length)..];
        frame = opened.AsMemory(0, openedLength);
        return true;
    }
}
