using System.Diagnostics;

namespace Gossip;

/// <summary>A program's output, which ends soon after the program does, even if a daemon that it started keeps the pipe open.</summary>
/// <param name="grace">The total wait for an empty pipe after the exit. The time that a slow reader takes does not count.</param>
sealed class ProgramOutput(Stream pipe, TimeSpan grace, CancellationToken exited) : Stream
{
    public static readonly TimeSpan DefaultGrace = TimeSpan.FromSeconds(2);

    /// <summary>For data, which a wrapper script may pass through a filter that ends later than the script.</summary>
    public static readonly TimeSpan DataGrace = TimeSpan.FromMinutes(1);

    TimeSpan waited;

    public override bool CanRead => true;
    public override bool CanSeek => false;
    public override bool CanWrite => false;
    public override long Length => throw new NotSupportedException();
    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, exited);
        try
        {
            if (!exited.IsCancellationRequested) return await pipe.ReadAsync(buffer, stop.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // A new read finds the program's last bytes at once, so they cannot lose a race with the timer.
        }
        return await ReadRestAsync(buffer, cancellationToken).ConfigureAwait(false);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) =>
        ReadAsync(buffer, offset, count, CancellationToken.None).GetAwaiter().GetResult();

    public override void Flush() { }
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
    public override void SetLength(long value) => throw new NotSupportedException();
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    async ValueTask<int> ReadRestAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        if (waited >= grace) return 0;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var read = pipe.ReadAsync(buffer, stop.Token);
        if (read.IsCompleted) return await read.ConfigureAwait(false);
        var started = Stopwatch.GetTimestamp();
        stop.CancelAfter(grace - waited);
        try
        {
            var count = await read.ConfigureAwait(false);
            waited += Stopwatch.GetElapsedTime(started);
            return count;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            waited = grace;
            return 0;
        }
    }
}
