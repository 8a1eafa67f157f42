using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>
/// Ends a gRPC call that was not forwarded when its run ends. An abort would look like an internal error, so this cancels the handler, and
/// sets the status when it has returned.
/// </summary>
sealed class DirectGrpcCall : IDisposable
{
    /// <summary>A handler that ignores its cancellation is aborted after all.</summary>
    static readonly TimeSpan AbortDelay = TimeSpan.FromSeconds(1);

    readonly HttpContext http;
    readonly PipeReader body;
    readonly CancellationToken clientLeft;
    readonly CancellationTokenSource cancel, abort;
    readonly CancellationTokenRegistration onAbort;
    volatile bool isInterrupted;

    public DirectGrpcCall(HttpContext http, TimeProvider time)
    {
        this.http = http;
        body = http.Request.BodyReader;
        clientLeft = http.RequestAborted;
        cancel = CancellationTokenSource.CreateLinkedTokenSource(clientLeft);
        http.RequestAborted = cancel.Token;
        abort = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        onAbort = abort.Token.Register(http.Abort);
    }

    public void Interrupt()
    {
        isInterrupted = true;
        abort.CancelAfter(AbortDelay);
        _ = cancel.CancelAsync();
        body.CancelPendingRead();
    }

    /// <summary>The handler has returned.</summary>
    public void Dispose()
    {
        onAbort.Dispose();
        abort.Dispose();
        http.RequestAborted = clientLeft;
        // The token's callbacks may still be running.
        if (!isInterrupted) cancel.Dispose();
        else if (StatusHeaders() is { IsReadOnly: false } headers) GrpcStatus.SetInterrupted(headers);
    }

    IHeaderDictionary? StatusHeaders() =>
        http.Response.HasStarted ? http.Features.Get<IHttpResponseTrailersFeature>()?.Trailers : http.Response.Headers;
}
