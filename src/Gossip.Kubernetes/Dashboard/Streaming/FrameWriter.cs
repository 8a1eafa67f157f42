using System.IO.Compression;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Manifests;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Dashboard.Streaming;

/// <summary>Writes a response as lines of JSON, each flushed at once. All lines share one gzip window, so repeated names cost little.</summary>
sealed class FrameWriter : IDisposable
{
    readonly HttpResponse response;
    readonly TimeSpan timeout;
    readonly MemoryStream buffer = new();
    readonly GZipStream? gzip;

    /// <param name="timeout">For the client to take one line.</param>
    public FrameWriter(HttpResponse response, TimeSpan timeout)
    {
        (this.response, this.timeout) = (response, timeout);
        response.ContentType = "application/x-ndjson";
        response.Headers.CacheControl = "no-store, no-transform";
        response.Headers.Vary = "Accept-Encoding";
        response.Headers["X-Accel-Buffering"] = "no"; // Otherwise nginx holds the lines back.
        if (!AnswerWriter.TakesGzip(response.HttpContext.Request)) return;
        response.Headers.ContentEncoding = "gzip";
        gzip = new GZipStream(buffer, CompressionLevel.Optimal, leaveOpen: true);
    }

    public bool IsCompressed => gzip is not null;

    /// <summary>Returns the bytes that were sent.</summary>
    /// <exception cref="TimeoutException">The client does not read.</exception>
    public Task<int> WriteAsync(JsonObject frame, CancellationToken cancel)
    {
        var target = gzip ?? (Stream)buffer;
        target.Write(JsonBytes.Plain(frame));
        target.WriteByte((byte)'\n');
        target.Flush();
        return SendAsync(cancel);
    }

    public async Task EndAsync(CancellationToken cancel)
    {
        Dispose();
        await SendAsync(cancel);
    }

    public void Dispose() => gzip?.Dispose();

    async Task<int> SendAsync(CancellationToken cancel)
    {
        var bytes = buffer.ToArray();
        buffer.SetLength(0);
        buffer.Capacity = 0; // The first frame is far larger than the rest.
        var flushed = await response.BodyWriter.WriteAsync(bytes, cancel).AsTask().WaitAsync(timeout, cancel);
        return flushed.IsCompleted ? throw new OperationCanceledException(cancel) : bytes.Length;
    }
}
