using System.Buffers.Binary;

namespace Gossip.Node.Links;

readonly record struct LinkMessage(byte Kind, byte[] Body);

enum StreamState : byte
{
    Open,

    /// <summary>One side has sent its last message.</summary>
    Ended,

    /// <summary>The server has not acted on it, so it is safe to repeat.</summary>
    Refused,

    /// <summary>One side has given up, or the link broke.</summary>
    Reset,
}

/// <summary>One call on a link: messages in both directions, in order. A slow reader holds up only its own stream. Thread-safe.</summary>
sealed class LinkStream(CallLink link, long id) : IDisposable
{
    readonly Lock gate = new();
    readonly Queue<LinkMessage> inbox = [];
    TaskCompletionSource? readable, writable;
    IThreadPoolWorkItem? onReset;
    int credit = LinkWire.Window, consumed;
    volatile StreamState state;

    public long Id => id;

    /// <summary>Messages that came before its end can still be received.</summary>
    public StreamState State => state;

    /// <summary>Nothing more can be received.</summary>
    public bool IsExhausted
    {
        get
        {
            lock (gate) return state != StreamState.Open && inbox.Count == 0;
        }
    }

    /// <summary>Never waits, and does nothing after the end. Bulk data uses <see cref="SendDataAsync"/>.</summary>
    public void Send(byte kind, ReadOnlySpan<byte> body = default)
    {
        Buffer(kind, body);
        Flush();
    }

    /// <summary>Like <see cref="Send"/>, but the message may wait for the next, so that both share a frame.</summary>
    public void Buffer(byte kind, ReadOnlySpan<byte> body)
    {
        if (state != StreamState.Open) return;
        Interlocked.Add(ref credit, -CostOf(body.Length));
        link.Writer.Buffer(new(id, PacketType.Message, kind), body);
    }

    public void Flush() => link.Writer.Flush();

    /// <summary>Sends the bytes in as many messages as they need, and waits while the other side does not read.</summary>
    public async ValueTask SendDataAsync(byte kind, ReadOnlyMemory<byte> data)
    {
        while (!data.IsEmpty && state == StreamState.Open)
        {
            if (Volatile.Read(ref credit) <= 0) await WaitForCreditAsync().ConfigureAwait(false);
            var length = Math.Min(data.Length, LinkWire.MaxBody);
            Send(kind, data.Span[..length]);
            data = data[length..];
        }
    }

    public void SendLast(byte kind, ReadOnlySpan<byte> body = default) => End(StreamState.Ended, PacketType.LastMessage, kind, body);

    /// <inheritdoc cref="StreamState.Refused"/>
    public void Refuse() => End(StreamState.Refused, PacketType.Refused);

    /// <summary>Resets the stream if it is still open.</summary>
    public void Dispose() => End(StreamState.Reset, PacketType.Reset);

    public bool TryReceive(out LinkMessage message)
    {
        lock (gate)
            if (!inbox.TryDequeue(out message)) return false;
        OnConsumed(message);
        return true;
    }

    /// <summary>Completes when a message can be received, or the stream has ended.</summary>
    public Task WaitAsync()
    {
        lock (gate) return inbox.Count > 0 || state != StreamState.Open ? Task.CompletedTask : Wait(ref readable);
    }

    /// <summary>Runs the callback if the stream is or gets reset, although nobody may be reading it.</summary>
    public void WhenReset(IThreadPoolWorkItem callback)
    {
        lock (gate)
            if (state == StreamState.Reset) ThreadPool.UnsafeQueueUserWorkItem(callback, preferLocal: false);
            else onReset = callback;
    }

    /// <summary><see cref="WakeReader"/> or the stream's end must follow.</summary>
    public void OnMessage(LinkMessage message)
    {
        lock (gate) inbox.Enqueue(message);
    }

    public void WakeReader()
    {
        lock (gate)
            if (inbox.Count > 0) Release(ref readable);
    }

    /// <summary>Called by the stream's one reader.</summary>
    public void OnConsumed(LinkMessage message)
    {
        consumed += CostOf(message.Body.Length);
        if (consumed < LinkWire.Window / 4) return;
        Span<byte> granted = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(granted, consumed);
        consumed = 0;
        link.Writer.Write(new(id, PacketType.Credit), granted);
    }

    public void OnCredit(int bytes)
    {
        lock (gate)
            if (Interlocked.Add(ref credit, bytes) > 0) Release(ref writable);
    }

    public void OnEnded(StreamState how)
    {
        if (TryLeaveOpen(how)) link.Remove(this);
    }

    void End(StreamState how, PacketType type, byte kind = 0, ReadOnlySpan<byte> body = default)
    {
        if (state != StreamState.Open || !TryLeaveOpen(how)) return;
        link.Writer.Write(new(id, type, kind), body);
        link.Remove(this);
    }

    bool TryLeaveOpen(StreamState how)
    {
        lock (gate)
        {
            if (state != StreamState.Open) return false;
            state = how;
            Release(ref readable);
            Release(ref writable);
            if (how == StreamState.Reset && onReset is not null) ThreadPool.UnsafeQueueUserWorkItem(onReset, preferLocal: false);
            return true;
        }
    }

    Task WaitForCreditAsync()
    {
        lock (gate) return credit > 0 || state != StreamState.Open ? Task.CompletedTask : Wait(ref writable);
    }

    /// <summary>With the header, so that the window also bounds the number of tiny messages.</summary>
    static int CostOf(int length) => LinkWire.HeaderLength + length;

    // The app's code must never run on the link's reader.
    static Task Wait(ref TaskCompletionSource? waiter) => (waiter ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    static void Release(ref TaskCompletionSource? waiter)
    {
        waiter?.SetResult();
        waiter = null;
    }
}
