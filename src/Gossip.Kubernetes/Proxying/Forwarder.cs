using System.Net;
using System.Net.Http.Headers;
using Gossip.Kubernetes.Api.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Yarp.ReverseProxy.Forwarder;

namespace Gossip.Kubernetes.Proxying;

/// <summary>Passes one request on to an upstream, and streams the response back. Watches and protocol upgrades work.</summary>
sealed class Forwarder(Upstream upstream, string pathAndQuery) : HttpTransformer
{
    static readonly Lazy<IHttpForwarder> Yarp = new(() =>
        new ServiceCollection().AddLogging().AddHttpForwarder().BuildServiceProvider().GetRequiredService<IHttpForwarder>());

    /// <summary>A watch may be silent for as long as it lasts.</summary>
    static readonly ForwarderRequestConfig Config = new() { Version = HttpVersion.Version11, ActivityTimeout = TimeSpan.FromHours(4) };

    /// <summary>The caller's credentials stay here, and only this server says who the caller is.</summary>
    static readonly string[] Withheld = ["Authorization", "Impersonate-", "X-Remote-"];

    public Action<HttpRequestHeaders>? OnRequest { get; init; }

    public Action<IHeaderDictionary>? OnResponse { get; init; }

    /// <summary>Rewrites the links in an HTML response; null to leave them.</summary>
    public Func<string, string>? OnLink { get; init; }

    /// <summary>Null if the upstream's response was sent.</summary>
    public async Task<ApiAnswer?> SendAsync(HttpContext context, UpstreamClient client) =>
        await ForwardAsync(context, client.Invoker, this) is { } cause
            ? Statuses.Unavailable($"error trying to reach service: {cause}")
            : null;

    /// <summary>Why no response was sent, or null if one was.</summary>
    /// <param name="transformer">Sets the request's address.</param>
    public static async Task<string?> ForwardAsync(HttpContext context, HttpMessageInvoker invoker, HttpTransformer transformer)
    {
        var error = await Yarp.Value.SendAsync(context, "http://upstream", invoker, Config, transformer);
        if (error == ForwarderError.None || context.Response.HasStarted) return null;
        return context.GetForwarderErrorFeature()?.Exception?.GetBaseException().Message ?? $"{error}";
    }

    public override async ValueTask TransformRequestAsync(
        HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
    {
        await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
        var headers = proxyRequest.Headers;
        foreach (var name in httpContext.Request.Headers.Keys)
            if (Withheld.Any(prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))) headers.Remove(name);
        // Browsers send their bearer token as a WebSocket subprotocol.
        if (headers.Remove("Sec-WebSocket-Protocol"))
            foreach (var protocol in httpContext.Request.Headers.GetCommaSeparatedValues("Sec-WebSocket-Protocol"))
                if (!protocol.StartsWith("base64url.bearer.", StringComparison.Ordinal))
                    headers.TryAddWithoutValidation("Sec-WebSocket-Protocol", protocol);
        headers.TryAddWithoutValidation("X-Forwarded-For", $"{httpContext.Connection.RemoteIpAddress}");
        UpstreamClient.Address(proxyRequest, upstream, pathAndQuery);
        OnRequest?.Invoke(headers);
    }

    public override async ValueTask<bool> TransformResponseAsync(
        HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
    {
        var hasBody = await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);
        if (proxyResponse is null) return hasBody;
        OnResponse?.Invoke(httpContext.Response.Headers);
        if (OnLink is not null && HtmlLinks.CanRewrite(httpContext.Request, proxyResponse))
        {
            await HtmlLinks.SendAsync(proxyResponse.Content, httpContext.Response, OnLink, cancellationToken);
            return false;
        }
        // A client's call to watch returns when the headers arrive, which may be long before the first event.
        if (proxyResponse is { StatusCode: HttpStatusCode.OK, Content.Headers.ContentLength: null })
            await httpContext.Response.Body.FlushAsync(cancellationToken);
        return hasBody;
    }
}
