using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.IO.Pipelines;
using Gossip.Node.Calls;
using Gossip.Node.Links;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Gossip.AspNetCore;

enum RelayResult : byte
{
    Done,

    /// <summary>The other host has not acted on the request.</summary>
    Refused,

    /// <summary>No response came, and the request may have taken effect.</summary>
    Broken,
}

/// <summary>Sends a request over a link once, and does to this host's server what the app on the other host does to its own.</summary>
/// <param name="stopping">Ends a response that would never end.</param>
/// <param name="outOfTime">Ends any.</param>
sealed class RequestRelay(ArrivedRequest request, TimeProvider time, CancellationToken stopping, CancellationToken outOfTime)
{
    static readonly TimeSpan AbortCheckInterval = TimeSpan.FromSeconds(1);

    readonly HttpContext http = request.Http;

    // A gateway's middleware is still running, and gets to see the response.
    readonly IHttpResponseBodyFeature body =
        request.Response.IsMuted ? request.Response.Server : request.Http.Features.GetRequiredFeature<IHttpResponseBodyFeature>();

    BodyPump? pump;
    Stream? tunnel;
    CancellationTokenRegistration onStopping;
    bool hasHead, needsFlush, isAutoChunked, isAborted;
    int unflushed;

    /// <summary>A gateway's use of the instance.</summary>
    public InstanceTarget? Target { get; init; }

    public bool HasReadBody => pump is not null;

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
        if (stream.State == StreamState.Refused) return RelayResult.Refused;
        if (stream.State == StreamState.Reset && !hasHead) return RelayResult.Broken;
        if (stream.State == StreamState.Reset) http.Abort();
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
        return new RequestHead(hop, request.Original, features, http.Connection.Id, http.TraceIdentifier)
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
            case HttpMessage.ReadBody:
                ReadBody(stream, BodyLimits.Decode(message.Body));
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
                body.Writer.Write(message.Body);
                unflushed += message.Body.Length;
                needsFlush = true;
                break;
            case HttpMessage.Complete or HttpMessage.End:
                foreach (var (name, values) in HttpCodec.DecodeTrailers(message.Body)) Trailers!.Trailers[name] = values;
                if (message.Kind == HttpMessage.Complete && !isAutoChunked) await FlushAsync(stream);
                if (message.Kind == HttpMessage.Complete) await body.CompleteAsync();
                // The server flushes with its last chunk, so a short response leaves in one packet.
                needsFlush &= !isAutoChunked;
                break;
            case HttpMessage.CloseConnection when HttpProtocol.IsHttp11(request.Original.Protocol):
                http.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
                break;
            case HttpMessage.Error:
                await FlushAsync(stream);
                throw HttpCodec.DecodeError(message.Body, "The endpoint has failed on its instance's host, which logs the details: ");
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
        // A gateway's own limit holds too.
        if (request.SizeLimit is { IsReadOnly: false } size)
            size.MaxRequestBodySize = Target is null ? limits.MaxSize : new[] { limits.MaxSize, size.MaxRequestBodySize }.Min();
        if (limits.MinRate is { } min) http.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = min.Rate;
        pump = new BodyPump(stream, request.Body!.Rest, request.Body.GetReadPart(), http.Features.Get<IHttpRequestTrailersFeature>());
    }

    async ValueTask StartResponseAsync(LinkStream stream, ResponseHead head)
    {
        hasHead = true;
        request.SetResponse(Target is null ? head : head with { KeepsFirstPass = true });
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
                break;
            case ResponseStart.Upgrade:
                tunnel = await http.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync();
                break;
            case ResponseStart.Connect:
                tunnel = await http.Features.GetRequiredFeature<IHttpExtendedConnectFeature>().AcceptAsync();
                break;
        }
        if (tunnel is not null) pump = new BodyPump(stream, PipeReader.Create(tunnel, new(leaveOpen: true, useZeroByteReads: true)));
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
            await write.WaitAsync(AbortCheckInterval, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!write.IsCompleted && stream.State == StreamState.Reset) http.Abort();
        }
        await write;
    }
}
