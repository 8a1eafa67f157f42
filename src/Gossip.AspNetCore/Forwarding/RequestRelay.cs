using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.IO.Pipelines;
using Gossip.Node.Calls;
using Gossip.Node.Links;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore;

enum RelayResult : byte
{
    Done,

    /// <summary>The other host has not run the handler, and the request can be sent again.</summary>
    Refused,

    /// <summary>No response came, and the request may have taken effect.</summary>
    Broken,
}

/// <summary>Sends a request over a link once, and does to this host's server what the app on the other host does to its own.</summary>
/// <param name="host">The other host's name.</param>
/// <param name="stopping">Ends a response that would never end.</param>
/// <param name="outOfTime">Ends any.</param>
sealed class RequestRelay(ArrivedRequest request, string host, TimeProvider time, CancellationToken stopping, CancellationToken outOfTime)
{
    static readonly TimeSpan AbortCheckInterval = TimeSpan.FromSeconds(1);

    readonly HttpContext http = request.Http;

    // A gateway's middleware is still running, and gets to see the response.
    readonly IHttpResponseBodyFeature body =
        request.Response.IsMuted ? request.Response.Server : request.Http.Features.GetRequiredFeature<IHttpResponseBodyFeature>();

    BodyPump? pump;
    Stream? tunnel;
    GrpcResponse? grpc;
    CancellationTokenRegistration onStopping;
    bool hasHead, needsFlush, isAutoChunked, isAborted, isHandedBack, keepsBody;
    int unflushed;

    /// <summary>A gateway's use of the instance.</summary>
    public InstanceTarget? Target { get; init; }

    public bool HasReadBody => pump is not null;

    /// <inheritdoc cref="ResponseHead.IsUnmapped"/>
    public bool IsUnmapped { get; private set; }

    IHttpResponseTrailersFeature? Trailers =>
        request.Response.IsMuted ? request.Trailers : http.Features.Get<IHttpResponseTrailersFeature>();

    /// <exception cref="IOException">The app has thrown. This host's server then responds as it does to its own app.</exception>
    public async ValueTask<RelayResult> SendAsync(CallLink link, Hop hop)
    {
        if (link.TryOpen(LinkService.Http, CreateHead(hop).Encode()) is not { } stream) return RelayResult.Refused;
        try
        {
            using var onAborted = http.RequestAborted.UnsafeRegister(Reset, stream);
            using var onOutOfTime = outOfTime.UnsafeRegister(Reset, stream);
            while (true)
            {
                if (unflushed > LinkWire.MaxBody) await FlushAsync(stream);
                if (stream.TryReceive(out var message)) await ApplyAsync(stream, message);
                else if (needsFlush) await FlushAsync(stream);
                else if (stream.IsExhausted) break;
                else await stream.WaitAsync();
            }
        }
        catch (OperationCanceledException) when (outOfTime.IsCancellationRequested || http.RequestAborted.IsCancellationRequested)
        {
            http.Abort();
        }
        finally
        {
            onStopping.Dispose();
            stream.Dispose();
            if (pump is not null) await pump.StopAsync();
        }
        if (isAborted) return RelayResult.Done;
        if (isHandedBack && request.Body?.Sent is { IsLost: true })
            throw RoutingErrors.Unavailable($"its host {host} is stopping, and too much of the body was sent there to send it again");
        if (isHandedBack || stream.State == StreamState.Refused) return RelayResult.Refused;
        if (stream.State == StreamState.Reset && !hasHead) return RelayResult.Broken;
        if (stream.State == StreamState.Reset && grpc?.TryInterrupt() != true) http.Abort();
        return RelayResult.Done;
    }

    static void Reset(object? stream) => ((LinkStream)stream!).Dispose();

    RequestHead CreateHead(Hop hop)
    {
        var upgrade = http.Features.Get<IHttpUpgradeFeature>();
        var connect = HttpMethods.IsConnect(request.Original.Method) ? http.Features.Get<IHttpExtendedConnectFeature>() : null;
        var features = ServerFeatures.None;
        if (request.Body is not null) features |= ServerFeatures.Body;
        if (request.SizeLimit is not null) features |= ServerFeatures.SizeLimit;
        if (Trailers is not null) features |= ServerFeatures.ResponseTrailers;
        if (http.Features.Get<IHttpResetFeature>() is not null) features |= ServerFeatures.Reset;
        if (upgrade is not null) features |= ServerFeatures.Upgrades;
        if (upgrade is { IsUpgradableRequest: true }) features |= ServerFeatures.UpgradableRequest;
        if (http.Features.Get<IHttpMetricsTagsFeature>() is not null) features |= ServerFeatures.MetricsTags;
        return new RequestHead(hop, FirstPassCookies.Apply(request, time), features, request.ConnectionId, request.TraceIdentifier)
        {
            ConnectProtocol = connect?.Protocol,
            ParentSpan = Activity.Current?.Id,
            Body = request.Body?.TryTakeSmall(request.SizeLimit?.MaxRequestBodySize),
            Tls = request.Tls is { } tls ? TlsDetails.Of(tls, http.Features.Get<ITlsHandshakeFeature>()) : null,
        };
    }

    async ValueTask ApplyAsync(LinkStream stream, LinkMessage message)
    {
        switch (message.Kind)
        {
            case HttpMessage.HandBack:
                isHandedBack = true;
                request.OnHandedBack(HandBack.Decode(message.Body));
                break;
            case HttpMessage.KeepBody:
                keepsBody = true;
                break;
            case HttpMessage.ReadBody:
                ReadBody(stream, BodyLimits.Decode(message.Body));
                break;
            case HttpMessage.NeedData:
                pump?.OnNeedData(BinaryPrimitives.ReadInt64LittleEndian(message.Body));
                break;
            case HttpMessage.Certificate:
                var certificate = await request.Tls!.GetClientCertificateAsync(http.RequestAborted);
                stream.Send(HttpMessage.Certificate, certificate?.RawData);
                break;
            case HttpMessage.Head:
                await StartResponseAsync(stream, ResponseHead.Decode(message.Body));
                break;
            case HttpMessage.Data when tunnel is not null:
                await WaitForClientAsync(stream, tunnel.WriteAsync(message.Body, outOfTime).AsTask());
                break;
            case HttpMessage.Data:
                if (grpc is null) body.Writer.Write(message.Body);
                else grpc.Write(message.Body);
                unflushed += message.Body.Length;
                needsFlush = true;
                break;
            case HttpMessage.Complete or HttpMessage.End:
                grpc?.Release();
                grpc = null;
                foreach (var (name, values) in HttpCodec.DecodeTrailers(message.Body)) Trailers!.Trailers[name] = values;
                if (message.Kind == HttpMessage.Complete && !isAutoChunked) await FlushAsync(stream);
                if (message.Kind == HttpMessage.Complete) await body.CompleteAsync();
                // The server flushes with its last chunk, so a short response leaves in one packet.
                needsFlush &= !isAutoChunked;
                break;
            case HttpMessage.CloseConnection when HttpProtocol.IsHttp11(request.Original.Protocol):
                http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
                break;
            case HttpMessage.RequestClose:
                http.Connection.RequestClose();
                break;
            case HttpMessage.Metrics:
                MetricsTags.Apply(message.Body, http.Features.GetRequiredFeature<IHttpMetricsTagsFeature>());
                break;
            case HttpMessage.Error:
                await FlushAsync(stream);
                throw HttpCodec.DecodeError(message.Body, host);
            case HttpMessage.Abort:
                isAborted = true;
                await FlushAsync(stream);
                if (!BinaryPrimitives.TryReadInt32LittleEndian(message.Body, out var code)) http.Abort();
                else http.Features.GetRequiredFeature<IHttpResetFeature>().Reset(code);
                break;
        }
    }

    void ReadBody(LinkStream stream, BodyLimits limits)
    {
        if (request.SizeLimit is { IsReadOnly: false } size)
        {
            // A gateway's limit holds too, and so does one that a front host has set for this request.
            var keepsOwn = Target is not null || (request.Passes.HasOwnChecks && size.MaxRequestBodySize != request.Original.MaxBodySize);
            size.MaxRequestBodySize = keepsOwn ? new[] { limits.MaxSize, size.MaxRequestBodySize }.Min() : limits.MaxSize;
        }
        var original = request.Body!;
        // Once Kestrel is timing the body, it ignores a new rate, and its heartbeat throws if there is none.
        var takesRate = !original.WasRead && !original.IsUntimed;
        if (takesRate && limits.MinRate is { } min) http.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = min.Rate;
        original.Sent ??= new SentBody();
        if (keepsBody) original.Sent.Keep();
        pump = new BodyPump(stream, original.Rest, original.IsUntimed ? CreateTimer(limits.MinRate) : null, original.Sent);
        pump.Start(original.GetReadPart(), http.Features.Get<IHttpRequestTrailersFeature>());
    }

    RateTimer? CreateTimer(RateSetting? setting)
    {
        setting ??= new(http.RequestServices.GetService<IOptions<KestrelServerOptions>>()?.Value.Limits.MinRequestBodyDataRate);
        return setting.Rate is { } rate ? new RateTimer(rate, time) : null;
    }

    async ValueTask StartResponseAsync(LinkStream stream, ResponseHead head)
    {
        hasHead = true;
        request.SetResponse(request.Passes.HasOwnChecks ? head with { KeepsFirstPass = true } : head);
        IsUnmapped = head.IsUnmapped;
        if (head.IsHttpsRedirect && Target is null) HttpsRedirect.UseOwnPort(http);
        if (head.MinRate is { } min) http.Features.Get<IHttpMinResponseDataRateFeature>()?.MinDataRate = min.Rate;
        if (request.IsEndless()) onStopping = stopping.Register(http.Abort);
        Target?.OnResponse(isWebSocket: head.Start is ResponseStart.Upgrade or ResponseStart.Connect, http.Response.ContentType);
        switch (head.Start)
        {
            case ResponseStart.WithBody:
                var mayAutoChunk = Target is null && request.Hop is null && http.Response.Headers.TransferEncoding.Count == 0;
                await body.StartAsync(outOfTime);
                isAutoChunked = mayAutoChunk && http.Response.Headers.TransferEncoding.Count > 0;
                needsFlush = true;
                grpc = GrpcResponse.Of(http.Response, body.Writer, Trailers);
                break;
            case ResponseStart.Upgrade:
                tunnel = await http.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync();
                break;
            case ResponseStart.Connect:
                tunnel = await http.Features.GetRequiredFeature<IHttpExtendedConnectFeature>().AcceptAsync();
                break;
        }
        if (tunnel is null) return;
        pump = new BodyPump(stream, PipeReader.Create(tunnel, new(leaveOpen: true, useZeroByteReads: true)));
        // A tunnel has no minimum data rate.
        pump.OnNeedData(long.MaxValue);
        pump.Start();
    }

    Task FlushAsync(LinkStream stream)
    {
        var flush = needsFlush ? body.Writer.FlushAsync(outOfTime).AsTask() : Task.CompletedTask;
        needsFlush = false;
        unflushed = 0;
        return WaitForClientAsync(stream, flush);
    }

    /// <summary>A client that does not read must not outlast the app's abort, or the death of its host.</summary>
    async Task WaitForClientAsync(LinkStream stream, Task write)
    {
        while (!write.IsCompleted)
        {
            // The client may read nothing before it has sent its body, and the app's demand waits behind this write.
            pump?.ReadAhead(isOn: true);
            await write.WaitAsync(AbortCheckInterval, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!write.IsCompleted && stream.State == StreamState.Reset) http.Abort();
        }
        pump?.ReadAhead(isOn: false);
        await write;
    }
}
