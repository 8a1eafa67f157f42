using System.Diagnostics.CodeAnalysis;
using Gossip.Core.Instances;
using Gossip.Node.Instances;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>One request's pass through this host: how it arrived, and what routing has found.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The streams own nothing.")]
sealed class ArrivedRequest
{
    ResponseHead? response;

    /// <param name="head">Null unless it came over a link.</param>
    public ArrivedRequest(HttpContext http, RequestHead? head)
    {
        // Middleware replaces these features, and does not always put them back.
        var features = http.Features;
        Http = http;
        Hop = head?.Hop;
        Waited = Hop?.Waited ?? TimeSpan.Zero;
        SizeLimit = features.Get<IHttpMaxRequestBodySizeFeature>();
        Original = head?.Request ?? OriginalRequest.Of(http, SizeLimit?.MaxRequestBodySize);
        Tls = features.Get<ITlsConnectionFeature>();
        Trailers = features.Get<IHttpResponseTrailersFeature>();
        Body = features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false } ? null : new OriginalBody(http);
        Response = new OriginalResponse(features.GetRequiredFeature<IHttpResponseBodyFeature>());
        features.Set<IHttpResponseBodyFeature>(Response);
        features.Set(this);

        // The first callback runs last.
        http.Response.OnStarting(static request => ((ArrivedRequest)request).OnResponseStarting(), this);
    }

    public HttpContext Http { get; }
    public OriginalRequest Original { get; }
    public OriginalBody? Body { get; }
    public OriginalResponse Response { get; }
    public IHttpMaxRequestBodySizeFeature? SizeLimit { get; }
    public ITlsConnectionFeature? Tls { get; }
    public IHttpResponseTrailersFeature? Trailers { get; }

    /// <summary>Null unless it came over a link.</summary>
    public Hop? Hop { get; }

    /// <summary>A host has forwarded it over plain HTTP, as 0.5.0 does.</summary>
    public bool IsFromLegacyHost { get; init; }

    /// <summary>For its instance, on all hosts.</summary>
    public TimeSpan Waited { get; set; }

    public RequestStage Stage { get; private set; }

    public bool HasRunHandler { get; set; }

    /// <summary>The last key for which this host was found to be the right one.</summary>
    public (InstanceKey Key, InstanceLocation Location)? Located { get; set; }

    /// <summary>Null until a run on this host is asked to accept it.</summary>
    public InstanceRequest? Instance { get; set; }

    /// <summary>The host that sent it keeps the instance awake, and holds up its drain.</summary>
    public bool IsCounted { get; set; }

    /// <summary>Null until it is known to belong on another host.</summary>
    public Func<Task>? Forward { get; private set; }

    /// <inheritdoc cref="ResponseHead.KeepsFirstPass"/>
    public bool KeepsFirstPass { get; private set; }

    public void Reach(RequestStage stage)
    {
        if (stage > Stage) Stage = stage;
    }

    /// <inheritdoc cref="InstanceEndpoints.IsSecondPass"/>
    public bool IsSecondPass()
    {
        var reachedBefore = IsFromLegacyHost ? RequestStage.Endpoint : Hop?.Stage ?? RequestStage.Arrived;
        // This host may not route the endpoint.
        if (Http.GetEndpoint() is not null) Reach(RequestStage.Routed);
        var hasRunBefore = Stage < reachedBefore;
        KeepsFirstPass |= hasRunBefore;
        return hasRunBefore;
    }

    /// <summary>
    /// Forwards the request after the middleware has returned, so that it holds no limiter's permit or lock while it waits for another
    /// host. The middleware sees a redirect, which is no error and which no cache stores.
    /// </summary>
    public void ForwardLater(Func<Task> forward)
    {
        RequireForwardable();
        Http.Response.StatusCode = StatusCodes.Status307TemporaryRedirect;
        Response.IsMuted = true;
        Forward = forward;
    }

    public void RequireForwardable()
    {
        // The other host would begin with the client's own path, and so run its handler again.
        var isForErrorPage = Http.Features.Get<IExceptionHandlerFeature>() is not null
            || Http.Features.Get<IStatusCodeReExecuteFeature>() is not null;
        if (isForErrorPage || HasRunHandler)
            throw new InvalidOperationException("Cannot forward a request that has run already. Do not route error pages to instances.");
        Body?.GetReadPart();
    }

    /// <summary>Replaces the status and headers by those from the instance's host.</summary>
    public void SetResponse(ResponseHead head)
    {
        KeepsFirstPass |= head.KeepsFirstPass;
        FirstPassHeaders.Replace(Http, head);
        // The callbacks of this host's middleware are still to run, and might renew a cookie that the endpoint has deleted.
        if (Response.IsMuted) response = head;
    }

    /// <summary>Whether the response that has begun is a WebSocket or an event stream.</summary>
    public bool IsEndless()
    {
        var isWebSocket = Http.Response.StatusCode == StatusCodes.Status101SwitchingProtocols || HttpMethods.IsConnect(Original.Method);
        return InstanceRequest.IsEndless(isWebSocket, Http.Response.ContentType);
    }

    Task OnResponseStarting()
    {
        if (response is not null) FirstPassHeaders.Replace(Http, response);
        else Instance?.OnResponse(IsEndless());
        return Task.CompletedTask;
    }
}
