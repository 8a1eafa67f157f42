using System.Diagnostics;
using MessagePack;

namespace Gossip.AspNetCore;

/// <summary>What the receiving host's server offers for one request.</summary>
[Flags]
enum ServerFeatures
{
    None = 0,
    Body = 1,
    SizeLimit = 2,
    ResponseTrailers = 4,
    Reset = 8,

    /// <summary>The server has the feature, by which SignalR decides to offer WebSockets.</summary>
    Upgrades = 16,

    UpgradableRequest = 32,
    MetricsTags = 64,
}

/// <summary>The first message of a forwarded request.</summary>
sealed record RequestHead(Hop Hop, OriginalRequest Request, ServerFeatures Features, string ConnectionId, string TraceIdentifier)
{
    /// <summary>Null unless it is an extended CONNECT, such as a WebSocket over HTTP/2.</summary>
    public string? ConnectProtocol { get; init; }

    /// <summary>The <see cref="Activity.Id"/> of the request on the receiving host.</summary>
    public string? ParentSpan { get; init; }

    /// <summary>Null unless the whole body had arrived, and is small.</summary>
    public byte[]? Body { get; init; }

    public TlsDetails? Tls { get; init; }

    public ReadOnlySpan<byte> Encode() => HttpCodec.Encode(this, static (ref writer, head) =>
    {
        head.Hop.Write(ref writer);
        head.Request.Write(ref writer);
        writer.Write((int)head.Features);
        writer.Write(head.ConnectionId);
        writer.Write(head.TraceIdentifier);
        writer.Write(head.ConnectProtocol);
        writer.Write(head.ParentSpan);
        writer.Write(head.Body);
        writer.Write(head.Tls is not null);
        head.Tls?.Write(ref writer);
    });

    public static RequestHead Decode(byte[] message)
    {
        var reader = new MessagePackReader(message);
        var hop = Hop.Read(ref reader);
        var request = OriginalRequest.Read(ref reader);
        return new RequestHead(hop, request, (ServerFeatures)reader.ReadInt32(), reader.ReadString()!, reader.ReadString()!)
        {
            ConnectProtocol = reader.ReadString(),
            ParentSpan = reader.ReadString(),
            Body = HttpCodec.ReadBytes(ref reader),
            Tls = reader.ReadBoolean() ? TlsDetails.Read(ref reader) : null,
        };
    }
}
