using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Manifests;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Dashboard.Streaming;

/// <summary>Writes a response as lines of JSON, each flushed at once. They share one gzip window, so repeats cost little.</summary>
sealed class FrameWriter : IDisposable
{
    const int FlushAt = 32 << 10;

    readonly HttpResponse response;
    readonly TimeSpan timeout;
    readonly MemoryStream buffer = new();
    readonly GZipStream? gzip;

    /// <param name="timeout">For the client to take the next 32 kB.</param>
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
        // Not the serializer: the shared pool would keep the buffers that it rents for a first frame, megabytes of them.
        using (var json = new Utf8JsonWriter(target, new JsonWriterOptions { Encoder = JsonBytes.PlainOptions.Encoder }))
            frame.WriteTo(json);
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
        for (var at = 0; at < bytes.Length; at += FlushAt)
        {
            var part = bytes.AsMemory(at, Math.Min(FlushAt, bytes.Length - at));
            var flushed = await response.BodyWriter.WriteAsync(part, cancel).AsTask().WaitAsync(timeout, cancel);
            if (flushed.IsCompleted) throw new OperationCanceledException(cancel);
        }
        return bytes.Length;
    }
}
