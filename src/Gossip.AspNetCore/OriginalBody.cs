using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;

namespace Gossip.AspNetCore;

/// <summary>A request's body as the client sent it. While the request may yet be forwarded, it keeps what the app reads.</summary>
[SuppressMessage("Usage", "CA2213", Justification = "The streams are disposed with the request.")]
sealed class OriginalBody : Stream
{
    const int MaxMemoryBytes = 30 << 10;

    readonly HttpContext http;
    readonly Stream source;
    readonly string? encoding;
    readonly IHttpMaxRequestBodySizeFeature? limit;
    FileBufferingReadStream? kept;
    bool isInstalled, isKeeping, wasRead;

    public OriginalBody(HttpContext http)
    {
        this.http = http;
        source = http.Request.Body;
        encoding = http.Request.Headers.ContentEncoding;
        limit = http.Features.Get<IHttpMaxRequestBodySizeFeature>();
        // Decompression may come before routing. Otherwise, endpoints that are not routed keep the server's faster stream.
        if (encoding is not null || limit is null) Install();
    }

    public override bool CanRead => true;
    public override bool CanSeek => false;
    public override bool CanWrite => false;
    public override long Length => throw new NotSupportedException();
    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>A server freezes its size limit at the first read.</summary>
    bool IsUnread => !wasRead && limit is not { IsReadOnly: true };

    public void OnRouted()
    {
        if (IsUnread && http.Request.Body == source) Install();
        if (IsUnread && isInstalled) isKeeping = true;
        else if (http.Request.Headers.ContentEncoding == encoding) kept ??= http.Request.Body as FileBufferingReadStream;
    }

    /// <summary>The request is served here, so the rest of an upload needs no copy.</summary>
    public void StopKeeping()
    {
        isKeeping = false;
        kept = null;
    }

    /// <summary>The whole body, as a stream that can be rewound.</summary>
    public Stream Whole()
    {
        if (kept is not null) return kept;
        if (!isKeeping && !IsUnread)
            throw new InvalidOperationException("Cannot forward the request to its instance: middleware before routing has read or "
                + "replaced its body. Put that middleware after UseRouting.");
        kept = new FileBufferingReadStream(source, MaxMemoryBytes);
        http.Response.RegisterForDisposeAsync(kept);
        return kept;
    }

    public override int Read(byte[] buffer, int offset, int count) => OnRead().Read(buffer, offset, count);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        OnRead().ReadAsync(buffer, cancellationToken);

    public override void Flush() { }
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
    public override void SetLength(long value) => throw new NotSupportedException();
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    void Install()
    {
        http.Request.Body = this;
        isInstalled = true;
    }

    Stream OnRead()
    {
        wasRead = true;
        return isKeeping ? Whole() : source;
    }
}
