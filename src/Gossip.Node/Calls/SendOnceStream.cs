using System.Runtime.CompilerServices;
using System.Text;
using Gossip.Node.Streams;

namespace Gossip.Node.Calls;

/// <summary>
/// An HTTP/1 client's connection that throws if it ends between an unsafe request and its response.
/// .NET resends a request after the end of the stream, but not after an exception. See <see cref="SendOnce"/>.
/// </summary>
sealed class SendOnceStream(Stream inner) : SequentialStream
{
    /// <summary>Longer than every safe method, so the rest of a name does not matter.</summary>
    const int MethodPrefixLength = 8;

    volatile bool awaitsResponse;

    public override bool CanRead => inner.CanRead;
    public override bool CanWrite => inner.CanWrite;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var read = await inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        return Check(read, buffer.Length);
    }

    public override int Read(byte[] buffer, int offset, int count) => Check(inner.Read(buffer, offset, count), count);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (StartsUnsafeRequest(buffer.Span)) awaitsResponse = true;
        return inner.WriteAsync(buffer, cancellationToken);
    }

    public override void Flush() => inner.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing) inner.Dispose();
        base.Dispose(disposing);
    }

    int Check(int read, int requested)
    {
        if (read > 0) awaitsResponse = false;
        var hasEnded = read == 0 && requested > 0;
        if (hasEnded && awaitsResponse)
            throw new HttpIOException(HttpRequestError.ResponseEnded, "the server closed the connection without a response");
        return read;
    }

    /// <summary>.NET buffers a request's head, so the whole request line is at the start of one write.</summary>
    static bool StartsUnsafeRequest(ReadOnlySpan<byte> written)
    {
        var line = written[..(written.IndexOf((byte)'\n') + 1)];
        if (!line.EndsWith(" HTTP/1.1\r\n"u8) && !line.EndsWith(" HTTP/1.0\r\n"u8)) return false;
        Span<char> method = stackalloc char[Math.Min(line.IndexOf((byte)' '), MethodPrefixLength)];
        Encoding.Latin1.GetChars(line[..method.Length], method);
        return SendOnce.AppliesTo(method);
    }
}
