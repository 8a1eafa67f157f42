using System.Net;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Security;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Dashboard.Hosting;

/// <summary>The gateway in a host app. The app decides who may visit, and the app's own node answers, with no port of its own.</summary>
sealed class HostGateway(GossipNode node, Func<HttpContext, bool>? isReadOnly, IServiceProvider services) : Gateway
{
    /// <summary>Behind a proxy on the same machine, every request comes from loopback.</summary>
    static readonly string[] ProxyHeaders =
        ["Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Original-For", "X-Original-Host", "X-Real-IP"];

    readonly Lazy<KubernetesApi> api = new(() => new KubernetesApi(
        node.AskAsync, node.ClusterTime, () => node.Pods, changes: node.ChangesSinceAsync));

    readonly TimeProvider time = services.GetService<TimeProvider>() ?? TimeProvider.System;

    /// <summary>A proxy on the same machine can make any visitor look local, so only Development trusts that.</summary>
    bool AdmitsLocal => services.GetRequiredService<IHostEnvironment>().IsDevelopment();

    /// <summary>Lets this host run its own drain, whichever host's page begins it. The API of <c>AddGossipApi</c> comes first.</summary>
    public async Task ServePeersAsync()
    {
        var stopping = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        Task started = node.StartedAsync(stopping).AsTask();
        await started.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (started.IsCompletedSuccessfully && node.Current is { } running)
            running.Pods.Api ??= (input, output, cancel) => api.Value.Relay.ServeAsync(input, output, cancel);
    }

    protected override async Task<ApiAnswer?> AnswerAsync(HttpContext context, string path, string sessionToken)
    {
        var mount = MountOf(context.Request, path);
        if (path == "login" && HttpMethods.IsPost(context.Request.Method))
            return await LogInAsync(context.Request, LinksOf(mount).Redeem,
                $"This link has expired, or is for another URL or cluster key. {HowToLogIn(mount)}");
        var hasPolicy = HasPolicy(context.GetEndpoint());
        var needsLink = !hasPolicy && !(AdmitsLocal && IsLocal(context));
        if (needsLink && !LinksOf(mount).IsSession(sessionToken))
            return Statuses.Unauthorized($"You are not logged in. {HowToLogIn(mount)}");
        if (path == "session") return Session(isDemo: false, home: "host");
        var name = context.User.Identity?.Name is { Length: > 0 } known ? known : "local";
        var caller = new HostedCaller(Caller.Known(name, [Caller.Masters]), isReadOnly?.Invoke(context) ?? false);
        // A terminal is opened with a GET too.
        var isRead = HttpMethods.IsGet(context.Request.Method) && !context.WebSockets.IsWebSocketRequest;
        if (caller.IsReadOnly && !isRead) return Statuses.Forbidden("You may look at this cluster, but not change it.");
        // Open streams would otherwise hold up the app's shutdown.
        await using var shutdown = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(context.Abort);
        if (!LoginWatch.IsNeeded(context, path)) await ServeAsync();
        else if (hasPolicy) await LoginWatch.ServeAsync(context, ServeAsync, new AppLogin(context, services).IsValidAsync, time);
        else await LoginWatch.ServeAsync(context, ServeAsync, HasLinkAsync, time);
        return null;

        Task ServeAsync() => api.Value.HandleAsync(NodeContextOf(context, path, caller));

        Task<bool> HasLinkAsync() => Task.FromResult(!needsLink || LinksOf(mount).IsSession(sessionToken));
    }

    LoginLinks LinksOf(string mount) => new(node.Keyring, mount, time);

    static string HowToLogIn(string mount) => $"Get a link with 'gossip ui-link URL'. The app sees this dashboard at {mount}. "
        + "To use the app's own login instead, call MapGossipDashboard(...).RequireAuthorization(POLICY).";

    /// <param name="path">The end of the request's path, after <c>api/</c>.</param>
    static string MountOf(HttpRequest request, string path)
    {
        var whole = (request.PathBase + request.Path).Value!;
        return LoginLinks.MountOf(request.Host, new PathString(whole[..whole.LastIndexOf($"/api/{path}", StringComparison.Ordinal)]));
    }

    /// <summary>ASP.NET Core has enforced the policy by now: it refuses to run an endpoint whose policy was not checked.</summary>
    static bool HasPolicy(Endpoint? endpoint) => endpoint?.Metadata is { } metadata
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
