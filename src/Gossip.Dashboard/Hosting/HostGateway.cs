using System.Net;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Security;
using Gossip.Node;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Gossip.Dashboard.Hosting;

/// <summary>The gateway in a host app. The app decides who may visit, and the app's own node answers, with no port of its own.</summary>
/// <param name="stopping">Ends the open streams, which would otherwise hold up the app's shutdown.</param>
sealed class HostGateway(GossipNode node, Func<HttpContext, bool>? isReadOnly, CancellationToken stopping) : Gateway
{
    /// <summary>Behind a proxy on the same machine, every request comes from loopback.</summary>
    static readonly string[] ProxyHeaders =
        ["Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Original-For", "X-Original-Host", "X-Real-IP"];

    readonly Lazy<KubernetesApi> api =
        new(() => new KubernetesApi(node.AskAsync, node.ClusterTime, pods: () => node.Pods, changes: node.ChangesSinceAsync));

    protected override ApiAnswer? RefuseVisitor(HttpContext context) => HasPolicy(context) || IsLocal(context)
        ? null
        : Statuses.Forbidden("This dashboard admits only local requests to localhost, and none through a proxy. "
            + "To admit others, the app must call MapGossipDashboard(...).RequireAuthorization(POLICY).");

    protected override async Task<ApiAnswer?> AnswerAsync(HttpContext context, string path, string sessionToken)
    {
        if (path == "session") return Session(isDemo: false);
        var name = context.User.Identity?.Name is { Length: > 0 } known ? known : "local";
        var caller = new HostedCaller(Caller.Known(name, [Caller.Masters]), isReadOnly?.Invoke(context) ?? false);
        // A terminal is opened with a GET too.
        var isRead = HttpMethods.IsGet(context.Request.Method) && !context.WebSockets.IsWebSocketRequest;
        if (caller.IsReadOnly && !isRead) return Statuses.Forbidden("You may look at this cluster, but not change it.");
        await using var shutdown = stopping.Register(context.Abort);
        await api.Value.HandleAsync(NodeContextOf(context, path, caller));
        return null;
    }

    /// <summary>ASP.NET Core has enforced the policy by now: it refuses to run an endpoint whose policy was not checked.</summary>
    static bool HasPolicy(HttpContext context) => context.GetEndpoint()?.Metadata is { } metadata
        && metadata.GetMetadata<IAuthorizeData>() is not null && metadata.GetMetadata<IAllowAnonymous>() is null;

    static bool IsLocal(HttpContext context) =>
        context.Connection.RemoteIpAddress is { } remote && IPAddress.IsLoopback(remote)
        && BrowserGuard.HasLoopbackHost(context.Request) && !IsProxied(context.Request);

    /// <summary>By default nginx adds no header, but it speaks HTTP/1.0, which no browser does.</summary>
    static bool IsProxied(HttpRequest request) => HttpProtocol.IsHttp10(request.Protocol) || ProxyHeaders.Any(request.Headers.ContainsKey);

    /// <summary>A request of its own with the same response, so the API's routing and the app's do not see each other.</summary>
    static DefaultHttpContext NodeContextOf(HttpContext context, string path, HostedCaller caller)
    {
        var (request, features) = (context.Request, new FeatureCollection());
        features.Set<IHttpRequestFeature>(new HttpRequestFeature
        {
            // Over HTTP/2, a WebSocket starts with CONNECT.
            Method = context.WebSockets.IsWebSocketRequest ? HttpMethods.Get : request.Method,
            Protocol = request.Protocol,
            Scheme = request.Scheme,
            Path = NodePathOf(path).Value!,
            QueryString = request.QueryString.Value ?? "",
            Headers = new HeaderDictionary(NodeHeadersOf(request).ToDictionary(StringComparer.OrdinalIgnoreCase))
            {
                ["Content-Type"] = request.ContentType,
                ContentLength = request.ContentLength,
            },
            Body = request.Body,
        });
        features.Set(caller);
        Share<IHttpResponseFeature>();
        Share<IHttpResponseBodyFeature>();
        Share<IHttpRequestLifetimeFeature>();
        Share<IHttpWebSocketFeature>();
        Share<IHttpMinResponseDataRateFeature>();
        return new DefaultHttpContext(features);

        void Share<T>() => features.Set(context.Features.Get<T>());
    }
}
