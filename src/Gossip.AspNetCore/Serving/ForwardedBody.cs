using System.Buffers.Binary;
using Gossip.Node.Links;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using MinDataRate = Microsoft.AspNetCore.Server.Kestrel.Core.MinDataRate;

namespace Gossip.AspNetCore;

/// <summary>The body of a forwarded request. The first read asks the receiving host for it.</summary>
sealed class ForwardedBody(LinkStream stream, ForwardedRequest request) : BodyStream,
    IHttpRequestBodyDetectionFeature, IHttpMaxRequestBodySizeFeature, IHttpMinRequestBodyDataRateFeature, IHttpRequestTrailersFeature
{
    ReadOnlyMemory<byte> unread = request.Head.Body;
    Header[] trailers = [];
    RateSetting? minRate;
    IOException? error;
    bool isComplete = request.Head.Body is not null || !request.Has(ServerFeatures.Body);
    bool hasStarted, isTunnel, wasRequested, isKeptBySender;
    long received, requestedAt;

    public override bool CanRead => true;
    public bool CanHaveBody => request.Has(ServerFeatures.Body);
    public long? DeclaredLength { get; init; }
    public bool IsArriving => hasStarted && !isComplete;

    /// <summary>Whether the sender could send it to another host.</summary>
    public bool IsResendable => !wasRequested || (isKeptBySender && received <= HandBack.MaxReadBytes);

    bool IHttpMaxRequestBodySizeFeature.IsReadOnly => hasStarted;

    bool IHttpRequestTrailersFeature.Available => isComplete;

    public long? MaxRequestBodySize
    {
        get;
        set
        {
            if (hasStarted) throw new InvalidOperationException("Cannot change the size limit after reading of the body has begun.");
            ArgumentOutOfRangeException.ThrowIfNegative(value ?? 0, nameof(value));
            field = value;
        }
    } = request.Head.Request.MaxBodySize;

    public MinDataRate? MinDataRate
    {
        get => minRate is null ? request.Kestrel?.Limits.MinRequestBodyDataRate : minRate.Rate;
        set
        {
            var protocol = request.Head.Request.Protocol;
            var isMultiplexed = HttpProtocol.IsHttp2(protocol) || HttpProtocol.IsHttp3(protocol);
            if (isMultiplexed && value is not null) throw new NotSupportedException($"With {protocol}, the rate can only be set to null.");
            minRate = new RateSetting(value);
        }
    }

    public IHeaderDictionary Trailers => isComplete
        ? field ??= new ServerHeaders(trailers)
        : throw new InvalidOperationException("The trailers have not arrived yet. Read the body to its end first.");

    /// <summary>From now on, the receiving host sends all that the client does.</summary>
    public void OnTunnelOpened()
    {
        hasStarted = true;
        isTunnel = true;
        isComplete = false;
    }

    public override int Read(byte[] buffer, int offset, int count)
    {
        request.RequireSynchronousIO(nameof(ReadAsync));
        return base.Read(buffer, offset, count);
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (!hasStarted) Start();
        while (error is null && unread.IsEmpty && !isComplete)
        {
            var arrival = stream.WaitAsync();
            if (!arrival.IsCompleted) RequestData();
            await arrival.WaitAsync(cancellationToken);
            Receive();
        }
        if (error is not null) throw error;
        var length = Math.Min(unread.Length, buffer.Length);
        unread[..length].CopyTo(buffer);
        unread = unread[length..];
        received += length;
        return length;
    }

    void Start()
    {
        hasStarted = true;
        if (DeclaredLength <= OriginalBody.MaxSmallBytes && DeclaredLength > MaxRequestBodySize)
        {
            // The receiving host has begun to read so small a body before it knew the limit.
            stream.Send(HttpMessage.CloseConnection);
            error = new BadHttpRequestException(
                $"Request body too large. The max request body size is {MaxRequestBodySize} bytes.", StatusCodes.Status413PayloadTooLarge);
        }
        else if (!isComplete) RequestBody();
    }

    void RequestBody()
    {
        // Only a request that still needs a run is worth a copy.
        var needsRun = request.Response.Arrived is { Instance.Run: null, Forward: null, IsCounted: false };
        isKeptBySender = needsRun && request.Response.Arrived!.CanHandBack;
        wasRequested = true;
        if (isKeptBySender) stream.Buffer(HttpMessage.KeepBody, []);
        stream.Send(HttpMessage.ReadBody, new BodyLimits(MaxRequestBodySize, minRate).Encode());
    }

    /// <summary>The request for the body stands for its first bytes.</summary>
    void RequestData()
    {
        if (isTunnel || received == requestedAt) return;
        requestedAt = received;
        Span<byte> count = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(count, received);
        stream.Send(HttpMessage.NeedData, count);
    }

    void Receive()
    {
        if (!stream.TryReceive(out var message)) error = new ConnectionResetException("The request was aborted.");
        else if (message.Kind == HttpMessage.Data) unread = message.Body;
        else if (message.Kind == HttpMessage.Error) error = HttpCodec.DecodeError(message.Body);
        else if (message.Kind == HttpMessage.BodyEnd)
        {
            trailers = HttpCodec.DecodeTrailers(message.Body);
            isComplete = true;
        }
        // The client is gone. Apps check the token when they see such an error.
        if (error is not (null or BadHttpRequestException)) request.Abort();
    }
}
