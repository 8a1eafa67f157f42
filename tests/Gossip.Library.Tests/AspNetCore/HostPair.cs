using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;

namespace Gossip.AspNetCore.Tests;

/// <summary>Two hosts of one app. The owner runs the instance <c>a</c>, and the receiver forwards to it.</summary>
sealed class HostPair : IAsyncDisposable
{
    public WebCluster Cluster { get; } = new();
    public WebApplication Owner { get; private set; } = null!;
    public WebApplication Receiver { get; private set; } = null!;
    public Action<WebApplicationBuilder> Build { get; init; } = _ => { };
    public Action<WebApplication> Use { get; init; } = _ => { };

    public static string UrlOf(WebApplication app, string scheme = "http") =>
        app.Urls.Single(url => url.StartsWith($"{scheme}:", StringComparison.Ordinal));

    /// <param name="map">Gets the route group <c>/{id}</c> of each host.</param>
    public async Task StartAsync(Action<RouteGroupBuilder> map)
    {
        Owner = CreateHost("owner");
        await StartAsync(Owner, map);
        Receiver = CreateHost("receiver");
        await StartAsync(Receiver, map);
        await WebCluster.InstancesOf(Owner).StartAsync("room", "a", 0).WaitAsync(WebCluster.Timeout);
        await WebCluster.UntilAsync(Receiver, "room", "a", InstanceState.Running);
    }

    public async Task<HttpResponseMessage> GetAsync(string path, int version = 1)
    {
        using var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false };
        using var client = new HttpClient(handler) { Timeout = WebCluster.Timeout };
        client.DefaultRequestVersion = version == 1 ? HttpVersion.Version11 : HttpVersion.Version20;
        client.DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        return await client.GetAsync(UrlOf(Receiver) + path);
    }

    /// <summary>Begins a POST to the receiver, and leaves the rest to the caller.</summary>
    public async Task<NetworkStream> PostAsync(string path, string header, string body)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, new Uri(UrlOf(Receiver)).Port);
        var stream = new NetworkStream(socket, ownsSocket: true);
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"POST {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n{header}\r\n\r\n{body}"));
        return stream;
    }

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    WebApplication CreateHost(string name)
    {
        var builder = Cluster.CreateBuilder(name, gossip =>
        {
            if (name == "owner") gossip.AddInstances<int>("room", WebCluster.IdleAsync);
        });
        Build(builder);
        var app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        return app;
    }

    Task StartAsync(WebApplication app, Action<RouteGroupBuilder> map)
    {
        Use(app);
        map(app.MapGroup("/{id}").RouteToInstance("room", "id", WebCluster.AsPeer));
        return Cluster.StartAsync(app);
    }
}
