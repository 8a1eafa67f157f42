using System.Net;

namespace Gossip.Node.Cluster;

/// <summary>A response's body that reports when it has been read to its end or disposed. It can be written to after an upgrade.</summary>
sealed class ResponseBody(HttpContent source, Stream inner, Action onEnd) : Stream
{
    Action? pending = onEnd;

    /// <summary>A response that the app has dropped unread ends too.</summary>
    ~ResponseBody() => Dispose(false);

    public override bool CanRead => inner.CanRead;
    public override bool CanWrite => inner.CanWrite;
    public override bool CanSeek => false;
    public override long Length => throw new NotSupportedException();
    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public static async Task WatchAsync(HttpResponseMessage response, Action onEnd, CancellationToken cancel)
    {
        // HttpClient never reads the body of such a response.
        if (response.RequestMessage?.Method == HttpMethod.Head)
        {
            onEnd();
            return;
        }
        var source = response.Content;
        response.Content = new Content(new ResponseBody(source, await source.ReadAsStreamAsync(cancel).ConfigureAwait(false), onEnd));
        foreach (var (name, values) in source.Headers.NonValidated) response.Content.Headers.TryAddWithoutValidation(name, values);
    }

    public override int Read(byte[] buffer, int offset, int count) => Counted(inner.Read(buffer, offset, count), count);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        Counted(await inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false), buffer.Length);

    public override void Write(byte[] buffer, int offset, int count) => inner.Write(buffer, offset, count);

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        inner.WriteAsync(buffer, offset, count, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        inner.WriteAsync(buffer, cancellationToken);

    public override void Flush() => inner.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing) source.Dispose();
        End();
        base.Dispose(disposing);
    }

    int Counted(int read, int requested)
    {
        if (read == 0 && requested > 0) End();
        return read;
    }

    void End() => Interlocked.Exchange(ref pending, null)?.Invoke();

    /// <summary>Plain <see cref="StreamContent"/> would hand out a read-only stream, which a WebSocket cannot use.</summary>
    sealed class Content(Stream body) : StreamContent(body)
    {
        readonly Stream body = body;

        protected override Stream CreateContentReadStream(CancellationToken cancellationToken) => body;

        protected override Task<Stream> CreateContentReadStreamAsync() => Task.FromResult(body);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken) =>
            body.CopyToAsync(stream, cancellationToken);
    }
}
