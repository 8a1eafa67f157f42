using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Gossip.Cli.Demo;
using Gossip.Node;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore.Tests;

/// <summary>Hosts reach each other without a setting, wherever Kestrel listens.</summary>
[SystemTest]
public sealed class ReachabilityTests : IAsyncDisposable
{
    readonly WebCluster cluster = new();

    [Fact]
    public Task On_localhost_with_different_ports() => AssertRoutedAsync(_ => $"http://localhost:{FreePorts.Take()}");

    [Fact]
    public Task On_HTTPS_only() => AssertRoutedAsync(_ => $"https://127.0.0.1:{FreePorts.Take()}");

    [Fact]
    public Task On_a_Unix_socket()
    {
        TestSystem.RequireUnix("Unix sockets");
        return AssertRoutedAsync(name => $"http://unix:{cluster.Root}/{name}.sock");
    }

    [Fact]
    public Task On_the_Lidgren_transport() => AssertRoutedAsync(_ => $"http://127.0.0.1:{FreePorts.Take()}", gossip => gossip.UseLidgren());

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    async Task AssertRoutedAsync(Func<string, string> urlOf, Action<GossipOptions>? configure = null)
    {
        var left = await StartAsync("left", urlOf("left"), configure);
        var right = await StartAsync("right", urlOf("right"), configure);

        await AssertEchoedAsync(left, owner: "right");
        await AssertEchoedAsync(right, owner: "left");
    }

    static async Task AssertEchoedAsync(BindingAddress receiver, string owner)
    {
        using var client = ClientOf(receiver);
        Assert.Equal(owner, await client.GetStringAsync($"/{owner}/a"));

        var body = RandomNumberGenerator.GetBytes(3_000_000);
        using var response = await client.PostAsync($"/{owner}/a", new ByteArrayContent(body));
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal(SHA256.HashData(body), SHA256.HashData(await response.Content.ReadAsByteArrayAsync()));
    }

    async Task<BindingAddress> StartAsync(string name, string url, Action<GossipOptions>? configure)
    {
        var builder = cluster.CreateBuilder(name, gossip =>
        {
            gossip.AddInstances<int>(name, WebCluster.IdleAsync);
            configure?.Invoke(gossip);
        });
        builder.WebHost.UseUrls(url);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.ConfigureHttpsDefaults(tls => tls.ServerCertificate = TestCertificates.Server));
        var app = builder.Build();
        EchoEndpoints.Map(app, "left");
        EchoEndpoints.Map(app, "right");
        await cluster.StartAsync(app);

        // Routing must neither replace the app's address nor add one.
        Assert.Equal([url], app.Urls);
        return BindingAddress.Parse(url);
    }

    static HttpClient ClientOf(BindingAddress address)
    {
        EndPoint server = address.IsUnixPipe
            ? new UnixDomainSocketEndPoint(address.UnixPipePath)
            : new IPEndPoint(IPAddress.Loopback, address.Port);
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = TestCertificates.ClientOptions(),
            ConnectCallback = async (_, cancel) =>
            {
                var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
                await socket.ConnectAsync(server, cancel);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
        return new HttpClient(handler) { BaseAddress = new Uri($"{address.Scheme}://app.test"), Timeout = WebCluster.Timeout };
    }
}
