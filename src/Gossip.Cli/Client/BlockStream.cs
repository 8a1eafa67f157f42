using Gossip.Node.Streams;

namespace Gossip.Cli.Client;

/// <summary>Reads blocks as one stream. A block need only be valid until the next is asked for.</summary>
sealed class BlockStream(IEnumerable<ReadOnlyMemory<byte>> blocks, Action advanced) : SequentialStream
{
    readonly IEnumerator<ReadOnlyMemory<byte>> next = blocks.GetEnumerator();
    ReadOnlyMemory<byte> rest;

    public override bool CanRead => true;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var filled = 0;
        while (filled < buffer.Length && (!rest.IsEmpty || next.MoveNext()))
        {
            if (rest.IsEmpty) rest = next.Current;
            var count = Math.Min(rest.Length, buffer.Length - filled);
            rest[..count].CopyTo(buffer[filled..]);
            (filled, rest) = (filled + count, rest[count..]);
        }
        advanced();
        return new(filled);
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing) next.Dispose();
        base.Dispose(disposing);
    }
}
