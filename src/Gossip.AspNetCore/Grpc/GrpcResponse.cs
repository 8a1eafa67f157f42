using System.Buffers;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>Relays the body of a gRPC or gRPC-Web response, so that it can end with a status if the instance's host fails.</summary>
sealed class GrpcResponse
{
    readonly IBufferWriter<byte> client;
    readonly GrpcMessages messages;

    /// <summary>Null for gRPC-Web.</summary>
    readonly IHttpResponseTrailersFeature? trailers;

    /// <summary>Null unless the body is base64. Messages are then decoded to find their ends, and encoded again.</summary>
    readonly ArrayBufferWriter<byte>? decoded;

    readonly char[] quad = new char[4];
    int quadLength;

    GrpcResponse(IBufferWriter<byte> client, IHttpResponseTrailersFeature? trailers, bool isText)
    {
        this.client = client;
        this.trailers = trailers;
        decoded = isText ? new ArrayBufferWriter<byte>() : null;
        messages = new GrpcMessages(decoded ?? client);
    }

    /// <summary>Null for any other response, and for one that middleware has compressed.</summary>
    public static GrpcResponse? Of(HttpResponse response, IBufferWriter<byte> client, IHttpResponseTrailersFeature? trailers)
    {
        if (GrpcStatus.IsGrpc(response.ContentType)) return trailers is null ? null : new(client, trailers, isText: false);
        var isWeb = GrpcStatus.IsWeb(response.ContentType) && response.Headers.ContentEncoding.Count == 0;
        return isWeb ? new(client, trailers: null, GrpcStatus.IsWebText(response.ContentType)) : null;
    }

    public void Write(ReadOnlySpan<byte> data)
    {
        if (decoded is null) messages.Write(data);
        else Decode(data);
        Encode();
    }

    /// <inheritdoc cref="GrpcMessages.Release"/>
    public void Release()
    {
        messages.Release();
        Encode();
    }

    /// <summary>False if the client has a part of a message, so that only a reset is left.</summary>
    public bool TryInterrupt()
    {
        if (!messages.IsAtBoundary) return false;
        if (trailers is not null) GrpcStatus.SetInterrupted(trailers.Trailers);
        else (decoded ?? client).Write(GrpcStatus.InterruptedMessage());
        Encode();
        return true;
    }

    /// <summary>The server pads the text at each flush, so any group of four can end with padding.</summary>
    void Decode(ReadOnlySpan<byte> text)
    {
        Span<byte> bytes = stackalloc byte[3];
        foreach (var character in text)
        {
            quad[quadLength++] = (char)character;
            if (quadLength < quad.Length) continue;
            quadLength = 0;
            if (!Convert.TryFromBase64Chars(quad, bytes, out var length))
                throw new IOException("The app's response has the content type of gRPC-Web text, but is not base64.");
            messages.Write(bytes[..length]);
        }
    }

    void Encode()
    {
        if (decoded is not { WrittenCount: > 0 }) return;
        Encoding.ASCII.GetBytes(Convert.ToBase64String(decoded.WrittenSpan), client);
        decoded.ResetWrittenCount();
    }
}
