using System.Net;
using Gossip.Node.Streams;

namespace Gossip.Node.Calls;

/// <summary>
/// A connection or a response's body. It ends its call when it is read to its end or disposed, and fails when the called host dies.
/// </summary>
/// <param name="owner">Is disposed with it.</param>
sealed class CallStream(Stream inner, ServiceCall call, IDisposable owner) : SequentialStream
{
    /// <summary>A response that the app has dropped unread ends too.</summary>
    ~CallStream() => Dispose(false);

    public override bool CanRead => inner.CanRead;
    public override bool CanWrite => inner.CanWrite;

    public static async Task WatchAsync(HttpResponseMessage response, ServiceCall call, CancellationToken cancel)
    {
        // HttpClient never reads the body of such a response.
        if (response.RequestMessage?.Method == HttpMethod.Head)
        {
            call.Dispose();
            return;
        }
        var source = response.Content;
        response.Content = new Content(new CallStream(await source.ReadAsStreamAsync(cancel).ConfigureAwait(false), call, source));
        foreach (var (name, values) in source.Headers.NonValidated) response.Content.Headers.TryAddWithoutValidation(name, values);
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var linked = Link(cancellationToken);
        try
        {
            var read = await inner.ReadAsync(buffer, linked?.Token ?? call.HostDied).ConfigureAwait(false);
            if (read == 0 && !buffer.IsEmpty) call.Dispose();
            return read;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested || call.HostDied.IsCancellationRequested)
        {
            throw Interrupted(cancellationToken);
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        using var linked = Link(cancellationToken);
        try
        {
            await inner.WriteAsync(buffer, linked?.Token ?? call.HostDied).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested || call.HostDied.IsCancellationRequested)
        {
            throw Interrupted(cancellationToken);
        }
    }

    public override void Flush() => inner.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing) owner.Dispose();
        call.Dispose();
        base.Dispose(disposing);
    }

    CancellationTokenSource? Link(CancellationToken byCaller) =>
        byCaller.CanBeCanceled ? CancellationTokenSource.CreateLinkedTokenSource(byCaller, call.HostDied) : null;

    static Exception Interrupted(CancellationToken byCaller) => byCaller.IsCancellationRequested
        ? new TaskCanceledException(null, null, byCaller)
        : new HttpIOException(HttpRequestError.ResponseEnded, "the called host has died");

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
