namespace Gossip.Node.Traffic;

/// <summary>A caller's input that can be read again from its start, until more has been read than an unconnected relay takes.</summary>
sealed class ReplayedInput
{
    /// <summary>Twice what a session's window and frames hold.</summary>
    const int MaxBytes = 1 << 20;

    readonly Stream source;
    readonly byte[] buffer = new byte[16 * 1024];
    Chunk? first;
    long total;

    /// <summary>All attempts share one read of the next chunk, so an attempt that is cancelled loses no bytes.</summary>
    sealed record Chunk(byte[] Bytes, Lazy<Task<Chunk?>> Next);

    public ReplayedInput(Stream source)
    {
        this.source = source;
        first = new Chunk([], new(ReadAsync));
    }

    /// <summary>Null once the start is no longer kept.</summary>
    public Stream? FromStart() => first is { } start ? new Reader(start) : null;

    async Task<Chunk?> ReadAsync()
    {
        var read = await source.ReadAsync(buffer).ConfigureAwait(false);
        total += read;
        if (total > MaxBytes) first = null;
        return read == 0 ? null : new Chunk(buffer[..read], new(ReadAsync));
    }

    sealed class Reader(Chunk chunk) : Stream
    {
        int offset;

        public override bool CanRead => true;
        public override bool CanSeek => false;
        public override bool CanWrite => false;
        public override long Length => throw new NotSupportedException();
        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (offset == chunk.Bytes.Length)
            {
                if (await chunk.Next.Value.WaitAsync(cancellationToken).ConfigureAwait(false) is not { } next) return 0;
                chunk = next;
                offset = 0;
            }
            var count = Math.Min(buffer.Length, chunk.Bytes.Length - offset);
            chunk.Bytes.AsMemory(offset, count).CopyTo(buffer);
            offset += count;
            return count;
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();
        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
        public override void SetLength(long value) => throw new NotSupportedException();
        public override void Flush() { }
    }
}
