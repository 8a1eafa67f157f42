namespace Gossip.Node.Streams;

/// <summary>What we send on one channel, as a stream for one writer: waits while the peer has not granted more.</summary>
/// <param name="gone">The peer is.</param>
sealed class OutputChannel(Func<ReadOnlyMemory<byte>, ValueTask> send, CancellationToken gone) : OutputStream
{
    readonly SemaphoreSlim granted = new(0);
    int credit = InputChannel.Window;
    volatile int window = InputChannel.Window;

    /// <summary>Tells the peer that the window is used up, so that it may widen it.</summary>
    public Func<ValueTask>? OnBlocked { private get; init; }

    /// <summary>False when the window would exceed the limit.</summary>
    public bool TryWiden(int bytes)
    {
        if (bytes <= 0 || bytes > InputChannel.MaxWindow - window) return false;
        window += bytes;
        return TryGrant(bytes);
    }

    /// <summary>The peer read so much. False when that is more than it got.</summary>
    public bool TryGrant(int bytes)
    {
        if (bytes <= 0 || bytes > window || Interlocked.Add(ref credit, bytes) > window) return false;
        granted.Release();
        return true;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!buffer.IsEmpty)
        {
            var most = Math.Min(buffer.Length, SealedConnection.Data);
            var taken = Math.Min(most, Volatile.Read(ref credit));
            if (taken == 0)
            {
                await WaitAsync(cancellationToken).ConfigureAwait(false);
                continue;
            }
            Interlocked.Add(ref credit, -taken);
            await send(buffer[..taken]).ConfigureAwait(false);
            var mayWiden = Volatile.Read(ref credit) == 0 && window < InputChannel.MaxWindow;
            if (mayWiden && OnBlocked is { } report) await report().ConfigureAwait(false);
            buffer = buffer[taken..];
        }
    }

    async Task WaitAsync(CancellationToken cancel)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(gone, cancel);
        try
        {
            await granted.WaitAsync(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new ConnectionLost("the other node disconnected");
        }
    }
}
