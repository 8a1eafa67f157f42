using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.Kubernetes.Api.Http;

/// <summary>
/// Refuses what a web page can make a browser send, on every path and before anything else looks at the request. A page of another
/// site shows itself by Origin or Sec-Fetch-Site; a name that its owner points at this machine (DNS rebinding) shows itself by Host;
/// and the content types that a page may send without asking first are none that the API reads.
/// </summary>
/// <remarks>ASP.NET's HostFiltering compares no ports and does not answer with a Status.</remarks>
/// <param name="told">Hosts, with their ports, that the server is also known by, such as those of a proxy before it.</param>
sealed class RequestGuard(IReadOnlyList<HostString> told)
{
    const int HttpPort = 80, HttpsPort = 443;

    /// <summary>The DNS names of the Service <c>kubernetes</c>.</summary>
    public static readonly IReadOnlyList<string> ServiceNames =
        ["kubernetes", "kubernetes.default", "kubernetes.default.svc", "kubernetes.default.svc.cluster.local"];

    /// <summary>Why the request goes no further; null when it may.</summary>
    /// <param name="takesAnyType">The path reads bodies of types that the API itself does not.</param>
    /// <param name="isAuthenticated">
    /// The caller has a valid token or certificate, and may call the server by any name. A browser's Origin still counts, because a browser
    /// shows a certificate unasked, and <c>kubectl proxy</c> adds credentials to a page's requests.
    /// </param>
    public ApiAnswer? Refuse(HttpContext context, bool takesAnyType = false, bool isAuthenticated = false)
    {
        var request = context.Request;
        if (!isAuthenticated && !IsOwn(request.Host, context))
            return Statuses.Forbidden(
                $"Host: '{Short(request.Host.Value)}' is not a name of this server: "
                + $"use localhost:{context.Connection.LocalPort} or its address");
        if (request.Headers.Origin is { Count: > 0 } origin && !IsOwnOrigin(origin.ToString(), request)
            && (!isAuthenticated || IsBrowser(request)))
            return Statuses.Forbidden($"Origin: requests from web pages at '{Short(origin.ToString())}' are not allowed");
        if (request.Headers["Sec-Fetch-Site"].ToString() is not ("" or "none" or "same-origin"))
            return Statuses.Forbidden("Sec-Fetch-Site: cross-site requests from web pages are not allowed");
        return HasBody(context) && !(takesAnyType && NeedsPreflight(request)) ? RefuseType(request) : null;
    }

    /// <summary>A browser would have asked the server first, which allows nothing.</summary>
    static bool NeedsPreflight(HttpRequest request) =>
        !HttpMethods.IsPost(request.Method) || IsProgram(request)
        || MediaTypes.Of(request.ContentType) is not ("" or "text/plain" or "multipart/form-data" or "application/x-www-form-urlencoded");

    static ApiAnswer? RefuseType(HttpRequest request)
    {
        if (MediaTypes.IsKnown(MediaTypes.Of(request.ContentType))) return null;
        var (isPatch, type) = (HttpMethods.IsPatch(request.Method), request.ContentType ?? "");
        // Only a proxied request can use such a body: Body refuses it for all others.
        if (type.Length > 0) return HasToken(request) || IsProgram(request) ? null : MediaTypes.Refuse(Short(type), isPatch);
        return IsReadAsJson(request) ? null : Statuses.UnsupportedMediaType($"Content-Type is missing: send {MediaTypes.Advice(isPatch)}");
    }

    /// <summary>
    /// Kubernetes reads a body without a type as JSON, and Patroni and kubectl 1.20 send such. A page can send one too, but a browser asks
    /// the server before it sends a token or a User-Agent of the page's choice. It may show a client certificate unasked.
    /// </summary>
    static bool IsReadAsJson(HttpRequest request) =>
        HasToken(request) || request.Headers.UserAgent.ToString().StartsWith("kubectl", StringComparison.Ordinal)
        || (request.HttpContext.Connection.ClientCertificate is not null && IsProgram(request));

    static bool HasToken(HttpRequest request) =>
        request.Headers.Authorization.ToString().StartsWith("Bearer ", StringComparison.OrdinalIgnoreCase);

    static bool IsProgram(HttpRequest request) => request.Headers.UserAgent.ToString().Length > 0 && !IsBrowser(request);

    static bool IsBrowser(HttpRequest request) => request.Headers.UserAgent.ToString().StartsWith("Mozilla/", StringComparison.Ordinal);

    bool IsOwn(HostString host, HttpContext context)
    {
        if (!host.HasValue) return false;
        var usual = context.Request.IsHttps ? HttpsPort : HttpPort;
        var port = host.Port ?? usual;
        foreach (var other in told)
            if ((other.Port ?? usual) == port && string.Equals(other.Host, host.Host, StringComparison.OrdinalIgnoreCase)) return true;
        // Pods call the Service kubernetes. No page can have one of its names, or an address, lead here with our certificate.
        if (context.Request.IsHttps && (ServiceNames.Contains(host.Host.TrimEnd('.'), StringComparer.OrdinalIgnoreCase)
            || IPAddress.TryParse(host.Host, out _))) return true;
        if (port != context.Connection.LocalPort) return false;
        if (string.Equals(host.Host, "localhost", StringComparison.OrdinalIgnoreCase)) return true;
        return IPAddress.TryParse(host.Host, out var address)
            && (IPAddress.IsLoopback(address) || address.Equals(Plain(context.Connection.LocalIpAddress)));
    }

    static bool IsOwnOrigin(string origin, HttpRequest request) =>
        string.Equals(origin, $"{request.Scheme}://{request.Host.Value}", StringComparison.OrdinalIgnoreCase);

    static bool HasBody(HttpContext context) =>
        context.Request.ContentLength is { } length
            ? length > 0
            : context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: true };

    /// <summary>A server that listens on IPv6 for both sees IPv4 addresses in the form of IPv6.</summary>
    static IPAddress? Plain(IPAddress? address) => address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address;

    static string Short(string? text) => text is null ? "" : text.Length <= 80 ? text : $"{text[..80]}…";
}
