using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Gossip.Core.Primitives;
using Microsoft.AspNetCore.Connections.Features;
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

namespace Gossip.Kubernetes.Api;

/// <summary>
/// Kestrel alone under a <see cref="KubernetesApi"/>: no host and no middleware, for a node should be small. TLS, but for an API
/// without users, which is plain HTTP and never listens beyond this machine.
/// </summary>
sealed class ApiServer : IAsyncDisposable
{
    /// <summary>Connections at once, and how many of them requests that run leave to others.</summary>
    public const int ConnectionsMax = 2304, Reserve = 128;

    /// <summary>Of which so many may be consoles in pods.</summary>
    const int ConsolesMax = 128;

    /// <summary>A body that is refused is still read past, not kept, up to here: else the client sees a reset and never the 413.</summary>
    const int DrainMax = 64 << 20;

    /// <summary>Kestrel's 1 MiB is more blocks than the shared pool keeps, so half of a pushed layer would become garbage.</summary>
    const int ReadAhead = 64 << 10;

    readonly KestrelServer kestrel;
    readonly ServiceProvider services;
    readonly CancellationTokenSource stop = new();

    ApiServer(KestrelServer kestrel, ServiceProvider services) => (this.kestrel, this.services) = (kestrel, services);

    /// <summary>How long a client that has connected may take to agree on keys. Tests lengthen it for slow machines.</summary>
    public static TimeSpan HandshakeTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Where it answers, such as https://127.0.0.1:8080.</summary>
    public Uri Url { get; private set; } = null!;

    /// <summary>The second address, at which pods reach an API on loopback; null without one.</summary>
    public Uri? PodUrl { get; private set; }

    /// <summary>Listens, and answers once the task is done.</summary>
    /// <param name="api">What answers.</param>
    /// <param name="at">Port 0 for any free one; null for any on loopback.</param>
    /// <param name="ct">Gives up starting.</param>
    /// <param name="forPods">A second address to listen on, with the same port. The machine need not have it yet.</param>
    /// <exception cref="IOException">The port is taken.</exception>
    public static Task<ApiServer> StartAsync(
        KubernetesApi api, IPEndPoint? at = null, CancellationToken ct = default, IPAddress? forPods = null) =>
        ListenAsync(api, at, forPods, isFree: false, ct);

    /// <summary>Serves an API that already runs at one more address, which the machine need not have yet.</summary>
    /// <exception cref="IOException">The port is taken.</exception>
    public static Task<ApiServer> AlsoAtAsync(KubernetesApi api, IPEndPoint at, CancellationToken ct) =>
        ListenAsync(api, at, forPods: null, isFree: true, ct);

    static async Task<ApiServer> ListenAsync(KubernetesApi api, IPEndPoint? at, IPAddress? forPods, bool isFree, CancellationToken ct)
    {
        at ??= new IPEndPoint(IPAddress.Loopback, 0);
        Check.That(api.Certificates is not null || IPAddress.IsLoopback(at.Address) && forPods is null);
        var options = new KestrelServerOptions { AddServerHeader = false };
        options.Limits.MaxRequestBodySize = DrainMax;
        options.Limits.MaxConcurrentUpgradedConnections = ConsolesMax;
        var services = KestrelServices.Create();
        options.ApplicationServices = services;
        options.Listen(at, Configure);
        if (forPods is not null) options.Listen(forPods, at.Port, Configure);
        void Configure(ListenOptions listen)
        {
            // One request a connection at a time: a limit on connections is a limit on requests.
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(next => connection => api.Connections.ServeAsync(connection, next));
            if (api.Certificates is not { } certificates) return;
            listen.Use(next => connection =>
            {
                connection.Features.Set<IMemoryPoolFeature>(TlsBlocks.All);
                // Before the client's time for the handshake starts: a busy node can take seconds for its first certificate.
                connection.Features.Set(certificates.For(
                    ((IPEndPoint)connection.LocalEndPoint!).Address, (connection.RemoteEndPoint as IPEndPoint)?.Address));
                return next(connection);
            });
            listen.UseHttps(Tls());
        }
        var sockets = new SocketTransportOptions
        {
            MaxReadBufferSize = ReadAhead,
            CreateBoundListenSocket = point =>
                point.Equals(at) && !isFree ? SocketTransportOptions.CreateDefaultBoundListenSocket(point) : FreeBind(point),
        };
        var transport = new SocketTransportFactory(Options.Create(sockets), NullLoggerFactory.Instance);
        var server = new ApiServer(new KestrelServer(Options.Create(options), transport, NullLoggerFactory.Instance), services);
        try
        {
            await server.kestrel.StartAsync(new Application(api), ct);
        }
        catch
        {
            server.kestrel.Dispose();
            await services.DisposeAsync();
            throw;
        }
        var urls = server.kestrel.Features.Get<IServerAddressesFeature>()!.Addresses.Select(url => new Uri(url)).ToArray();
        (server.Url, server.PodUrl) = (urls[0], urls.ElementAtOrDefault(1));
        return server;
    }

    /// <summary>Lets running requests end for a moment, then closes.</summary>
    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        stop.Dispose();
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        await kestrel.StopAsync(patience.Token);
        kestrel.Dispose();
        await services.DisposeAsync();
    }

    /// <summary>Binds to an address that a device gets later (IP_FREEBIND in ip(7)).</summary>
    public static Socket FreeBind(EndPoint point)
    {
        const int LevelIp = 0, OptionFreeBind = 15;
        var socket = new Socket(point.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (OperatingSystem.IsLinux()) socket.SetRawSocketOption(LevelIp, OptionFreeBind, BitConverter.GetBytes(1));
            socket.Bind(point);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    static TlsHandshakeCallbackOptions Tls() => new()
    {
        HandshakeTimeout = HandshakeTimeout,
        OnConnection = hello => ValueTask.FromResult(hello.Connection.Features.GetRequiredFeature<SslServerAuthenticationOptions>()),
    };

    sealed class Application(KubernetesApi api) : IHttpApplication<HttpContext>
    {
        public HttpContext CreateContext(IFeatureCollection features) => new DefaultHttpContext(features);
        public Task ProcessRequestAsync(HttpContext context) => api.HandleAsync(context);
        public void DisposeContext(HttpContext context, Exception? exception) { }
    }
}
