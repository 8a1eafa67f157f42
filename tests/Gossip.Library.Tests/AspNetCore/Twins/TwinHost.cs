using System.Net;
using Gossip.Cli.Demo;
using Gossip.Node;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests.Twins;

/// <summary>One host of the app that has every row's endpoints.</summary>
sealed class TwinHost
{
    public TwinHost(WebCluster cluster, string name, bool hasExplicitRouting, Action<GossipOptions> configure)
    {
        LogDirectory = Directory.CreateDirectory(Path.Combine(cluster.Root, name)).FullName;
        var builder = cluster.CreateBuilder(name, configure);
        builder.WebHost.ConfigureKestrel(Listen);
        SecurityRows.AddServices(builder.Services, cluster.Root);
        MiddlewareRows.AddServices(builder.Services, LogDirectory);
        MvcRows.AddServices(builder.Services);
        GrpcRows.AddServices(builder.Services);
        FirstPassRows.AddServices(builder.Services);
        builder.Services.AddHttpContextAccessor().AddSignalR();

        App = builder.Build();
        new TwinPipeline(App, hasExplicitRouting).Build();
        var room = App.MapGroup("/rooms/{id}").RouteToInstance("room", "id", WebCluster.StartAsPeer);
        room.Map("/text", Text);
        App.MapGet("/file.txt", Text).RouteToInstance("room", "id", WebCluster.StartAsPeer);
        SecurityRows.Map(App, room);
        MiddlewareRows.Map(App, room);
        ServerRows.Map(room);
        BodyRows.Map(room, Path.Combine(cluster.Root, "file.txt"));
        SocketRows.Map(room);
        GrpcRows.Map(room);
        FirstPassRows.Map(room);
        room.MapControllers();
    }

    public WebApplication App { get; }
    public string LogDirectory { get; }
    public int Http1Port { get; } = FreePorts.Take();
    public int Http2Port { get; } = FreePorts.Take();
    public int HttpsPort { get; } = FreePorts.Take();

    public static string Text(HttpContext http) => $"{http.Request.Method} on {http.GetInstance().Node}";

    void Listen(KestrelServerOptions kestrel)
    {
        kestrel.Limits.MaxRequestBodySize = BodyRows.MaxBodySize;
        kestrel.Limits.MaxRequestHeadersTotalSize = 128 * 1024;
        // A busy machine must not look like a slow client.
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = null;
        kestrel.Listen(IPAddress.Loopback, Http1Port, port => port.Protocols = HttpProtocols.Http1);
        kestrel.Listen(IPAddress.Loopback, Http2Port, port => port.Protocols = HttpProtocols.Http2);
        kestrel.Listen(IPAddress.Loopback, HttpsPort, port => port.UseHttps(https =>
        {
            // Kestrel records the requested server name only if it has a selector.
            https.ServerCertificateSelector = (_, _) => TestCertificates.Server;
            https.HandshakeTimeout = WebCluster.Timeout;
            https.ClientCertificateMode = ClientCertificateMode.AllowCertificate;
            https.AllowAnyClientCertificate();
        }));
    }
}
