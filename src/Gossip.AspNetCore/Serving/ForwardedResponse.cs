using Gossip.Node.Links;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using MinDataRate = Microsoft.AspNetCore.Server.Kestrel.Core.MinDataRate;

namespace Gossip.AspNetCore;

/// <summary>The status, headers, trailers and callbacks of a forwarded request's response.</summary>
sealed class ForwardedResponse(LinkStream stream, ForwardedRequest request)
    : IHttpResponseFeature, IHttpResponseTrailersFeature, IHttpMinResponseDataRateFeature
{
    readonly record struct Callback(Func<object, Task> Run, object State);

    readonly Stack<Callback> onStarting = [];
    Stack<Callback>? onCompleted;
    IHeaderDictionary? trailers;
    RateSetting? minRate;
    bool isComplete;

    public ArrivedRequest? Arrived { get; set; }
    public ResponseWriter Writer { get; } = new(stream, request);
    public bool HasStarted { get; private set; }
    public string? ReasonPhrase { get; set; }
    public IHeaderDictionary Headers { get; set; } = new CheckedHeaders(request.Kestrel);
    public IHeaderDictionary Trailers { get => trailers ??= new CheckedHeaders(request.Kestrel); set => trailers = value; }
    Stream IHttpResponseFeature.Body { get => field ?? Writer.Stream; set; }

    /// <summary>
    /// Whether the app has a callback that does more than dispose, and the receiving host records metrics. A gateway's middleware may
    /// still change the response, so that cannot be completed first.
    /// </summary>
    bool MayAddTags => request is { Metrics: not null, Head.Hop.Reason: not HopReason.Gateway }
        && onCompleted?.Any(callback => callback.State is not (IDisposable or IAsyncDisposable)) == true;

    public int StatusCode
    {
        get;
        set
        {
            RequireNotStarted();
            field = value;
        }
    } = StatusCodes.Status200OK;

    public MinDataRate? MinDataRate
    {
        get => minRate is null ? request.Kestrel?.Limits.MinResponseDataRate : minRate.Rate;
        set => minRate = new RateSetting(value);
    }

    public void OnStarting(Func<object, Task> callback, object state)
    {
        RequireNotStarted();
        onStarting.Push(new(callback, state));
    }

    public void OnCompleted(Func<object, Task> callback, object state) => (onCompleted ??= []).Push(new(callback, state));

    public void RequireNotStarted()
    {
        if (HasStarted) throw new InvalidOperationException("The response has already started.");
    }

    /// <param name="firstWrite">Its length. If that is too long, the app can still respond with an error.</param>
    public async Task StartAsync(ResponseStart start, int firstWrite = 0)
    {
        await RunOnStartingAsync();
        if (HasStarted) return;
        if (start == ResponseStart.WithoutBody) Writer.CheckEmpty();
        else Writer.CheckLength(firstWrite);
        HasStarted = true;
        var merged = Arrived!.Passes.KeepsFirstPass && Headers is CheckedHeaders { WasCleared: false } own ? own.WithRemoved() : null;
        var head = new ResponseHead(StatusCode, ReasonPhrase, merged ?? Headers.ToArray(), start)
        {
            KeepsFirstPass = merged is not null,
            MinRate = minRate,
            WasMispredicted = Arrived.WasMispredicted,
            IsUnmapped = StatusCode == StatusCodes.Status404NotFound && Arrived.IsUnmapped,
            IsHttpsRedirect = HttpsRedirect.IsResponseTo(Arrived),
        };
        // Kestrel sends the headers with the first flush too. Alone, they would cost a frame and a packet to the client.
        stream.Buffer(HttpMessage.Head, head.Encode());
        if (request.Kestrel is null || start is ResponseStart.Upgrade or ResponseStart.Connect) stream.Flush();

        // The receiving host's Kestrel adds this header, and response caching reads it afterwards.
        var hasChunks = request.Kestrel is not null && HttpProtocol.IsHttp11(request.Head.Request.Protocol);
        if (hasChunks && start == ResponseStart.WithBody && Headers.ContentLength is null) Headers.TransferEncoding = "chunked";
        (Headers as HeaderDictionary)?.IsReadOnly = true;
    }

    public async Task CompleteAsync()
    {
        if (isComplete) return;
        await Writer.CloseAsync();
        isComplete = true;
        stream.Send(HttpMessage.Complete, HttpCodec.EncodeTrailers(trailers));
    }

    /// <summary>The app has returned.</summary>
    public async Task EndAsync(RoutingErrors errors)
    {
        if (!HasStarted && stream.State != StreamState.Open)
        {
            await RunOnStartingAsync();
            if (!HasStarted) StatusCode = StatusCodes.Status499ClientClosedRequest;
            return;
        }
        await Writer.CloseAsync();
        if (MayAddTags)
        {
            await CompleteAsync();
            await RunOnCompletedAsync(errors);
        }
        SendMetrics();
        stream.SendLast(HttpMessage.End, HttpCodec.EncodeTrailers(isComplete ? null : trailers));
    }

    /// <summary>The app has thrown. Its <c>OnCompleted</c> callbacks see the response that the receiving host's server makes.</summary>
    public void Fail(Exception error)
    {
        if (!HasStarted) SetErrorResponse(error);
        request.Metrics?.AddError(error);
        SendMetrics();
        stream.SendLast(HttpMessage.Error, HttpCodec.EncodeError(error));
    }

    public async Task RunOnCompletedAsync(RoutingErrors errors)
    {
        while (onCompleted?.TryPop(out var callback) == true)
            try
            {
                await callback.Run(callback.State);
            }
            catch (Exception error)
            {
                errors.LogUnhandled(error);
            }
    }

    async Task RunOnStartingAsync()
    {
        while (onStarting.TryPop(out var callback)) await callback.Run(callback.State);
    }

    void SetErrorResponse(Exception error)
    {
        var rejection = error as BadHttpRequestException;
        if (rejection is null && stream.State != StreamState.Open)
        {
            StatusCode = StatusCodes.Status499ClientClosedRequest;
            return;
        }
        StatusCode = rejection?.StatusCode ?? StatusCodes.Status500InternalServerError;
        Headers.Clear();
        Headers.ContentLength = 0;
        // Kestrel responds to a bad request only after the callbacks.
        HasStarted = rejection is null;
    }

    void SendMetrics()
    {
        if (request.Metrics is { IsEmpty: false } metrics) stream.Send(HttpMessage.Metrics, metrics.Encode());
    }
}
