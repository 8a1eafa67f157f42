using System.Buffers.Binary;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Gossip.AspNetCore;

/// <summary>Errors for gRPC clients, which would guess a misleading status from that of HTTP, or from a reset stream.</summary>
static class GrpcStatus
{
    const string ContentType = "application/grpc", WebContentType = "application/grpc-web";
    const string InvalidArgument = "3", NotFound = "5", Unavailable = "14";

    /// <summary>Not gRPC-Web, which needs no HTTP/2 and has its trailers in the body.</summary>
    public static bool IsGrpc(string? contentType) => HasPrefix(contentType, ContentType) && !HasPrefix(contentType, WebContentType);

    public static bool IsWeb(string? contentType) => HasPrefix(contentType, WebContentType);

    /// <summary>gRPC-Web in base64, which browsers need for streams.</summary>
    public static bool IsWebText(string? contentType) => HasPrefix(contentType, WebContentType + "-text");

    /// <summary>Middleware changes the content type of gRPC-Web.</summary>
    public static string? ContentTypeOf(OriginalRequest request) =>
        Array.Find(request.Headers, static header => header.Key.Equals(HeaderNames.ContentType, StringComparison.OrdinalIgnoreCase)).Value;

    /// <summary>The response that stands for an HTTP status. Null unless the request is gRPC or gRPC-Web, and it has one.</summary>
    public static ResponseHead? ResponseFor(OriginalRequest request, int status, string? message = null)
    {
        var contentType = ContentTypeOf(request);
        if (!HasPrefix(contentType, ContentType)) return null;
        var headers = status switch
        {
            StatusCodes.Status400BadRequest => HeadersOf(InvalidArgument, message ?? "The request is invalid."),
            StatusCodes.Status404NotFound => HeadersOf(NotFound, "No instance has this key."),
            StatusCodes.Status502BadGateway => Interrupted,
            StatusCodes.Status503ServiceUnavailable => HeadersOf(Unavailable, "The instance is not available. A host's log says why."),
            _ => null,
        };
        if (headers is null) return null;
        var responseType = IsGrpc(contentType) ? ContentType : contentType;
        return new(StatusCodes.Status200OK, null, [new(HeaderNames.ContentType, responseType), .. headers]) { KeepsFirstPass = true };
    }

    /// <summary>The only reset that clients report as Unavailable is REFUSED_STREAM, after which they repeat the call.</summary>
    public static void SetInterrupted(IHeaderDictionary trailers)
    {
        foreach (var (name, values) in Interrupted) trailers[name] = values;
    }

    /// <summary>The same as the last message of a gRPC-Web response.</summary>
    public static byte[] InterruptedMessage()
    {
        const byte TrailersFlag = 0x80;
        var lines = Encoding.ASCII.GetBytes(string.Concat(Interrupted.Select(header => $"{header.Key}: {header.Value}\r\n")));
        byte[] message = [TrailersFlag, 0, 0, 0, 0, .. lines];
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(1), lines.Length);
        return message;
    }

    static Header[] Interrupted => HeadersOf(Unavailable, "The instance or a host stopped during the call, which may have taken effect.");

    static Header[] HeadersOf(string code, string message) =>
        [new("grpc-status", code), new("grpc-message", Uri.EscapeDataString(message))];

    static bool HasPrefix(string? text, string prefix) => text?.StartsWith(prefix, StringComparison.OrdinalIgnoreCase) == true;
}
