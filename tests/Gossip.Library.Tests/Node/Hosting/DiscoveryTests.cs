using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Gossip.Cli.Demo;
using Gossip.Node.Shards;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Node.Tests.Hosting;

/// <summary>Three hosts, each with its own loopback address and a replica of <c>mailer</c>.</summary>
[SystemTest]
public sealed class DiscoveryTests(DiscoveryTests.Hosts hosts) : IClassFixture<DiscoveryTests.Hosts>, IAsyncLifetime
{
    static readonly string[] Names = ["a", "b", "c"];

    readonly int port = FreePorts.Take();
    readonly Dictionary<string, MuteServer> servers = [];
    readonly List<ServiceProvider> providers = [];

    string Url => $"http://mailer:{port}/send?to=a%20b";

    public ValueTask InitializeAsync()
    {
        foreach (var name in Names) servers[name] = new MuteServer(name, new IPEndPoint(Hosts.AddressOf(name), port));
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var provider in providers) await provider.DisposeAsync();
        foreach (var server in servers.Values) server.Dispose();
    }

    [Fact]
    public async Task Requests_take_turns_and_other_handlers_see_the_name()
    {
        List<string> seen = [];
        using var client = Client(builder => builder.AddHttpMessageHandler(() => new Spy(seen)).AddGossipDiscovery()
            .AddHttpMessageHandler(() => new Spy(seen)));

        Assert.Equal("a=10 b=10 c=10", await CallAsync(client, HttpMethod.Get, 30));

        Assert.Equal(Enumerable.Repeat(Url, 120), seen);
        Assert.Equal($"GET /send?to=a%20b HTTP/1.1\nHost: mailer:{port}\n\n", servers["a"].Requests.First());
        Assert.Equal("b", await client.GetStringAsync($"http://127.0.0.2:{port}/"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Any_request_goes_elsewhere_when_a_silent_host_accepts_no_connection(bool isDiscovery)
    {
        using var client = Client(builder => _ = isDiscovery
            ? builder.AddGossipDiscovery()
            : builder.ConfigurePrimaryHttpMessageHandler(GossipHttp.CreateHandler));
        client.DefaultRequestHeaders.ConnectionClose = true;
        await servers["b"].GoSilentAsync();

        Assert.Matches(@"^a=\d+ c=\d+$", await CallAsync(client, HttpMethod.Post, 30));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_names_outside_the_cluster_go_to_the_default_proxy(bool isDiscovery)
    {
        var at = new IPEndPoint(IPAddress.Loopback, FreePorts.Take());
        using var proxy = new MuteServer("proxy", at);
        var before = HttpClient.DefaultProxy;
        HttpClient.DefaultProxy = new PortProxy(port, new Uri($"http://{at}"));
        try
        {
            using var client = Client(builder => _ = isDiscovery
                ? builder.AddGossipDiscovery()
                : builder.ConfigurePrimaryHttpMessageHandler(GossipHttp.CreateHandler));

            Assert.Contains(await client.GetStringAsync(Url), Names);
            Assert.Equal("proxy", await client.GetStringAsync($"http://outside.test:{port}/"));
        }
        finally
        {
            HttpClient.DefaultProxy = before;
        }
    }

    [Fact]
    public async Task A_get_on_a_pooled_connection_to_a_silent_host_is_resent_and_the_host_is_avoided()
    {
        using var client = Client(builder => builder.AddGossipDiscovery());
        Assert.Equal("a=1 b=1 c=1", await CallAsync(client, HttpMethod.Get, 3));
        await servers["b"].GoSilentAsync();

        Assert.Matches(@"^a=\d+ c=\d+$", await CallAsync(client, HttpMethod.Get, 30));

        Assert.Equal(2, servers["b"].Requests.Count);
    }

    [Fact]
    public async Task A_post_that_may_have_been_handled_is_not_resent_but_a_get_is()
    {
        using var client = Client(builder => builder.AddGossipDiscovery());
        foreach (var server in servers.Values) server.Crashes = true;

        await Assert.ThrowsAsync<HttpRequestException>(() => CallAsync(client, HttpMethod.Post, 1));
        Assert.Single(servers.Values.SelectMany(server => server.Requests));

        var error = await Assert.ThrowsAsync<HttpRequestException>(() => CallAsync(client, HttpMethod.Get, 1));
        Assert.Equal($"no replica of mailer is ready on port {port}", error.Message);
        Assert.Equal(4, servers.Values.Sum(server => server.Requests.Count));
    }

    [Fact]
    public async Task A_request_with_a_shard_key_goes_to_its_owner()
    {
        using var client = Client(builder => builder.AddGossipDiscovery(options =>
            options.ShardKey = request => request.RequestUri!.Query is ['?', .. var key] ? key : null));
        var shards = new GossipShards(hosts.Cluster["a"]);

        foreach (var key in Enumerable.Range(0, 20).Select(number => $"tenant{number}"))
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://tenants:{port}/").WithShardKey(key);
            using var response = await client.SendAsync(request);
            Assert.Equal(shards.OwnerOf("tenants", key), await response.Content.ReadAsStringAsync());
            Assert.Equal(shards.OwnerOf("tenants", key), await client.GetStringAsync($"http://tenants:{port}/?{key}"));
        }
        var error = await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync($"http://tenants:{port}/"));
        Assert.StartsWith("tenants is a shard set", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Calls_by_name_do_not_each_enter_the_event_loop()
    {
        const int Calls = 10_000;
        var node = hosts.Cluster["a"];
        List<long> turns = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "gossip.turns" && instrument.Meter == node.Pods.Meter!.Meter)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, count, _, _) => turns.Add(count));
        listener.Start();
        using var client = Client(builder => builder.AddGossipDiscovery().ConfigurePrimaryHttpMessageHandler(() => new Responder()));

        listener.RecordObservableInstruments();
        await CallAsync(client, HttpMethod.Get, Calls);
        listener.RecordObservableInstruments();
        Assert.InRange(turns[1] - turns[0], 0, Calls / 2);
    }

    [Fact]
    public void A_primary_handler_keeps_its_inner_handler_because_its_code_may_cast_it()
    {
        var inner = new HttpClientHandler();
        var outer = new Spy([]) { InnerHandler = inner };
        using var client = Client(builder => builder.AddGossipDiscovery().ConfigurePrimaryHttpMessageHandler(() => outer));

        Assert.Same(inner, outer.InnerHandler);
        Assert.True(inner.AllowAutoRedirect);
    }

    [Fact]
    public async Task Another_server_gets_its_own_host_header_and_no_password_after_a_redirect()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        using var replica = new TcpListener(IPAddress.Loopback, FreePorts.Take());
        other.Start();
        replica.Start();
        const string Challenge = "401 Unauthorized\r\nWWW-Authenticate: Basic";
        var name = $"mailer:{((IPEndPoint)replica.LocalEndpoint).Port}";
        var handler = new HttpClientHandler { UseProxy = false, Credentials = new NetworkCredential("ann", "x") };
        using var client = Client(builder => builder.AddGossipDiscovery().ConfigurePrimaryHttpMessageHandler(() => handler));

        var call = client.GetAsync($"http://{name}/");
        await RespondAsync(replica, Challenge);
        Assert.Contains("Authorization", await RespondAsync(replica, "302 Found\r\nLocation: /next"));
        Assert.Contains($"Host: {name}", await RespondAsync(replica, $"302 Found\r\nLocation: http://{other.LocalEndpoint}/"));
        var redirected = await RespondAsync(other, Challenge);

        Assert.Contains($"Host: {other.LocalEndpoint}", redirected);
        Assert.DoesNotContain("Authorization", redirected);
        using var response = await call;
        Assert.Equal(HttpStatusCode.Unauthorized, response.StatusCode);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_primary_handler_that_keeps_the_host_header_in_a_redirect_is_reported(bool isOwnClass)
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        using var replica = new TcpListener(IPAddress.Loopback, FreePorts.Take());
        other.Start();
        replica.Start();
        var name = $"mailer:{((IPEndPoint)replica.LocalEndpoint).Port}";
        var handler = isOwnClass ? new OwnClientHandler() : new HttpClientHandler();
        handler.UseProxy = false;
        handler.Credentials = new NetworkCredential("ann", "x");
        using var client = Client(builder => builder.AddGossipDiscovery().ConfigurePrimaryHttpMessageHandler(() => handler));

        var call = client.GetAsync($"http://{name}/");
        await RespondAsync(replica, $"302 Found\r\nLocation: http://{other.LocalEndpoint}/");
        var redirected = await RespondAsync(other, "200 OK");
        using var response = await call;

        Assert.Equal(isOwnClass, redirected.Contains($"Host: {name}"));
        Assert.Equal(isOwnClass, hosts.Cluster.Log.Lines.Any(line => line.Text.Contains($"kept {name} as the Host header")));
    }

    sealed class OwnClientHandler : HttpClientHandler;

    /// <returns>The request's head.</returns>
    static async Task<string> RespondAsync(TcpListener server, string response)
    {
        using var socket = await server.AcceptSocketAsync().WaitAsync(TimeSpan.FromSeconds(30));
        using var reader = new StreamReader(new NetworkStream(socket));
        List<string> lines = [];
        while (await reader.ReadLineAsync() is { Length: > 0 } line) lines.Add(line);
        await socket.SendAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {response}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"));
        return string.Join('\n', lines);
    }

    HttpClient Client(Action<IHttpClientBuilder> configure)
    {
        var services = new ServiceCollection().AddSingleton(hosts.Cluster["a"]);
        configure(services.AddHttpClient("mail", client => client.Timeout = TimeSpan.FromSeconds(30)));
        providers.Add(services.BuildServiceProvider());
        return providers[^1].GetRequiredService<IHttpClientFactory>().CreateClient("mail");
    }

    async Task<string> CallAsync(HttpClient client, HttpMethod method, int times)
    {
        List<string> responses = [];
        for (var i = 0; i < times; i++)
        {
            using var request = new HttpRequestMessage(method, Url);
            using var response = await client.SendAsync(request);
            responses.Add(await response.Content.ReadAsStringAsync());
        }
        return string.Join(' ', responses.CountBy(name => name).Select(count => $"{count.Key}={count.Value}").Order());
    }

    /// <summary>Applies to one port, so that tests that run meanwhile are not affected.</summary>
    sealed class PortProxy(int port, Uri address) : IWebProxy
    {
        public ICredentials? Credentials { get; set; }

        public Uri? GetProxy(Uri destination) => address;

        public bool IsBypassed(Uri host) => host.Port != port;
    }

    sealed class Responder : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage());
    }

    sealed class Spy(List<string> seen) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            seen.Add(request.RequestUri!.AbsoluteUri);
            var response = await base.SendAsync(request, cancellationToken);
            seen.Add(request.RequestUri!.AbsoluteUri);
            return response;
        }
    }

    public sealed class Hosts : IAsyncLifetime
    {
        internal NodeCluster Cluster { get; } = new();

        public static IPAddress AddressOf(string name) => new([127, 0, 0, (byte)(name[0] - 'a' + 1)]);

        public async ValueTask InitializeAsync()
        {
            foreach (var name in Names)
                await Cluster.StartAsync(name, options =>
                {
                    // A busy machine must not make a host a suspect, which would take it out of the rotation.
                    options.Timings = options.Timings with { ProbeInterval = TimeSpan.FromSeconds(5) };
                    options.BindAddress = AddressOf(name).ToString();
                    options.AddOnEveryHost("mailer", (_, stop) => Task.Delay(Timeout.Infinite, stop));
                    options.AddShards("tenants", 6, (_, stop) => Task.Delay(Timeout.Infinite, stop));
                });
            await NodeCluster.UntilAsync(Cluster["a"], view => view.Pods.Count(pod => pod.Ready) == 3);
        }

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }
}
