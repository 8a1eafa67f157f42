using System.Net;
using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Text;
using Gossip.Core.Network;
using Gossip.Core.View;
using Gossip.Ingress.Access;
using Gossip.Ingress.Acme;
using Gossip.Ingress.Proxying;
using Gossip.Ingress.Routing;
using Gossip.Kubernetes.Api;
using Gossip.Node.Calls;
using Gossip.Node.Traffic;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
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
/// Answers for the cluster's Ingresses on this machine: it listens, and hands each request to the <see cref="RequestHandler"/>.
/// It follows the node's tables, so a pod that is gone gets no new request.
/// </summary>
sealed class IngressServer : IAsyncDisposable
{
    const int ConnectionsMax = 8192;

    /// <summary>Of a request's headers. Kerberos tickets and session cookies reach tens of kilobytes.</summary>
    const int MaxHeadBytes = 128 << 10;

    /// <summary>Between two looks at what changed.</summary>
    static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(50);

    readonly KestrelServer kestrel;
    readonly ServiceProvider services;
    readonly RequestHandler handler;
    readonly SiteCertificates certificates = new();
    readonly CancellationTokenSource stop = new();
    Task following = Task.CompletedTask, ordering = Task.CompletedTask, warning = Task.CompletedTask;
    volatile Snapshot? known; // null until the first view

    IngressServer(IPEndPoint? http, IPEndPoint? https, bool isFree)
    {
        services = KestrelServices.Create(more => more.AddHttpForwarder());
        handler = new RequestHandler(services.GetRequiredService<IHttpForwarder>());
        var options = new KestrelServerOptions
        {
            AddServerHeader = false,
            ApplicationServices = services,
            RequestHeaderEncodingSelector = _ => Encoding.Latin1,
            ResponseHeaderEncodingSelector = _ => Encoding.Latin1,
            Limits =
            {
                MaxConcurrentConnections = ConnectionsMax,
                MaxRequestLineSize = MaxHeadBytes / 2,
                MaxRequestHeadersTotalSize = MaxHeadBytes,
                MaxRequestHeaderCount = 1000,
                Http2 = { MaxRequestHeaderFieldSize = MaxHeadBytes },
                // Nothing of a body is kept, and a stream may pause in either direction.
                MaxRequestBodySize = null,
                MinRequestBodyDataRate = null,
                MinResponseDataRate = null,
            },
        };
        if (http is not null) options.Listen(http, listen => listen.Protocols = HttpProtocols.Http1);
        if (https is not null) options.Listen(https, ServeTls);
        var sockets = new SocketTransportOptions
        {
            CreateBoundListenSocket = at =>
                Dialer.WithKeepAlive(isFree ? ApiServer.FreeBind(at) : SocketTransportOptions.CreateDefaultBoundListenSocket(at)),
        };
        var transport = new SocketTransportFactory(Options.Create(sockets), NullLoggerFactory.Instance);
        kestrel = new KestrelServer(Options.Create(options), transport, NullLoggerFactory.Instance);
    }

    /// <summary>Where it answers: first without TLS, then with it, as far as each was asked for.</summary>
    public IReadOnlyList<Uri> Urls { get; private set; } = [];

    /// <summary>Listens, and answers once the task is done.</summary>
    /// <param name="http">Null for none.</param>
    /// <param name="https">Null for none. A host without a certificate is refused there.</param>
    /// <param name="changes">The view that is newer than the one of a version; waits for it.</param>
    /// <param name="orders">Null for a node that orders no certificates. It answers challenges all the same.</param>
    /// <param name="isFree">The machine need not have the addresses yet.</param>
    /// <exception cref="IOException">A port is taken.</exception>
    public static async Task<IngressServer> StartAsync(
        IPEndPoint? http, IPEndPoint? https, Func<ulong, CancellationToken, Task<ClusterView>> changes, CertificateOrders? orders = null,
        bool isFree = false, ServiceTraffic? traffic = null, CertificateExpiry? expiry = null)
    {
        var server = new IngressServer(http, https, isFree);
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
        if (https is not null) server.handler.TlsPort = server.Urls[^1].Port;
        server.following = server.FollowAsync(changes, traffic);
        (SiteTable, ClusterView?) Look() => server.known is { } now ? (now.Sites, now.View) : (SiteTable.Empty, null);
        if (orders is not null) server.ordering = orders.RunAsync(Look, server.certificates, server.stop.Token);
        if (expiry is not null) server.warning = expiry.RunAsync(Look, server.certificates, server.stop.Token);
        return server;
    }

    async Task FollowAsync(Func<ulong, CancellationToken, Task<ClusterView>> changes, ServiceTraffic? traffic)
    {
        var planner = new NetworkPlanner();
        var backends = new ConditionalWeakTable<ClusterView, Backends>();
        var pickers = new DestinationPickers();
        Backends BackendsOf(ClusterView view) =>
            backends.GetValue(view, missing => new Backends(missing, new TargetGuard(missing, PolicyIndex.Of(missing), planner)));
        try
        {
            while (true)
            {
                var view = await changes(known?.View.Version ?? 0, stop.Token);
                var sites = known is { } before && !SiteTable.Differs(before.View, view) ? before.Sites : SiteTable.Of(view);
                known = new Snapshot(sites, BackendsOf(view), view) { Traffic = traffic, BackendsOf = BackendsOf, Pickers = pickers };
                await Task.Delay(Pace, stop.Token);
            }
        }
        catch (Exception stopped) when (stopped is OperationCanceledException or InvalidOperationException)
        {
            // This server or the node has stopped. The node stops first, and requests are served until then.
        }
    }

    void ServeTls(ListenOptions listen)
    {
        listen.Use(next => async connection =>
        {
            if (known is not { } now || !await TlsPassthrough.TryRelayAsync(connection, now)) await next(connection);
        });
        listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = Show });
    }

    ValueTask<SslServerAuthenticationOptions> Show(TlsHandshakeCallbackContext hello)
    {
        var (now, host) = (known, hello.ClientHelloInfo.ServerName);
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = now is null ? null : certificates.Find(host, now.Sites, now.View),
            ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
        };
        if (now?.Sites.WantsClientCertificate(host) == true) ClientCertificates.AskForOne(options);
        return ValueTask.FromResult(options);
    }

    Task HandleAsync(HttpContext context) => known is { } now
        ? handler.HandleAsync(new Call(context, now))
        : new LocalReply(StatusCodes.Status503ServiceUnavailable, "the node is starting").WriteAsync(context.Response);

    /// <summary>Lets running requests end for a moment, then closes.</summary>
    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await following;
        await warning.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ordering.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        await kestrel.StopAsync(patience.Token);
        kestrel.Dispose();
        handler.Dispose();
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
