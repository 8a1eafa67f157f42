using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Gossip.Node.Links;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Gossip.AspNetCore;

/// <summary>The receiving host's server, as the app on the instance's host sees it.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The app may use the token after the request's end.")]
sealed class ForwardedRequest : IHttpRequestLifetimeFeature, IHttpRequestIdentifierFeature, IHttpBodyControlFeature, IHttpResetFeature,
    IHttpUpgradeFeature, IHttpExtendedConnectFeature, IConnectionLifetimeNotificationFeature, IThreadPoolWorkItem
{
    /// <summary>Those below, and what ASP.NET adds for a usual request.</summary>
    const int ExpectedFeatures = 29;

    readonly LinkStream stream;
    readonly ServerHeaders headers;
    readonly CancellationTokenSource aborted = new();
    CancellationTokenSource? closeRequested;

    /// <param name="kestrel">Null if the app uses another server.</param>
    public ForwardedRequest(LinkStream stream, RequestHead head, KestrelServerOptions? kestrel)
    {
        this.stream = stream;
        Head = head;
        Kestrel = kestrel;
        RequestAborted = aborted.Token;
        TraceIdentifier = head.TraceIdentifier;
        AllowSynchronousIO = head.Request.AllowsSynchronousIO;
        headers = new ServerHeaders(head.Request.Headers);
        Body = new ForwardedBody(stream, this) { DeclaredLength = headers.ContentLength };
        Response = new ForwardedResponse(stream, this);
        Metrics = Has(ServerFeatures.MetricsTags) ? new MetricsTags() : null;
        stream.WhenReset(this);
    }

    public RequestHead Head { get; }
    public KestrelServerOptions? Kestrel { get; }
    public ForwardedBody Body { get; }
    public ForwardedResponse Response { get; }
    public CancellationToken RequestAborted { get; set; }
    public string TraceIdentifier { get; set; }
    public bool AllowSynchronousIO { get; set; }
    public bool IsUpgradableRequest => Has(ServerFeatures.UpgradableRequest);

    [MemberNotNullWhen(true, nameof(Protocol))]
    public bool IsExtendedConnect => Protocol is not null;

    public string? Protocol => Head.ConnectProtocol;

    /// <summary>Null if the receiving host records no metrics.</summary>
    public MetricsTags? Metrics { get; }

    public CancellationToken ConnectionClosedRequested
    {
        get => field.CanBeCanceled ? field : CloseRequested.Token;
        set;
    }

    CancellationTokenSource CloseRequested => LazyInitializer.EnsureInitialized(ref closeRequested, static () => new());

    public bool Has(ServerFeatures feature) => (Head.Features & feature) != 0;

    public IFeatureCollection CreateFeatures()
    {
        var request = Head.Request;
        var features = new FeatureCollection(ExpectedFeatures);
        features.Set<IHttpRequestFeature>(new HttpRequestFeature
        {
            Protocol = request.Protocol,
            Method = request.Method,
            Scheme = request.Scheme,
            PathBase = request.PathBase,
            Path = request.Path,
            QueryString = request.Query,
            RawTarget = request.RawTarget,
            Headers = headers,
            Body = Body,
        });
        features.Set<IHttpConnectionFeature>(new HttpConnectionFeature
        {
            ConnectionId = Head.ConnectionId,
            RemoteIpAddress = request.RemoteAddress,
            RemotePort = request.RemotePort,
            LocalIpAddress = request.LocalAddress,
            LocalPort = request.LocalPort,
        });
        features.Set<IHttpRequestLifetimeFeature>(this);
        features.Set<IHttpRequestIdentifierFeature>(this);
        features.Set<IHttpBodyControlFeature>(this);
        features.Set<IConnectionLifetimeNotificationFeature>(this);
        features.Set<IHttpRequestBodyDetectionFeature>(Body);
        features.Set<IHttpRequestTrailersFeature>(Body);
        features.Set<IHttpMinRequestBodyDataRateFeature>(Body);
        features.Set<IHttpResponseFeature>(Response);
        features.Set<IHttpResponseBodyFeature>(Response.Writer);
        features.Set<IHttpMinResponseDataRateFeature>(Response);
        if (Has(ServerFeatures.SizeLimit)) features.Set<IHttpMaxRequestBodySizeFeature>(Body);
        if (Has(ServerFeatures.ResponseTrailers)) features.Set<IHttpResponseTrailersFeature>(Response);
        if (Has(ServerFeatures.Reset)) features.Set<IHttpResetFeature>(this);
        if (Has(ServerFeatures.Upgrades)) features.Set<IHttpUpgradeFeature>(this);
        if (IsExtendedConnect) features.Set<IHttpExtendedConnectFeature>(this);
        if (Metrics is not null) features.Set<IHttpMetricsTagsFeature>(Metrics);
        if (Head.Tls is { } tls)
        {
            features.Set<ITlsConnectionFeature>(new ForwardedTls(stream, Body, tls));
            features.Set<ITlsHandshakeFeature>(tls);
        }
        return features;
    }

    public void RequestClose()
    {
        stream.Send(HttpMessage.RequestClose);
        CloseRequested.Cancel();
    }

    public void Abort() => Abort(errorCode: []);

    /// <summary>To the sender, this looks like the failure of this host, and not like an error of the app.</summary>
    public void Interrupt()
    {
        stream.Dispose();
        _ = aborted.CancelAsync();
    }

    public void HandBack(RequestStage stage, TimeSpan waited) =>
        stream.SendLast(HttpMessage.HandBack, new HandBack(stage, waited, Response.Headers.ToArray()).Encode());

    public void Reset(int errorCode)
    {
        Span<byte> code = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(code, errorCode);
        Abort(code);
    }

    public Task<Stream> UpgradeAsync()
    {
        if (!IsUpgradableRequest) throw new InvalidOperationException("The client has not requested an upgrade.");
        Response.StatusCode = StatusCodes.Status101SwitchingProtocols;
        Response.Headers.Connection = "Upgrade";
        return OpenTunnelAsync(ResponseStart.Upgrade);
    }

    public ValueTask<Stream> AcceptAsync() => new(OpenTunnelAsync(ResponseStart.Connect));

    public void RequireSynchronousIO(string alternative)
    {
        if (AllowSynchronousIO) return;
        throw new InvalidOperationException(
            $"Synchronous operations are disallowed. Call {alternative} or set AllowSynchronousIO to true instead.");
    }

    void IThreadPoolWorkItem.Execute() => _ = aborted.CancelAsync();

    void Abort(ReadOnlySpan<byte> errorCode)
    {
        stream.Send(HttpMessage.Abort, errorCode);
        // The message may wait behind data that the client does not read.
        Interrupt();
    }

    async Task<Stream> OpenTunnelAsync(ResponseStart start)
    {
        Response.RequireNotStarted();
        Body.OnTunnelOpened();
        await Response.StartAsync(start);
        return new ResponseStream(this, isTunnel: true);
    }
}
