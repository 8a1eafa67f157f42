using System.Text.Json.Nodes;
using Gossip.Node.Streams;

namespace Gossip.Volumes.Peers;

/// <summary>A stream of bytes inside a conversation. An empty frame ends it, so a lost connection cannot pass for its end.</summary>
sealed class ChannelStream : SequentialStream
{
    const int BufferBytes = 256 << 10;

    readonly VolumeChannel channel;
    readonly CancellationToken cancel;
    ReadOnlyMemory<byte> unread;
    bool hasEnded;

    ChannelStream(VolumeChannel channel, CancellationToken cancel) => (this.channel, this.cancel) = (channel, cancel);

    public override bool CanRead => true;

    public override bool CanWrite => true;

    /// <summary>For work that blocks on the disk, which must not take the threads that the node's sockets need.</summary>
    public static Task OnThreadAsync(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Sends what <paramref name="write"/> writes on a thread of its own.</summary>
    public static Task SendAsync(VolumeChannel channel, Action<Stream> write, CancellationToken cancel) =>
        SendAsync(channel, stream => OnThreadAsync(() => write(stream)), cancel);

    public static async Task SendAsync(VolumeChannel channel, Func<Stream, Task> write, CancellationToken cancel)
    {
        var stream = new BufferedStream(new ChannelStream(channel, cancel), BufferBytes);
        await write(stream);
        await stream.FlushAsync(cancel);
        await channel.WriteBytesAsync(default, cancel);
    }

    /// <summary>Reads the response while it sends: a receiver that fails stops reading, and its error says why.</summary>
    public static async Task<JsonObject> CallAsync(VolumeChannel channel, Func<CancellationToken, Task> send, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var (response, sending) = (channel.ReadAsync(stop.Token), send(stop.Token));
        var first = await Task.WhenAny(response, sending);
        if (!first.IsCompletedSuccessfully) await stop.CancelAsync();
        await Task.WhenAll(response, sending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
        return await response;
    }

    /// <summary>Runs <paramref name="read"/> on a thread of its own, and skips what it leaves.</summary>
    public static async Task ReceiveAsync(VolumeChannel channel, Action<Stream> read, CancellationToken cancel)
    {
        var stream = new ChannelStream(channel, cancel);
        await OnThreadAsync(() => read(stream));
        await stream.CopyToAsync(Null, cancel);
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (unread.IsEmpty) await FillAsync();
        return Take(buffer.Span);
    }

    public override int Read(Span<byte> buffer)
    {
        if (unread.IsEmpty) FillAsync().GetAwaiter().GetResult();
        return Take(buffer);
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancel.ThrowIfCancellationRequested();
        for (; !buffer.IsEmpty; buffer = buffer[Math.Min(buffer.Length, BufferBytes)..])
            await channel.WriteBytesAsync(buffer[..Math.Min(buffer.Length, BufferBytes)], cancel);
    }

    async Task FillAsync()
    {
        if (!hasEnded) hasEnded = (unread = await channel.ReadBytesAsync(cancel)).IsEmpty;
    }

    int Take(Span<byte> buffer)
    {
        var count = Math.Min(buffer.Length, unread.Length);
        unread.Span[..count].CopyTo(buffer);
        unread = unread[count..];
        return count;
    }
}
