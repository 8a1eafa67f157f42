using System.Net;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Security;
using Gossip.Node;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Dashboard.Hosting;

/// <summary>The gateway in a host app. The app decides who may visit, and the app's own node answers, with no port of its own.</summary>
sealed class HostGateway(GossipNode node, Func<HttpContext, bool>? isReadOnly, IServiceProvider services) : Gateway
{
    const string HowToLogIn = "Open the login link in the app's log; a visit adds a new one, at most once a minute. "
        + "To use the app's own login instead, call MapGossipDashboard(...).RequireAuthorization(POLICY).";

    /// <summary>Behind a proxy on the same machine, every request comes from loopback.</summary>
    static readonly string[] ProxyHeaders =
        ["Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Original-For", "X-Original-Host", "X-Real-IP"];

    readonly Lazy<KubernetesApi> api = new(() => new KubernetesApi(
        node.AskAsync, node.ClusterTime, () => node.Pods, changes: node.ChangesSinceAsync));

    readonly LoginLinks logins = new(node, services.GetService<TimeProvider>() ?? TimeProvider.System,
        services.GetRequiredService<ILoggerFactory>().CreateLogger("Gossip.Dashboard"));

    /// <summary>A proxy on the same machine can make any visitor look local, so only Development trusts that.</summary>
    bool AdmitsLocal => services.GetRequiredService<IHostEnvironment>().IsDevelopment();

    /// <summary>Logs a login link, if visitors will need one.</summary>
    public void OnStarted()
    {
        if (AdmitsLocal) return;
        var endpoint = services.GetService<EndpointDataSource>()?.Endpoints.FirstOrDefault(one => one.Metadata.Contains(this));
        if (endpoint is not null && !HasPolicy(endpoint)) logins.Log(UrlOf(endpoint), LogLevel.Information);
    }

    protected override async Task<ApiAnswer?> AnswerAsync(HttpContext context, string path, string sessionToken)
    {
        var endpoint = context.GetEndpoint();
        if (path == "login" && HttpMethods.IsPost(context.Request.Method))
            return await LogInAsync(context.Request, logins.Redeem, HowToLogIn);
        if (!HasPolicy(endpoint) && !(AdmitsLocal && IsLocal(context)) && !logins.IsSession(sessionToken))
        {
            logins.Log(UrlOf(endpoint), LogLevel.Warning);
            return Statuses.Unauthorized($"You are not logged in. {HowToLogIn}");
        }
        if (path == "session") return Session(isDemo: false, home: "host");
        var name = context.User.Identity?.Name is { Length: > 0 } known ? known : "local";
        var caller = new HostedCaller(Caller.Known(name, [Caller.Masters]), isReadOnly?.Invoke(context) ?? false);
        // A terminal is opened with a GET too.
        var isRead = HttpMethods.IsGet(context.Request.Method) && !context.WebSockets.IsWebSocketRequest;
        if (caller.IsReadOnly && !isRead) return Statuses.Forbidden("You may look at this cluster, but not change it.");
        // Open streams would otherwise hold up the app's shutdown.
        await using var shutdown = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(context.Abort);
        await api.Value.HandleAsync(NodeContextOf(context, path, caller));
        return null;
    }

    /// <summary>ASP.NET Core has enforced the policy by now: it refuses to run an endpoint whose policy was not checked.</summary>
    static bool HasPolicy(Endpoint? endpoint) => endpoint?.Metadata is { } metadata
        && metadata.GetMetadata<IAuthorizeData>() is not null && metadata.GetMetadata<IAllowAnonymous>() is null;

    /// <summary>The page at the address that the app listens on.</summary>
    string UrlOf(Endpoint? endpoint)
    {
        var route = (endpoint as RouteEndpoint)?.RoutePattern.RawText ?? "";
        var path = "/" + route[..(route.LastIndexOf('/') + 1)].TrimStart('/');
        var listening = services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>()?.Addresses.FirstOrDefault();
        if (listening is null || BindingAddress.Parse(listening) is not { IsUnixPipe: false, IsNamedPipe: false } at) return path;
        return $"{at.Scheme}://{(at.Host is "*" or "+" or "0.0.0.0" or "[::]" ? "localhost" : at.Host)}:{at.Port}{at.PathBase}{path}";
    }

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
