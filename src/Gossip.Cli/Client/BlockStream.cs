namespace Gossip.Cli.Client;

/// <summary>Reads blocks as one stream. A block need only be valid until the next is asked for.</summary>
sealed class BlockStream(IEnumerable<ReadOnlyMemory<byte>> blocks, Action advanced) : Stream
{
    readonly IEnumerator<ReadOnlyMemory<byte>> next = blocks.GetEnumerator();
    ReadOnlyMemory<byte> rest;

    public override bool CanRead => true;
    public override bool CanSeek => false;
    public override bool CanWrite => false;
    public override long Length => throw new NotSupportedException();
    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override int Read(Span<byte> buffer)
    {
        var filled = 0;
        while (filled < buffer.Length && (!rest.IsEmpty || next.MoveNext()))
        {
            if (rest.IsEmpty) rest = next.Current;
            var count = Math.Min(rest.Length, buffer.Length - filled);
            rest.Span[..count].CopyTo(buffer[filled..]);
            (filled, rest) = (filled + count, rest[count..]);
        }
        advanced();
        return filled;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<int>(cancellationToken) : new(Read(buffer.Span));

    public override void Flush() { }
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
    public override void SetLength(long value) => throw new NotSupportedException();
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing) next.Dispose();
        base.Dispose(disposing);
    }
}
