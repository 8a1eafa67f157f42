using System.Net;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;

namespace Gossip.AspNetCore;

/// <summary>
/// A client's request before any middleware changed it. That is what is forwarded, because the instance's host runs the same middleware.
/// A request that another host has forwarded has none.
/// </summary>
sealed partial class OriginalRequest(HttpContext http)
{
    readonly KeyValuePair<string, StringValues>[] headers = http.Request.Headers.ToArray();
    readonly QueryString query = http.Request.QueryString;

    public string Method { get; } = http.Request.Method;
    public string Scheme { get; } = http.Request.Scheme;
    public string Path { get; } = PathOf(http.Request);
    public IPAddress? Address { get; } = http.Connection.RemoteIpAddress;
    public int Port { get; } = http.Connection.RemotePort;

    public OriginalBody? Body { get; } =
        http.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false } ? null : new OriginalBody(http);

    /// <summary>Not gRPC-Web, which needs no HTTP/2.</summary>
    public bool IsGrpc { get; } = http.Request.ContentType is { } type
        && type.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase)
        && !type.StartsWith("application/grpc-web", StringComparison.OrdinalIgnoreCase);

    /// <summary>The path and query, escaped so that the next server decodes them as this one did.</summary>
    public string Target => http.Features.Get<IHttpRequestFeature>()?.RawTarget is ['/', ..] raw
        ? raw.Replace("\\", "%5C", StringComparison.Ordinal).Replace("#", "%23", StringComparison.Ordinal)
        : new PathString(LiteralPercent().Replace(Path, "%25")).Add(query);

    public static string PathOf(HttpRequest request) => request.PathBase.Value + request.Path.Value;

    public void Restore()
    {
        http.Request.Method = Method;
        if (http.Request.Headers.SequenceEqual(headers, HeaderComparer)) return;
        http.Request.Headers.Clear();
        foreach (var (name, values) in headers) http.Request.Headers[name] = values;
    }

    static EqualityComparer<KeyValuePair<string, StringValues>> HeaderComparer { get; } =
        EqualityComparer<KeyValuePair<string, StringValues>>.Create((one, other) => one.Key == other.Key && one.Value == other.Value);

    [GeneratedRegex("%(?!2[Ff])")]
    private static partial Regex LiteralPercent();
}
