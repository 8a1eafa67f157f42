using System.Buffers;
using System.IO.Pipelines;
using Gossip.Node.Links;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>The body of a forwarded request's response. As with Kestrel, writes after an abort do nothing.</summary>
sealed class ResponseWriter(LinkStream stream, ForwardedRequest request) : PipeWriter, IHttpResponseBodyFeature
{
    const int MinBufferBytes = 4096;

    byte[] buffer = [];
    int unflushed;
    long written;
    bool isClosed;
    TaskCompletionSource? flushCanceled;

    /// <summary>A write whose caller has stopped waiting goes on, and the next one comes after it.</summary>
    Task sending = Task.CompletedTask;

    public override bool CanGetUnflushedBytes => true;
    public override long UnflushedBytes => unflushed;
    public Stream Stream => field ??= new ResponseStream(request, isTunnel: false);
    PipeWriter IHttpResponseBodyFeature.Writer => this;

    ForwardedResponse Response => request.Response;

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        RequireOpen();
        if (buffer.Length - unflushed < Math.Max(sizeHint, 1))
        {
            var larger = ArrayPool<byte>.Shared.Rent(unflushed + Math.Max(sizeHint, MinBufferBytes));
            buffer.AsSpan(0, unflushed).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(buffer);
            buffer = larger;
        }
        return buffer.AsMemory(unflushed);
    }

    public override void Advance(int bytes)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)bytes, (uint)(buffer.Length - unflushed), nameof(bytes));
        CheckStatus(bytes);
        CheckLength(bytes);
        written += bytes;
        unflushed += bytes;
    }

    public override async ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        RequireOpen();
        if (!Response.HasStarted) await Response.StartAsync(ResponseStart.WithBody, source.Length);
        CheckLength(source.Length);
        var isCanceled = false;
        // In parts, so that a large array is not copied whole.
        for (; source.Length > LinkWire.Window && !isCanceled; source = source[LinkWire.Window..])
        {
            Append(source.Span[..LinkWire.Window]);
            isCanceled = (await FlushAsync(cancellationToken)).IsCanceled;
        }
        Append(source.Span);
        return isCanceled ? new FlushResult(isCanceled: true, isCompleted: false) : await FlushAsync(cancellationToken);
    }

    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (!Response.HasStarted) await Response.StartAsync(ResponseStart.WithBody);
        if (unflushed == 0) stream.Flush();
        SendBuffer();
        var isCanceled = !sending.IsCompleted && !await WaitUntilSentAsync(cancellationToken);
        return new FlushResult(isCanceled, isCompleted: stream.State != StreamState.Open);
    }

    public override void CancelPendingFlush() => flushCanceled?.TrySetResult();

    public override void Complete(Exception? exception = null) => CompleteAsync(exception).AsTask().GetAwaiter().GetResult();

    public override async ValueTask CompleteAsync(Exception? exception = null)
    {
        if (exception is null) await Response.CompleteAsync();
        else stream.SendLast(HttpMessage.Error, HttpCodec.EncodeError(exception));
    }

    Task IHttpResponseBodyFeature.CompleteAsync() => Response.CompleteAsync();

    public Task StartAsync(CancellationToken cancellationToken) => Response.StartAsync(ResponseStart.WithBody);

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken) =>
        SendFileFallback.SendFileAsync(Stream, path, offset, count, cancellationToken);

    public void DisableBuffering() { }

    /// <summary>Sends the rest of the body.</summary>
    public async Task CloseAsync()
    {
        if (!Response.HasStarted) await Response.StartAsync(unflushed > 0 ? ResponseStart.WithBody : ResponseStart.WithoutBody);
        isClosed = true;
        SendBuffer();
        await sending;
    }

    /// <summary>The receiving host's server checks this too, but too late for the app to handle the error.</summary>
    public void CheckLength(int bytes)
    {
        if (request.Kestrel is null || Response.Headers.ContentLength is not { } declared || written + bytes <= declared) return;
        stream.Send(HttpMessage.CloseConnection);
        throw new InvalidOperationException($"Response Content-Length mismatch: too many bytes written ({written + bytes} of {declared}).");
    }

    /// <summary>The app has written nothing. The receiving host's server checks this too, but the app would not see its 500.</summary>
    public void CheckEmpty()
    {
        if (request.Kestrel is null || Response.Headers.ContentLength is not (> 0 and var declared)) return;
        var describesOtherBody = HttpMethods.IsHead(request.Head.Request.Method) || Response.StatusCode == StatusCodes.Status304NotModified;
        if (describesOtherBody || Response.Headers.TransferEncoding.Count > 0) return;
        throw new InvalidOperationException($"Response Content-Length mismatch: too few bytes written (0 of {declared}).");
    }

    void CheckStatus(int bytes)
    {
        var forbidsBody = Response is { HasStarted: true, StatusCode: 204 or 205 or 304 } && request.Kestrel is not null;
        if (forbidsBody && bytes > 0) throw new InvalidOperationException($"A response with status {Response.StatusCode} has no body.");
    }

    void RequireOpen()
    {
        if (isClosed) throw new InvalidOperationException("Cannot write to a response that is complete.");
    }

    void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(GetSpan(bytes.Length));
        Advance(bytes.Length);
    }

    void SendBuffer()
    {
        if (unflushed == 0) return;
        sending = SendAsync(sending, buffer, unflushed);
        buffer = [];
        unflushed = 0;
    }

    async Task SendAsync(Task previous, byte[] bytes, int length)
    {
        await previous;
        await stream.SendDataAsync(HttpMessage.Data, bytes.AsMemory(0, length));
        ArrayPool<byte>.Shared.Return(bytes);
    }

    async Task<bool> WaitUntilSentAsync(CancellationToken cancel)
    {
        flushCanceled = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await Task.WhenAny(sending, flushCanceled.Task).WaitAsync(cancel);
            return sending.IsCompleted;
        }
        catch (OperationCanceledException)
        {
            // As with Kestrel: the client must not take a part of the body for the whole.
            request.Abort();
            throw;
        }
    }
}
