using System.Buffers;
using Gossip.Core.Primitives;

namespace Gossip.Node.Links;

/// <summary>
/// Packs the packets of all streams into frames. Sending waits its turn in the thread pool, so an idle host sends at once, and a busy one
/// shares the encryption and the system call among many requests. Thread-safe.
/// </summary>
sealed class LinkWriter(ILinkConnection connection) : IThreadPoolWorkItem
{
    readonly Lock gate = new();
    readonly Queue<ArraySegment<byte>> frames = [];
    byte[]? filling;
    int filled;
    bool isSending;

    /// <summary>Never waits. The windows of the streams bound what is queued.</summary>
    public void Write(PacketHeader header, ReadOnlySpan<byte> body = default)
    {
        Buffer(header, body);
        Flush();
    }

    /// <summary>The packet leaves with the next one of any stream, or with <see cref="Flush"/>.</summary>
    public void Buffer(PacketHeader header, ReadOnlySpan<byte> body)
    {
        Check.That(body.Length <= LinkWire.MaxMessage);
        lock (gate)
        {
            for (; body.Length > LinkWire.MaxBody; body = body[LinkWire.MaxBody..])
                Append(header with { Type = PacketType.Fragment }, body[..LinkWire.MaxBody]);
            Append(header, body);
        }
    }

    public void Flush()
    {
        lock (gate)
        {
            if (isSending || filling is null) return;
            isSending = true;
        }
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute() => _ = SendAsync();

    async Task SendAsync()
    {
        lock (gate) EndFrame();
        while (TryTake(out var frame))
            try
            {
                await connection.SendAsync(frame).ConfigureAwait(false);
                ArrayPool<byte>.Shared.Return(frame.Array!);
            }
            catch (IOException)
            {
                // The reader closes the link, after it has delivered what the other host sent before.
            }
    }

    bool TryTake(out ArraySegment<byte> frame)
    {
        lock (gate)
        {
            if (frames.TryDequeue(out frame)) return true;
            isSending = filling is not null;
            if (!isSending) return false;
        }
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        return false;
    }

    void Append(PacketHeader header, ReadOnlySpan<byte> body)
    {
        if (filled + body.Length > LinkWire.MaxBody) EndFrame();
        filling ??= ArrayPool<byte>.Shared.Rent(LinkWire.MaxFrame);
        filled += LinkWire.Write(header, body, filling.AsSpan(filled));
    }

    void EndFrame()
    {
        if (filling is not null) frames.Enqueue(new(filling, 0, filled));
        filling = null;
        filled = 0;
    }
}
