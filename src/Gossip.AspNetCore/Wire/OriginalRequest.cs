using System.Net;
using MessagePack;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>A client's request before any middleware changed it. That is what is forwarded.</summary>
sealed record OriginalRequest(
    string Protocol, string Method, string Scheme, string PathBase, string Path, string Query, string RawTarget, Header[] Headers,
    IPAddress? RemoteAddress, int RemotePort, IPAddress? LocalAddress, int LocalPort, long? MaxBodySize, bool AllowsSynchronousIO)
{
    public static OriginalRequest Of(HttpContext http, long? maxBodySize)
    {
        var request = http.Features.GetRequiredFeature<IHttpRequestFeature>();
        var connection = http.Connection;
        return new OriginalRequest(
            request.Protocol, request.Method, request.Scheme, request.PathBase, request.Path, request.QueryString, request.RawTarget,
            request.Headers.ToArray(), connection.RemoteIpAddress, connection.RemotePort, connection.LocalIpAddress, connection.LocalPort,
            maxBodySize, http.Features.Get<IHttpBodyControlFeature>()?.AllowSynchronousIO ?? true);
    }

    public void Write(ref MessagePackWriter writer)
    {
        foreach (var text in (ReadOnlySpan<string>)[Protocol, Method, Scheme, PathBase, Path, Query, RawTarget]) writer.Write(text);
        HttpCodec.WriteHeaders(ref writer, Headers);
        HttpCodec.WriteAddress(ref writer, RemoteAddress);
        writer.Write(RemotePort);
        HttpCodec.WriteAddress(ref writer, LocalAddress);
        writer.Write(LocalPort);
        HttpCodec.WriteOptional(ref writer, MaxBodySize);
        writer.Write(AllowsSynchronousIO);
    }

    public static OriginalRequest Read(ref MessagePackReader reader) => new(
        Protocol: reader.ReadString()!, Method: reader.ReadString()!, Scheme: reader.ReadString()!,
        PathBase: reader.ReadString()!, Path: reader.ReadString()!, Query: reader.ReadString()!, RawTarget: reader.ReadString()!,
        Headers: HttpCodec.ReadHeaders(ref reader),
        RemoteAddress: HttpCodec.ReadAddress(ref reader), RemotePort: reader.ReadInt32(),
        LocalAddress: HttpCodec.ReadAddress(ref reader), LocalPort: reader.ReadInt32(),
        MaxBodySize: HttpCodec.ReadOptional(ref reader), AllowsSynchronousIO: reader.ReadBoolean());
}
