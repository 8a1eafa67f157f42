using System.IO.Compression;
using System.Net;
using System.Net.Http.Json;
using System.Net.WebSockets;
using System.Security.Cryptography;
using Gossip.Cli.Demo;
using Gossip.Node;
using Gossip.Node.Sealing;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Testing.Tests.Instances;

/// <summary>The first host has no rooms, so it forwards every request.</summary>
public sealed class RouteTests
{
    [Fact]
    public async Task Any_host_starts_or_wakes_the_instance_and_the_endpoint_sees_the_clients_request()
    {
        await using var cluster = await StartAsync(2);
        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipInstances>().StartAsync("room", "tenant/7", "old"));
        foreach (var client in cluster.Hosts.Select(host => host.CreateClient()))
        {
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(25));
            Assert.Empty(cluster.HostsRunning("room"));
            Assert.Equal("tenant/7 tenant/7 old", await cluster.RunAsync(client.GetStringAsync("/rooms/tenant%2F7")));
            Assert.Equal("tenant/7 tenant/7 old", await cluster.RunAsync(client.GetStringAsync("/known?id=tenant/7")));
            Assert.Equal("門%41 門%41 new", await cluster.RunAsync(client.GetStringAsync("/rooms/門%2541")));

            using var response = await cluster.RunAsync(client.GetAsync("https://shop.test/rooms/a/client"));
            Assert.Equal("https://shop.test", await response.Content.ReadAsStringAsync());
            Assert.Equal(["once"], response.Headers.GetValues("Seen"));
        }
    }

    [Fact]
    public async Task A_rejected_request_starts_nothing()
    {
        await using var cluster = await StartAsync(2);
        using var client = cluster.Hosts[0].CreateClient();
        Assert.Equal(HttpStatusCode.Unauthorized, await StatusAsync("/rooms/a/private"));
        Assert.Equal(HttpStatusCode.NotFound, await StatusAsync("/known?id=a"));
        Assert.Equal(HttpStatusCode.BadRequest, await StatusAsync("/known?id=a&id=b"));
        Assert.Equal(HttpStatusCode.BadRequest, await StatusAsync($"/rooms/{new string('k', 1025)}"));
        Assert.Equal(HttpStatusCode.BadRequest, await StatusAsync("/rooms/a?no-token"));
        Assert.Null(await cluster.RunAsync(cluster.Hosts[0].Get<IGossipInstances>().FindAsync("room", "a")));

        async Task<HttpStatusCode> StatusAsync(string path) => (await cluster.RunAsync(client.GetAsync(path))).StatusCode;
    }

    [Fact]
    public async Task Requests_outlast_a_move_and_get_503_without_any_host()
    {
        await using var cluster = await StartAsync(3);
        using var client = cluster.Hosts[0].CreateClient();
        for (var hostsLeft = 2; hostsLeft > 0; hostsLeft--)
        {
            var call = client.PostAsync("/rooms/a/slow", new StringContent("body"));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            var host = cluster.HostsRunning("room").Single();
            await host.StopAsync();
            Assert.Equal(host.Name, await (await cluster.RunAsync(call)).Content.ReadAsStringAsync());
        }
        using var last = await cluster.RunAsync(client.GetAsync("/rooms/a"), TimeSpan.FromSeconds(70));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, last.StatusCode);
    }

    [Theory, InlineData(25, 25), InlineData(1000, 45)]
    public async Task A_handler_that_ignores_its_token_delays_the_next_exclusive_run_up_to_StopWithin(int takes, int nextRunAfter)
    {
        var runs = 0;
        await using var cluster = await TestCluster.StartAsync(1, _ =>
        {
            var app = Rooms.Build(hasRooms: false, gossip => gossip.AddInstances<int>("only", RunAsync, only => only.Exclusive = true));
            app.MapPost("/only/{id}", (TimeProvider time) => Task.Delay(TimeSpan.FromSeconds(takes), time)).RouteToInstance("only", "id");
            return app;
        });
        var instances = cluster.Hosts[0].Get<IGossipInstances>();
        await cluster.RunAsync(instances.StartAsync("only", "a", 1));
        await cluster.AdvanceUntilAsync(() => runs == 1);
        using var client = cluster.Hosts[0].CreateClient();
        _ = client.PostAsync("/only/a", null);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        await cluster.RunAsync(instances.StartAsync("only", "a", 2));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(nextRunAfter - 3));
        Assert.Equal(1, runs);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(6));
        Assert.Equal(2, runs);

        Task RunAsync(int argument, InstanceContext run, CancellationToken stop)
        {
            runs++;
            return Clusters.Idle(stop);
        }
    }

    [Fact]
    public async Task A_body_is_forwarded_as_it_arrived_or_not_at_all()
    {
        await using var cluster = await StartAsync(2);
        await cluster.RunAsync(CheckBodiesAsync(cluster.Hosts[0].CreateClient()));
    }

    [Fact]
    public async Task Only_a_signed_request_counts_as_sent_by_a_host()
    {
        await using var cluster = await StartAsync(2);
        using var client = cluster.Hosts[1].CreateClient();
        var slow = client.PostAsync("/rooms/a/slow", null);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        await cluster.RunAsync(cluster.Hosts[1].Get<IGossipInstances>().StartAsync("room", "a", "next"));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(0.5));
        Assert.False(slow.IsCompleted);
        client.DefaultRequestHeaders.Add("Gossip-Instance", Convert.ToHexStringLower(SHA256.HashData("room/a"u8), 0, 12));
        Assert.Equal("a a next", await cluster.RunAsync(client.GetStringAsync("/rooms/a")));
    }

    [Fact]
    public async Task A_request_that_still_waits_when_its_host_stops_gets_503()
    {
        await using var cluster = await StartAsync(1);
        var call = cluster.Hosts[0].CreateClient().PostAsync("/rooms/a/slow", null);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        cluster.Hosts[0].Get<IHostApplicationLifetime>().StopApplication();
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await cluster.RunAsync(call, TimeSpan.FromSeconds(20))).StatusCode);
    }

    [Fact, SystemTest]
    public async Task Real_servers_forward_any_key_a_large_body_and_a_WebSocket()
    {
        var keyring = Keyring.Generate();
        await using var back = await ListenAsync(keyring, seed: null);
        await using var front = await ListenAsync(keyring, back.Services.GetRequiredService<GossipNode>());
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(front.Urls.Single()) };
        foreach (var key in (string[])["tenant/7", "tenant%2F7", "%2f/%252F/", "a/../b", "門 ?#+\\%"])
            Assert.Equal($"{key} {key} new", await client.GetStringAsync($"/rooms/{Uri.EscapeDataString(key)}?x=%252F"));

        await client.GetStringAsync("/rooms/a");
        var body = string.Join(' ', Enumerable.Range(0, 100_000));
        using var response = await client.PostAsync("/rooms/a/echo", new StringContent(body));
        Assert.Equal(body, await response.Content.ReadAsStringAsync());
        await CheckBodiesAsync(client);

        using var socket = new ClientWebSocket();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await socket.ConnectAsync(new Uri($"ws://{client.BaseAddress.Authority}/rooms/a/socket"), client, timeout.Token);
        await socket.SendAsync(new byte[] { 7 }, WebSocketMessageType.Binary, true, timeout.Token);
        var echo = new byte[1];
        await socket.ReceiveAsync(echo, timeout.Token);
        Assert.Equal(7, echo[0]);

        await front.Services.GetRequiredService<IGossipInstances>().StopAsync("room", "a");
        await Assert.ThrowsAsync<WebSocketException>(() => socket.ReceiveAsync(echo, timeout.Token));
    }

    static async Task CheckBodiesAsync(HttpClient client)
    {
        using var zipped = new MemoryStream();
        await using (var zip = new GZipStream(zipped, CompressionLevel.Fastest)) await zip.WriteAsync("42"u8.ToArray());
        Assert.Equal("42", await EchoAsync("", Zipped()));
        Assert.Equal("42", await EchoAsync("late=buffered", Zipped()));
        Assert.Equal("42", await EchoAsync("early=buffered", Zipped()));
        Assert.Equal("42", await EchoAsync("late", JsonContent.Create(42)));
        Assert.Equal("42", await EchoAsync("early=buffered", JsonContent.Create(42)));
        Assert.Equal("42", await EchoAsync("early", JsonContent.Create(42)));
        Assert.Equal("42", await EchoAsync("early=peek", JsonContent.Create(42)));
        Assert.Equal("42", await EchoAsync("late=peek", JsonContent.Create(42)));
        var large = new string('x', 1 << 20);
        Assert.Equal(large, await EchoAsync("early", new StringContent(large)));
        Assert.Equal(large + large, await EchoAsync("early=buffered", new StringContent(large + large)));
        Assert.Contains("UseRouting", await EchoAsync("early", new StringContent(large + large)));

        ByteArrayContent Zipped() => new(zipped.ToArray()) { Headers = { ContentEncoding = { "gzip" } } };
        Task<string> EchoAsync(string query, HttpContent body) => TextAsync(client.PostAsync($"/rooms/b/echo?{query}", body));
    }

    static async Task<string> TextAsync(Task<HttpResponseMessage> response) => await (await response).Content.ReadAsStringAsync();

    static Task<TestCluster> StartAsync(int hosts) => TestCluster.StartAsync(hosts, host => Rooms.Build(hasRooms: host.Index > 0));

    static async Task<WebApplication> ListenAsync(Keyring keyring, GossipNode? seed)
    {
        var port = FreePorts.Take();
        var app = Rooms.Build(hasRooms: seed is null, gossip =>
        {
            gossip.Name = $"host-{port}";
            gossip.Keyring = keyring;
            gossip.BindAddress = "127.0.0.1";
            gossip.Port = 0;
            if (seed is not null) gossip.Seeds.Add(seed.Address.ToString());
        });
        app.Urls.Add($"http://127.0.0.1:{port}");
        await app.StartAsync();
        return app;
    }
}
