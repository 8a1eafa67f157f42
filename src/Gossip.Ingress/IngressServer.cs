using System.Net;
using System.Net.Security;
using Gossip.Core.View;
using Gossip.Ingress.Acme;
using Gossip.Ingress.Proxying;
using Gossip.Ingress.Routing;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Ingresses;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Yarp.ReverseProxy.Forwarder;

namespace Gossip.Ingress;

/// <summary>
/// Answers for the cluster's Ingresses on this machine: finds the site of each request and has YARP pass it on to one of its pods, with
/// WebSockets and gRPC. It follows the node's tables, so a pod that is gone gets no new request.
/// </summary>
sealed class IngressServer : IAsyncDisposable
{
    const int ConnectionsMax = 8192;

    /// <summary>Between two looks at what changed.</summary>
    static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(50);

    readonly KestrelServer kestrel;
    readonly ServiceProvider services;
    readonly IHttpForwarder forwarder;
    readonly HttpMessageInvoker client = new(new SocketsHttpHandler
    {
        UseProxy = false, AllowAutoRedirect = false, UseCookies = false, AutomaticDecompression = DecompressionMethods.None,
        EnableMultipleHttp2Connections = true, ConnectTimeout = TimeSpan.FromSeconds(2),
    });
    readonly SiteCertificates certificates = new();
    readonly CancellationTokenSource stop = new();
    Task following = Task.CompletedTask, ordering = Task.CompletedTask;
    volatile Known known = new(SiteTable.Empty, null);

    /// <param name="View">What the sites follow from; null until there is one.</param>
    sealed record Known(SiteTable Sites, ClusterView? View);

    IngressServer(IPEndPoint? http, IPEndPoint? https)
    {
        services = KestrelServices.Create(more => more.AddHttpForwarder());
        forwarder = services.GetRequiredService<IHttpForwarder>();
        var options = new KestrelServerOptions { AddServerHeader = false, ApplicationServices = services };
        options.Limits.MaxConcurrentConnections = ConnectionsMax;
        options.Limits.MaxRequestBodySize = null; // nothing of a body is kept
        if (http is not null) options.Listen(http, listen => listen.Protocols = HttpProtocols.Http1);
        if (https is not null) options.Listen(https, listen => listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = Show }));
        var transport = new SocketTransportFactory(Options.Create(new SocketTransportOptions()), NullLoggerFactory.Instance);
        kestrel = new KestrelServer(Options.Create(options), transport, NullLoggerFactory.Instance);
    }

    /// <summary>Where it answers: first without TLS, then with it, as far as each was asked for.</summary>
    public IReadOnlyList<Uri> Urls { get; private set; } = [];

    /// <summary>Listens, and answers once the task is done.</summary>
    /// <param name="http">Null for none.</param>
    /// <param name="https">Null for none. A host without a certificate is refused there.</param>
    /// <param name="changes">The view that is newer than the one of a version; waits for it.</param>
    /// <param name="orders">Null for a node that orders no certificates. It answers challenges all the same.</param>
    /// <exception cref="IOException">A port is taken.</exception>
    public static async Task<IngressServer> StartAsync(
        IPEndPoint? http, IPEndPoint? https, Func<ulong, CancellationToken, Task<ClusterView>> changes, CertificateOrders? orders = null)
    {
        var server = new IngressServer(http, https);
        try
        {
            await server.kestrel.StartAsync(new Application(server), default);
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
        server.Urls = [.. server.kestrel.Features.Get<IServerAddressesFeature>()!.Addresses.Select(address => new Uri(address))];
        server.following = server.FollowAsync(changes);
        if (orders is not null)
            server.ordering = orders.RunAsync(() => (server.known.Sites, server.known.View), server.certificates, server.stop.Token);
        return server;
    }

    async Task FollowAsync(Func<ulong, CancellationToken, Task<ClusterView>> changes)
    {
        try
        {
            while (true)
            {
                var view = await changes(known.View?.Version ?? 0, stop.Token);
                known = new Known(SiteTable.Of(view), view);
                await Task.Delay(Pace, stop.Token);
            }
        }
        catch (Exception stopped) when (stopped is OperationCanceledException or InvalidOperationException)
        {
            // This server or the node has stopped. The node stops first, and requests are served until then.
        }
    }

    ValueTask<SslServerAuthenticationOptions> Show(TlsHandshakeCallbackContext hello)
    {
        var (sites, view) = known;
        var certificate = view is null ? null : certificates.Find(hello.ClientHelloInfo.ServerName, sites, view);
        return ValueTask.FromResult(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = certificate,
            ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
        });
    }

    async Task HandleAsync(HttpContext context)
    {
        var request = context.Request;
        if (CertificateOrders.Answer(request.Host.Host, request.Path.Value ?? "/", known.Sites, known.View) is { } proof)
        {
            await SayAsync(context, StatusCodes.Status200OK, proof);
            return;
        }
        if (known.Sites.Find(request.Host.Host, request.Path.Value ?? "/") is not { } site)
        {
            await SayAsync(context, StatusCodes.Status404NotFound, "no Ingress rule matches this host and path");
            return;
        }
        if (await TryDenyAsync(context, site.Access)) return;
        var first = Random.Shared.Next(Math.Max(1, site.Pods.Length));
        var config = site.IsHttp2
            ? new ForwarderRequestConfig { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact }
            : ForwarderRequestConfig.Empty;
        for (var attempt = 0; attempt < site.Pods.Length; attempt++)
        {
            var pod = site.Pods[(first + attempt) % site.Pods.Length];
            if (await forwarder.SendAsync(context, $"http://{pod}", client, config, CallerHeaders.Instance) == ForwarderError.None) return;
            // Nothing of the request has left this machine when there was no connection: the next pod gets it whole.
            if (context.Response.HasStarted || context.GetForwarderErrorFeature()?.Exception is not HttpRequestException
                {
                    HttpRequestError: HttpRequestError.ConnectionError,
                }) return;
            context.Response.Clear();
        }
        await SayAsync(context, StatusCodes.Status503ServiceUnavailable, $"no pod behind the service {site.Service} is ready");
    }

    /// <returns>Whether the request was answered here.</returns>
    async ValueTask<bool> TryDenyAsync(HttpContext context, AccessRules access)
    {
        var request = context.Request;
        if (access.Problem is { } problem)
            await SayAsync(context, StatusCodes.Status503ServiceUnavailable, $"this Ingress is not served, because {problem}");
        else if (!access.Allows(CallerHeaders.AddressOf(context)))
            await SayAsync(context, StatusCodes.Status403Forbidden, "this Ingress does not allow your address");
        else if (!request.IsHttps && access.RequiresTls(known.Sites.SecretOf(request.Host.Host) is not null))
        {
            var port = Urls.FirstOrDefault(url => url.Scheme == Uri.UriSchemeHttps)?.Port ?? 443;
            // A caller that names no port came through port 80, and 443 is forwarded in the same way.
            var host = request.Host.Port is null || port == 443 ? new HostString(request.Host.Host) : new(request.Host.Host, port);
            var secure = UriHelper.BuildAbsolute("https", host, path: request.Path, query: request.QueryString);
            context.Response.Redirect(secure, permanent: true, preserveMethod: true);
        }
        else return false;
        return true;
    }

    static Task SayAsync(HttpContext context, int code, string words)
    {
        context.Response.StatusCode = code;
        context.Response.ContentType = "text/plain; charset=utf-8";
        return context.Response.WriteAsync(words + "\n", context.RequestAborted);
    }

    /// <summary>Lets running requests end for a moment, then closes.</summary>
    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await following;
        await ordering.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        await kestrel.StopAsync(patience.Token);
        kestrel.Dispose();
        client.Dispose();
        await services.DisposeAsync();
        stop.Dispose();
    }

    sealed class Application(IngressServer server) : IHttpApplication<HttpContext>
    {
        public HttpContext CreateContext(IFeatureCollection features) => new DefaultHttpContext(features);
        public Task ProcessRequestAsync(HttpContext context) => server.HandleAsync(context);
        public void DisposeContext(HttpContext context, Exception? exception) { }
    }
}
