using System.Net;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Security;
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

    /// <summary>A client that has connected has so long to agree on keys.</summary>
    static readonly TimeSpan Handshake = TimeSpan.FromSeconds(5);

    readonly KestrelServer kestrel;
    readonly ServiceProvider services;
    readonly CancellationTokenSource stop = new();
    Task scaling = Task.CompletedTask;

    ApiServer(KestrelServer kestrel, ServiceProvider services) => (this.kestrel, this.services) = (kestrel, services);

    /// <summary>Where it answers, such as https://127.0.0.1:8080.</summary>
    public Uri Url { get; private set; } = null!;

    /// <summary>Listens, and answers once the task is done.</summary>
    /// <param name="api">What answers.</param>
    /// <param name="at">Port 0 for any free one; null for any on loopback.</param>
    /// <param name="ct">Gives up starting.</param>
    /// <exception cref="IOException">The port is taken.</exception>
    public static async Task<ApiServer> StartAsync(KubernetesApi api, IPEndPoint? at = null, CancellationToken ct = default)
    {
        at ??= new IPEndPoint(IPAddress.Loopback, 0);
        Check.That(api.Certificates is not null || IPAddress.IsLoopback(at.Address));
        var options = new KestrelServerOptions { AddServerHeader = false };
        options.Limits.MaxRequestBodySize = DrainMax;
        options.Limits.MaxConcurrentUpgradedConnections = ConsolesMax;
        var services = KestrelServices.Create();
        options.ApplicationServices = services;
        options.Listen(at, listen =>
        {
            // One request a connection at a time: a limit on connections is a limit on requests.
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(next => connection => api.Connections.ServeAsync(connection, next));
            if (api.Certificates is not { } certificates) return;
            listen.Use(next => connection =>
            {
                connection.Features.Set<IMemoryPoolFeature>(TlsBlocks.All);
                return next(connection);
            });
            listen.UseHttps(Tls(certificates));
        });
        var transport = new SocketTransportFactory(Options.Create(new SocketTransportOptions()), NullLoggerFactory.Instance);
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
        server.Url = new Uri(server.kestrel.Features.Get<IServerAddressesFeature>()!.Addresses.First());
        server.scaling = api.Autoscaler.RunAsync(server.stop.Token);
        return server;
    }

    /// <summary>Lets running requests end for a moment, then closes.</summary>
    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await scaling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.Dispose();
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        await kestrel.StopAsync(patience.Token);
        kestrel.Dispose();
        await services.DisposeAsync();
    }

    static TlsHandshakeCallbackOptions Tls(ServerCertificates certificates) => new()
    {
        HandshakeTimeout = Handshake,
        OnConnection = hello => ValueTask.FromResult(certificates.For(((IPEndPoint)hello.Connection.LocalEndPoint!).Address)),
    };

    sealed class Application(KubernetesApi api) : IHttpApplication<HttpContext>
    {
        public HttpContext CreateContext(IFeatureCollection features) => new DefaultHttpContext(features);
        public Task ProcessRequestAsync(HttpContext context) => api.HandleAsync(context);
        public void DisposeContext(HttpContext context, Exception? exception) { }
    }
}
