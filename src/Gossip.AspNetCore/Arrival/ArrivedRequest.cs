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
    GatewayCookies? gatewayCookies;

    /// <param name="forwarded">Null unless another host forwarded the request over the node connection.</param>
    public ArrivedRequest(HttpContext http, ForwardedRequest? forwarded)
    {
        var head = forwarded?.Head;
        Forwarded = forwarded;
        // Middleware replaces these features, and does not always put them back.
        var features = http.Features;
        Http = http;
        ClientLeft = http.RequestAborted;
        Hop = head?.Hop;
        Waited = Hop?.Waited ?? TimeSpan.Zero;
        ConnectionId = http.Connection.Id;
        TraceIdentifier = http.TraceIdentifier;
        SizeLimit = features.Get<IHttpMaxRequestBodySizeFeature>();
        Original = head?.Request ?? OriginalRequest.Of(http, SizeLimit?.MaxRequestBodySize);
        Passes = new RequestPasses(http, Original, Hop);
        Tls = features.Get<ITlsConnectionFeature>();
        Trailers = features.Get<IHttpResponseTrailersFeature>();
        Body = features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false } ? null : new OriginalBody(http);
        Response = new OriginalResponse(features.GetRequiredFeature<IHttpResponseBodyFeature>());
        features.Set<IHttpResponseBodyFeature>(Response);
        features.Set(this);

        // The first callback runs last.
        var server = features.GetRequiredFeature<IHttpResponseFeature>();
        server.OnStarting(static request => ((ArrivedRequest)request).OnResponseStarting(), this);
        Callbacks = new ResponseCallbacks(server, this);
        features.Set<IHttpResponseFeature>(Callbacks);
    }

    public HttpContext Http { get; }
    public OriginalRequest Original { get; }
    public RequestPasses Passes { get; }

    /// <summary>The server's own token. Middleware replaces that of the context, as for a timeout.</summary>
    public CancellationToken ClientLeft { get; }

    public OriginalBody? Body { get; }
    public OriginalResponse Response { get; }
    public ResponseCallbacks Callbacks { get; }
    public string ConnectionId { get; }
    public string TraceIdentifier { get; }
    public IHttpMaxRequestBodySizeFeature? SizeLimit { get; }
    public ITlsConnectionFeature? Tls { get; }
    public IHttpResponseTrailersFeature? Trailers { get; }

    /// <summary>Null unless another host forwarded the request over the node connection.</summary>
    public Hop? Hop { get; }

    /// <inheritdoc cref="Hop"/>
    public ForwardedRequest? Forwarded { get; }

    /// <summary>How long the request has waited for its instance, summed over all hosts.</summary>
    public TimeSpan Waited { get; set; }

    public bool HasRunHandler { get; set; }

    /// <summary>Whether the host that has sent it could send it to another.</summary>
    public bool CanHandBack => Forwarded is { Head.Hop.IsLocal: false, Body.IsResendable: true, Response.HasStarted: false } && !HasRun;

    /// <summary>The last key for which this host was found to be the right one.</summary>
    public (InstanceKey Key, InstanceLocation Location)? Located { get; set; }

    /// <summary>Null until a run on this host is asked to accept it.</summary>
    public InstanceRequest? Instance { get; set; }

    /// <summary>The host that sent it keeps the instance awake, and holds up its drain.</summary>
    public bool IsCounted { get; set; }

    /// <summary>Sends the request on. Null until it is known to belong on another host.</summary>
    public Func<Task>? Forward { get; private set; }

    /// <summary>What a key function has returned during the last routing.</summary>
    public (KeyFunction Function, InstanceKey Key)? Prediction { get; set; }

    /// <inheritdoc cref="ResponseHead.WasMispredicted"/>
    public bool WasMispredicted { get; private set; }

    /// <inheritdoc cref="ResponseHead.IsUnmapped"/>
    public bool IsUnmapped => Passes.Stage == RequestStage.Arrived && Http.GetEndpoint() is null;

    /// <summary>Another host would begin an error page with the client's own path, and so run its handler again.</summary>
    bool HasRun => HasRunHandler
        || Http.Features.Get<IExceptionHandlerFeature>() is not null
        || Http.Features.Get<IStatusCodeReExecuteFeature>() is not null;

    public void OnMispredicted()
    {
        WasMispredicted = true;
        Prediction?.Function.StopPredicting();
    }

    /// <summary>
    /// Forwards the request after the middleware has returned, so that it holds no limiter's permit or lock while it waits for another
    /// host. The middleware sees a redirect, which is no error and which no cache stores.
    /// </summary>
    public void ForwardLater(Func<Task> forward)
    {
        RequireForwardable();
        EndPass(forward);
    }

    /// <summary>Returns it to its sender. If the middleware is still running, that ends first, as for <see cref="ForwardLater"/>.</summary>
    public void HandBack()
    {
        if (Forward is null) EndPass(SendAsync);
        else _ = SendAsync();

        Task SendAsync()
        {
            Forwarded!.HandBack(Passes.FurthestStage, Waited);
            return Task.CompletedTask;
        }
    }

    /// <summary>The pass on the other host has become a first pass.</summary>
    public void OnHandedBack(HandBack back)
    {
        Passes.OnHandedBack(back.Stage);
        Waited = back.Waited;
        FirstPassHeaders.Replace(Http, new ResponseHead(Http.Response.StatusCode, null, back.Headers) { KeepsFirstPass = true });
    }

    public void RequireForwardable()
    {
        if (HasRun)
            throw new InvalidOperationException("Cannot forward a request that has run already. Do not route error pages to instances.");
        Body?.GetReadPart();
    }

    /// <summary>Replaces the status and headers by those from the instance's host.</summary>
    public void SetResponse(ResponseHead head)
    {
        Passes.KeepsFirstPass |= head.KeepsFirstPass;
        FirstPassHeaders.Replace(Http, head, keepsCookies: Response.IsMuted);
        if (head.WasMispredicted) OnMispredicted();
        if (!Response.IsMuted) gatewayCookies = new GatewayCookies(head);
    }

    /// <summary>Whether the response that has begun is a WebSocket or an event stream.</summary>
    public bool IsEndless()
    {
        var isWebSocket = Http.Response.StatusCode == StatusCodes.Status101SwitchingProtocols || HttpMethods.IsConnect(Original.Method);
        return InstanceRequest.IsEndless(isWebSocket, Http.Response.ContentType);
    }

    void EndPass(Func<Task> forward)
    {
        Http.Response.StatusCode = StatusCodes.Status307TemporaryRedirect;
        Response.IsMuted = true;
        Passes.End();
        Forward = forward;
    }

    Task OnResponseStarting()
    {
        gatewayCookies?.Restore(Http.Response.Headers);
        Instance?.OnResponse(IsEndless());
        return Task.CompletedTask;
    }
}
