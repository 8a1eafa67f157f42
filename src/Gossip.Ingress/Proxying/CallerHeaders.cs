using System.Collections.Frozen;
using System.Globalization;
using System.Net;
using Microsoft.AspNetCore.Http;
using Yarp.ReverseProxy.Forwarder;

namespace Gossip.Ingress.Proxying;

/// <summary>Tells the pod who called and by which name. What a caller claims about that itself is not passed on.</summary>
sealed class CallerHeaders : HttpTransformer
{
    public static readonly CallerHeaders Instance = new();

    /// <summary>Frameworks trust these to come from the proxy. CGI turns <c>Proxy</c> into <c>HTTP_PROXY</c>.</summary>
    static readonly FrozenSet<string> Reserved = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "Forwarded", "X-Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Port", "X-Forwarded-Prefix", "X-Forwarded-Proto",
        "X-Forwarded-Protocol", "X-Forwarded-Scheme", "X-Forwarded-Server", "X-Forwarded-Ssl", "X-Original-Forwarded-For", "X-Real-IP",
        "X-Scheme", "Proxy");

    /// <summary>A socket that listens on both families reports IPv4 callers as mapped addresses.</summary>
    public static IPAddress? AddressOf(HttpContext context) =>
        context.Connection.RemoteIpAddress is { IsIPv4MappedToIPv6: true } mapped ? mapped.MapToIPv4() : context.Connection.RemoteIpAddress;

    public override async ValueTask TransformRequestAsync(
        HttpContext context, HttpRequestMessage request, string destination, CancellationToken cancel)
    {
        await base.TransformRequestAsync(context, request, destination, cancel);
        // CGI and WSGI servers make no difference between X_Real_IP and X-Real-IP.
        foreach (var (name, _) in context.Request.Headers)
            if (Reserved.Contains(name.Replace('_', '-'))) request.Headers.Remove(name);

        var (caller, host) = (AddressOf(context)?.ToString(), context.Request.Host);
        request.Headers.Host = host.Value;
        Add("X-Forwarded-For", caller);
        Add("X-Real-IP", caller);
        Add("X-Forwarded-Host", host.Value);
        Add("X-Forwarded-Port", (host.Port ?? (context.Request.IsHttps ? 443 : 80)).ToString(CultureInfo.InvariantCulture));
        Add("X-Forwarded-Proto", context.Request.Scheme);

        void Add(string name, string? value)
        {
            if (value is not null) request.Headers.TryAddWithoutValidation(name, value);
        }
    }
}
