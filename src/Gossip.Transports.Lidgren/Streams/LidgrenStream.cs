using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Gossip.Core.Primitives;
using Gossip.Node.Transport;
using Lidgren.Network;

namespace Gossip.Transports.Lidgren.Streams;

/// <summary>
/// A byte stream over one Lidgren connection. Lidgren orders and retransmits, but it queues without limit on both sides, so the receiver
/// grants credit as its reader takes bytes.
/// </summary>
/// <param name="abort">Resets the stream at both ends.</param>
sealed class LidgrenStream(NodeAddress peer, LidgrenEngine engine, Action abort) : IConnection
{
    /// <summary>Bytes sent and not yet read: more than three times the 64 packets that Lidgren has in flight.</summary>
    public const int Window = 256 * 1024;

    /// <summary>The first byte of a Lidgren message.</summary>
    enum Message : byte { Data = 1, Credit = 2, End = 3 }

    readonly Lock gate = new();
    readonly TaskCompletionSource connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly Channel<ReadOnlyMemory<byte>> received = Channel.CreateUnbounded<ReadOnlyMemory<byte>>(); // bounded by the window
    TaskCompletionSource? creditArrived;
    NetConnection? connection;
    ReadOnlyMemory<byte> unread;
    int credit = Window, granted = Window, consumed;
    volatile bool isDisposed, hasEnded;

    public IPEndPoint Remote => peer.ToEndPoint();

    public bool IsReadable => hasEnded || !unread.IsEmpty || received.Reader.Count > 0;

    /// <summary>Fails with a <see cref="SocketException"/> if the stream ends first.</summary>
    public Task Connected => connected.Task;

    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        var hasMore = !unread.IsEmpty || await received.Reader.WaitToReadAsync(cancel).ConfigureAwait(false);
        ObjectDisposedException.ThrowIf(isDisposed, this);
        if (!hasMore) return 0;
        var length = 0;
        while (length < buffer.Length && (!unread.IsEmpty || received.Reader.TryRead(out unread)))
        {
            var part = Math.Min(unread.Length, buffer.Length - length);
            unread[..part].CopyTo(buffer[length..]);
            unread = unread[part..];
            length += part;
        }
        if ((consumed += length) >= Window / 4) Grant();
        return length;
    }

    public async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        while (true)
        {
            Task more;
            lock (gate)
            {
                ObjectDisposedException.ThrowIf(isDisposed, this);
                if (hasEnded) throw new SocketException((int)SocketError.ConnectionReset);
                while (!bytes.IsEmpty && credit > 0)
                {
                    var part = Math.Min(Math.Min(bytes.Length, credit), LidgrenEngine.MaxMessage - 1);
                    Send(Message.Data, bytes.Span[..part]);
                    bytes = bytes[part..];
                    credit -= part;
                }
                if (bytes.IsEmpty) return;
                more = (creditArrived ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
            await more.WaitAsync(cancel).ConfigureAwait(false);
        }
    }

    /// <summary>The peer resets the stream once it has received everything.</summary>
    public void Dispose()
    {
        bool isOpen;
        lock (gate)
        {
            if (isDisposed) return;
            isDisposed = true;
            isOpen = connection is not null;
            if (isOpen && !hasEnded) Send(Message.End, []);
        }
        OnEnded(SocketError.OperationAborted);
        if (!isOpen) abort();
    }

    public void OnConnected(NetConnection established)
    {
        lock (gate) connection = established;
        connected.TrySetResult();
    }

    public void OnMessage(ReadOnlyMemory<byte> message)
    {
        var body = message.IsEmpty ? message : message[1..];
        switch (message.Span)
        {
            case [(byte)Message.Data, _, ..] when Interlocked.Add(ref granted, -body.Length) >= 0:
                received.Writer.TryWrite(body);
                break;
            case [(byte)Message.Credit, _, _, _, _]:
                lock (gate)
                {
                    credit = (int)Math.Min(Window, (long)credit + BinaryPrimitives.ReadUInt32LittleEndian(body.Span));
                    ReleaseSender();
                }
                break;
            default: // the end, or a violation of the protocol
                abort();
                break;
        }
    }

    /// <summary>What has arrived can still be read.</summary>
    public void OnEnded(SocketError why)
    {
        lock (gate)
        {
            hasEnded = true;
            ReleaseSender();
        }
        received.Writer.TryComplete();
        if (connected.TrySetException(new SocketException((int)why))) _ = connected.Task.Exception; // nobody awaits an accepted stream
    }

    void Grant()
    {
        Span<byte> body = stackalloc byte[4];
        BinaryPrimitives.WriteInt32LittleEndian(body, consumed);
        Interlocked.Add(ref granted, consumed);
        consumed = 0;
        lock (gate)
            if (!hasEnded) Send(Message.Credit, body);
    }

    void ReleaseSender()
    {
        creditArrived?.SetResult();
        creditArrived = null;
    }

    void Send(Message kind, ReadOnlySpan<byte> body)
    {
        var message = engine.Peer.CreateMessage(1 + body.Length);
        message.LengthBytes = 1 + body.Length;
        message.Data[0] = (byte)kind;
        body.CopyTo(message.Data.AsSpan(1));
        engine.Peer.SendMessage(message, connection!, NetDeliveryMethod.ReliableOrdered);
        engine.OnSent();
    }
}
