using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Gossip.Node.Links;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.AspNetCore.WebUtilities;

namespace Gossip.AspNetCore;

/// <summary>A request's body as the client sent it. While the request may yet be forwarded, it keeps what the app reads.</summary>
[SuppressMessage("Usage", "CA2213", Justification = "The streams are disposed with the request.")]
sealed class OriginalBody : BodyStream
{
    /// <summary>
    /// What is kept of a request that will probably be served here, and of any other in memory. Above 1 MiB, ASP.NET grows its buffer
    /// as needed instead of renting it whole.
    /// </summary>
    const int MaxMemoryBytes = (1 << 20) + 1;

    /// <summary>A body up to this size travels with the headers if it has arrived, which saves a round trip.</summary>
    public const int MaxSmallBytes = 16 << 10;

    readonly HttpContext http;
    readonly Stream source;
    readonly string? encoding;
    readonly long? length;
    PipeReader? serverReader;
    FileBufferingReadStream? kept, adopted;
    byte[]? small;
    bool keepsAll, hasStopped, wasRead;

    public OriginalBody(HttpContext http)
    {
        this.http = http;
        source = http.Request.Body;
        encoding = http.Request.Headers.ContentEncoding;
        length = http.Request.ContentLength;
        var serverPipe = http.Features.Get<IRequestBodyPipeFeature>();
        serverReader = serverPipe?.Reader;
        var shown = new RequestBody(http, this, serverPipe);
        http.Request.Body = shown;
        http.Features.Set<IRequestBodyPipeFeature>(shown);
    }

    public override bool CanRead => true;

    /// <summary>The part that the app has not read.</summary>
    public PipeReader Rest => serverReader ??= PipeReader.Create(source, new(bufferSize: LinkWire.MaxBody, leaveOpen: true));

    /// <summary>The server's stream.</summary>
    public Stream Source => source;

    /// <summary>The server has fixed its minimum data rate.</summary>
    public bool WasRead => wasRead || Sent is not null;

    /// <summary>What was taken from <see cref="Rest"/>. Null until another host reads the body.</summary>
    public SentBody? Sent { get; set; }

    /// <summary>The server enforces no minimum data rate, because reading began before the app could choose one.</summary>
    public bool IsUntimed { get; private set; }

    public bool MayBeForwarded => !hasStopped && (http.GetEndpoint() is not { } endpoint || RoutedEndpoint.Of(endpoint) is not null);

    /// <summary>The instance is not known to run here.</summary>
    public void KeepAll() => keepsAll = true;

    /// <summary>The app has made a buffer. That of <c>EnableBuffering</c> has a copy of a large body, whatever wraps it later.</summary>
    public void OnBuffering(FileBufferingReadStream buffer)
    {
        if (wasRead || http.Request.Body != buffer) return;
        var isDecompressed = http.Request.Headers.ContentEncoding != encoding;
        if (!isDecompressed) adopted ??= buffer;
        else if (adopted is null && http.GetEndpoint() is null) KeepAll();
    }

    /// <summary>The request is served here, so the rest of an upload needs no copy.</summary>
    public void StopKeeping() => hasStopped = true;

    /// <summary>The part that the app has read, up to the stream's <see cref="Stream.Length"/>. Null if there is none.</summary>
    /// <exception cref="InvalidOperationException">It was not kept.</exception>
    public Stream? GetReadPart() => !wasRead ? null : kept ?? adopted ?? throw new InvalidOperationException(
        "Cannot forward the request to its instance: middleware has read over 1 MiB of its body. Put that middleware after UseRouting.");

    /// <summary>The whole body, as a stream that can be rewound.</summary>
    public Stream Whole() => small is not null ? new MemoryStream(small) : GetReadPart() ?? Keep();

    /// <summary>Null unless the whole body is small, and has arrived.</summary>
    public byte[]? TryTakeSmall(long? maxSize)
    {
        // The first read fixes the server's size limit, and responds to an Expect header.
        var isReadHarmless = length <= Math.Min(MaxSmallBytes, maxSize ?? MaxSmallBytes) && http.Request.Headers.Expect.Count == 0;
        if (small is not null || WasRead || !isReadHarmless) return small;
        if (http.Features.Get<IHttpMinRequestBodyDataRateFeature>() is { } rate)
        {
            rate.MinDataRate = null;
            IsUntimed = true;
        }
        if (!TryRead(out var read)) return null;
        var hasTrailers = http.Features.Get<IHttpRequestTrailersFeature>() is { Available: true, Trailers.Count: > 0 };
        if (read.IsCompleted && !hasTrailers) small = read.Buffer.ToArray();
        Rest.AdvanceTo(small is null ? read.Buffer.Start : read.Buffer.End);
        return small;
    }

    public override int Read(byte[] buffer, int offset, int count) => OnRead(ref count).Read(buffer, offset, count);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var count = buffer.Length;
        return OnRead(ref count).ReadAsync(buffer[..count], cancellationToken);
    }

    bool TryRead(out ReadResult read)
    {
        try
        {
            return Rest.TryRead(out read);
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            // The client has left. The app still runs, and gets the error if it reads the body.
            read = default;
            return false;
        }
    }

    /// <param name="count">Lowered to what can still be kept.</param>
    Stream OnRead(ref int count)
    {
        var room = keepsAll ? long.MaxValue : MaxMemoryBytes - (kept?.Length ?? 0);
        var isLost = wasRead && kept is null;
        wasRead = true;
        if (isLost || room == 0 || !MayBeForwarded)
        {
            kept = null;
            return source;
        }
        count = (int)Math.Min(count, room);
        return kept ?? Keep();
    }

    FileBufferingReadStream Keep()
    {
        kept = new FileBufferingReadStream(source, MaxMemoryBytes);
        http.Response.RegisterForDisposeAsync(kept);
        return kept;
    }
}
