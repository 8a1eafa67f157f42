using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Gossip.Node.Streams;

namespace Gossip.Node.Links;

/// <summary>
/// One connection that carries all of a host's calls to another, outside the event loop. As in HTTP/2 (RFC 9113), only the client opens
/// streams, in rising order, and a server that stops names the last one that it took. So a call that it never saw can be repeated.
/// Only the client closes an idle link, which therefore cannot cross a new call. Thread-safe.
/// </summary>
/// <param name="serve">Takes each new stream on the thread pool. Null on the client's side.</param>
sealed class CallLink(ILinkConnection connection, TimeProvider time, Action<LinkStream, LinkMessage>? serve = null)
{
    /// <summary>30 s without a frame, and two minutes without a stream. A pause of this process counts as one tick.</summary>
    const int MaxSilentTicks = 6, MaxIdleTicks = 24;

    static readonly TimeSpan Tick = TimeSpan.FromSeconds(5);

    readonly Lock gate = new();
    readonly Dictionary<long, LinkStream> streams = [];
    readonly TaskCompletionSource welcomed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    ArrayBufferWriter<byte>? fragments;

    /// <summary>Its reader is woken once for adjacent messages, so that it passes on a response's headers and body in one write.</summary>
    LinkStream? receiving;

    long lastStream;
    int silentTicks, idleTicks;
    volatile bool isDraining;

    public LinkWriter Writer { get; } = new(connection);

    /// <summary>The server's <see cref="LinkedApp.Identity"/>. Empty if it serves no HTTP requests.</summary>
    public string PeerApp { get; private set; } = "";

    public bool TakesStreams => !isDraining;

    /// <summary>Null until it is closed.</summary>
    public string? CloseReason { get; private set; }

    /// <summary>Also completes if it closes first.</summary>
    public Task Welcomed => welcomed.Task;

    /// <summary>It has no stream, and takes no more.</summary>
    public Task Drained => drained.Task;

    public Task Closed => closed.Task;

    /// <summary>Receives until the link closes.</summary>
    public async Task RunAsync()
    {
        using var timer = time.CreateTimer(_ => OnTick(), null, Tick, Tick);
        var reason = "the other host violated the protocol";
        try
        {
            while (true) OnFrame((await connection.ReceiveAsync().ConfigureAwait(false)).Span);
        }
        catch (IOException error)
        {
            reason = error.Message;
        }
        finally
        {
            Close(reason);
        }
    }

    /// <summary>Null if the link takes no more streams. Nothing was sent then.</summary>
    public LinkStream? TryOpen(LinkService service, ReadOnlySpan<byte> request)
    {
        lock (gate)
        {
            if (isDraining) return null;
            var stream = new LinkStream(this, ++lastStream);
            stream.Send((byte)service, request);
            streams.Add(stream.Id, stream);
            idleTicks = 0;
            return stream;
        }
    }

    /// <summary>Takes no more streams. The client closes the link when the open ones have ended.</summary>
    public void Drain()
    {
        lock (gate)
        {
            if (!isDraining && serve is not null) Writer.Write(new(lastStream, PacketType.GoAway));
            isDraining = true;
            if (streams.Count > 0) return;
        }
        drained.TrySetResult();
        if (serve is null) Close("the link takes no more calls");
    }

    public void Remove(LinkStream stream)
    {
        lock (gate) streams.Remove(stream.Id);
        if (isDraining) Drain();
    }

    public void Close(string reason)
    {
        lock (gate)
        {
            if (CloseReason is not null) return;
            CloseReason = reason;
            isDraining = true;
        }
        connection.Dispose();
        EndStreamsAfter(0, StreamState.Reset);
        welcomed.TrySetResult();
        drained.TrySetResult();
        closed.SetResult();
    }

    void OnTick()
    {
        Writer.Write(new(0, PacketType.Heartbeat));
        lock (gate) idleTicks = streams.Count == 0 ? idleTicks + 1 : 0;
        if (Interlocked.Increment(ref silentTicks) > MaxSilentTicks) Close("the other host has stopped responding");
        else if (connection.IsOutdated || (serve is null && idleTicks > MaxIdleTicks)) Drain();
    }

    void OnFrame(ReadOnlySpan<byte> frame)
    {
        Volatile.Write(ref silentTicks, 0);
        while (!frame.IsEmpty)
        {
            var header = LinkWire.Read(ref frame, out var body);
            OnPacket(header, body);
        }
        SwitchTo(null);
    }

    void SwitchTo(LinkStream? stream)
    {
        if (stream == receiving) return;
        receiving?.WakeReader();
        receiving = stream;
    }

    void OnPacket(PacketHeader header, ReadOnlySpan<byte> body)
    {
        switch (header.Type)
        {
            case PacketType.Welcome:
                PeerApp = Encoding.UTF8.GetString(body);
                welcomed.TrySetResult();
                break;
            case PacketType.Fragment:
                fragments ??= new();
                fragments.Write(body);
                if (fragments.WrittenCount > LinkWire.MaxMessage) throw new ConnectionLost("the other host sent too large a message");
                break;
            case PacketType.Message or PacketType.LastMessage:
                OnMessage(header, new LinkMessage(header.Kind, fragments is null ? body.ToArray() : [.. fragments.WrittenSpan, .. body]));
                fragments = null;
                break;
            case PacketType.Credit when BinaryPrimitives.TryReadInt32LittleEndian(body, out var bytes):
                Find(header.Stream)?.OnCredit(bytes);
                break;
            case PacketType.Reset:
                Find(header.Stream)?.OnEnded(StreamState.Reset);
                break;
            case PacketType.Refused:
                Find(header.Stream)?.OnEnded(StreamState.Refused);
                break;
            case PacketType.GoAway:
                Drain();
                EndStreamsAfter(header.Stream, StreamState.Refused);
                break;
        }
    }

    void OnMessage(PacketHeader header, LinkMessage message)
    {
        if (serve is not null && header.Stream > lastStream) Accept(new LinkStream(this, header.Stream), message);
        else if (Find(header.Stream) is { } stream)
        {
            SwitchTo(stream);
            stream.OnMessage(message);
            if (header.Type == PacketType.LastMessage) stream.OnEnded(StreamState.Ended);
        }
    }

    void Accept(LinkStream stream, LinkMessage request)
    {
        lock (gate)
        {
            // The GoAway has refused it already.
            if (isDraining) return;
            lastStream = stream.Id;
            streams.Add(stream.Id, stream);
        }
        stream.OnConsumed(request);
        ThreadPool.UnsafeQueueUserWorkItem(static call => call.serve!(call.stream, call.request), (serve, stream, request), false);
    }

    LinkStream? Find(long id)
    {
        lock (gate) return streams.GetValueOrDefault(id);
    }

    void EndStreamsAfter(long id, StreamState how)
    {
        LinkStream[] ending;
        lock (gate) ending = [.. streams.Values.Where(stream => stream.Id > id)];
        foreach (var stream in ending) stream.OnEnded(how);
    }
}
