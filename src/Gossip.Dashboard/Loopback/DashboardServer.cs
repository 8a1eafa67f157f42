using System.Net;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Gossip.Dashboard.Loopback;

/// <summary>Serves a <see cref="LoopbackGateway"/> on 127.0.0.1.</summary>
sealed class DashboardServer : IAsyncDisposable
{
    /// <summary>The page sends only a few fields.</summary>
    const int MaxBodyBytes = 64 << 10;

    readonly Sessions sessions = new(TimeProvider.System);
    readonly KestrelServer kestrel;

    DashboardServer(int port)
    {
        var options = new KestrelServerOptions { AddServerHeader = false };
        options.Limits.MaxRequestBodySize = MaxBodyBytes;
        options.Limits.MinResponseDataRate = null; // A browser stops reading in a tab that it has frozen.
        options.Listen(IPAddress.Loopback, port, listen => listen.Protocols = HttpProtocols.Http1);
        var transport = new SocketTransportFactory(Options.Create(new SocketTransportOptions()), NullLoggerFactory.Instance);
        kestrel = new KestrelServer(Options.Create(options), transport, NullLoggerFactory.Instance);
    }

    public Uri Url => new(kestrel.Features.GetRequiredFeature<IServerAddressesFeature>().Addresses.Single());

    /// <param name="port">0 for any free one.</param>
    /// <exception cref="IOException">The port is taken.</exception>
    public static async Task<DashboardServer> StartAsync(
        int port, Func<NodeLink> findNode, Func<string, bool, Task<string?>>? powerNode = null)
    {
        var server = new DashboardServer(port);
        try
        {
            await server.kestrel.StartAsync(new Application(new LoopbackGateway(server.sessions, findNode, powerNode)), default);
            return server;
        }
        catch
        {
            server.kestrel.Dispose();
            throw;
        }
    }

    /// <summary>Logs one browser in. The code is in the fragment, which no server or proxy is sent.</summary>
    public string NewLink() => $"{Url}#login={sessions.NewCode()}";

    public async ValueTask DisposeAsync()
    {
        await kestrel.StopAsync(new CancellationToken(canceled: true)); // Streams never end by themselves.
        kestrel.Dispose();
    }

    sealed class Application(Gateway gateway) : IHttpApplication<HttpContext>
    {
        public HttpContext CreateContext(IFeatureCollection features) => new DefaultHttpContext(features);
        public Task ProcessRequestAsync(HttpContext context) =>
            gateway.HandleAsync(context, context.Request.Path.Value?.TrimStart('/') ?? "");
        public void DisposeContext(HttpContext context, Exception? exception) { }
    }
}
