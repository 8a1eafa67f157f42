using System.Collections.Concurrent;
using System.IO.Pipelines;
using Gossip.Adapters.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.Adapters.Tests;

/// <summary>Host 0 sends. It has one client; host 1 has one with JSON and one with MessagePack.</summary>
public abstract class BackplaneContract(Nodes nodes) : Apps(nodes), IAsyncLifetime
{
    public sealed record Quote(string Product, int Cents);

    protected sealed record Client(string Id, HubConnection Connection, ConcurrentQueue<string> Received);

    protected sealed class Chat : Hub
    {
        public string GetId() => Context.ConnectionId;
    }

    sealed class OtherHub : Hub;

    sealed class UserFromQuery : IUserIdProvider
    {
        public string? GetUserId(HubConnectionContext connection) => connection.GetHttpContext()!.Request.Query["user"];
    }

    readonly List<Client> clients = [];

    protected Client Local => clients[0];
    protected Client Json => clients[1];
    protected Client Packed => clients[2];
    protected IHubClients Clients => Get<IHubContext<Chat>>(0).Clients;
    protected IGroupManager Groups => Get<IHubContext<Chat>>(0).Groups;

    public abstract ValueTask InitializeAsync();

    public override async ValueTask DisposeAsync()
    {
        foreach (var client in clients) await client.Connection.DisposeAsync();
        await base.DisposeAsync();
    }

    protected async ValueTask StartAsync(Action<ISignalRServerBuilder> addBackplane)
    {
        await StartAsync(
            2, (_, services) => addBackplane(services.AddSingleton<IUserIdProvider, UserFromQuery>().AddSignalR().AddMessagePackProtocol()),
            app => app.MapHub<Chat>("/chat"));
        await ConnectAsync(0, "ann", new HubConnectionBuilder());
        await ConnectAsync(1, "ann", new HubConnectionBuilder());
        await ConnectAsync(1, "bob", new HubConnectionBuilder().AddMessagePackProtocol());
    }

    [Fact]
    public async Task Connections_and_users_are_reached_on_any_host()
    {
        await AssertReachesAsync(Get<IHubContext<OtherHub>>(0).Clients.All);
        await AssertReachesAsync(Clients.Client("unknown"));
        await AssertReachesAsync(Clients.User("Ann"));
        await AssertReachesAsync(Clients.All, Local, Json, Packed);
        await AssertReachesAsync(Clients.AllExcept(Local.Id, Json.Id), Packed);
        await AssertReachesAsync(Clients.Client(Local.Id), Local);
        await AssertReachesAsync(Clients.Client(Packed.Id), Packed);
        await AssertReachesAsync(Clients.Clients(Local.Id, Json.Id), Local, Json);
        await AssertReachesAsync(Clients.User("ann"), Local, Json);
        await AssertReachesAsync(Clients.Users("bob", "nobody"), Packed);
    }

    [Fact]
    public async Task Groups_are_changed_from_any_host()
    {
        foreach (var client in new[] { Local, Json, Json }) await RunAsync(Groups.AddToGroupAsync(client.Id, "red"));
        await RunAsync(Groups.AddToGroupAsync(Packed.Id, "blue"));

        await AssertReachesAsync(Get<IHubContext<Chat>>(1).Clients.Group("red"), Local, Json);
        await AssertReachesAsync(Clients.GroupExcept("red", Json.Id), Local);
        await AssertReachesAsync(Clients.Groups("red", "blue"), Local, Json, Packed);

        await RunAsync(Groups.RemoveFromGroupAsync(Json.Id, "red"));
        await RunAsync(Groups.RemoveFromGroupAsync(Json.Id, "blue"));
        await AssertReachesAsync(Clients.Groups("red", "blue"), Local, Packed);
    }

    [Fact]
    public async Task A_burst_arrives_whole_and_in_order()
    {
        string[] texts = [.. Enumerable.Range(0, 300).Select(number => $"{number}".PadRight(number % 50 == 0 ? 300_000 : 0))];

        foreach (var text in texts) await RunAsync(Clients.All.SendAsync("quote", new Quote(text, 1)));

        await UntilAsync(() => clients.All(client => client.Received.Count >= texts.Length));
        Assert.All(clients, client => Assert.Equal(texts, client.Received));
    }

    [Fact]
    public async Task A_client_returns_a_result_or_an_error()
    {
        foreach (var client in clients)
        {
            client.Connection.On("price", (string product) => product switch
            {
                "tea" => new Quote(product, 450),
                "air" => null,
                _ => throw new InvalidOperationException("sold out"),
            });
            Task<T> PriceAsync<T>(string product) => RunAsync(Clients.Client(client.Id).InvokeAsync<T>("price", product, default));

            Assert.Equal(new Quote("tea", 450), await PriceAsync<Quote>("tea"));
            Assert.Null(await PriceAsync<Quote?>("air"));
            Assert.Equal("sold out", (await Assert.ThrowsAsync<HubException>(() => PriceAsync<Quote>("pot"))).Message);
            await Assert.ThrowsAsync<HubException>(() => PriceAsync<int>("tea"));
        }
    }

    [Fact]
    public async Task A_call_ends_when_it_is_cancelled_or_its_client_is_gone()
    {
        foreach (var client in clients)
        {
            using var cancel = new CancellationTokenSource();
            var cancelled = await BeginCallAsync(client, cancel.Token);
            var abandoned = await BeginCallAsync(client, default);

            await cancel.CancelAsync();
            await Assert.ThrowsAsync<HubException>(() => RunAsync(cancelled.Result));
            await client.Connection.StopAsync();
            Assert.Contains("disconnected", (await Assert.ThrowsAnyAsync<Exception>(() => RunAsync(abandoned.Result))).Message);
        }
        await Assert.ThrowsAsync<IOException>(() => RunAsync(Clients.Client("unknown").InvokeAsync<int>("price", default)));
    }

    /// <summary>Returns once the client has the call.</summary>
    protected async Task<(Task<int> Result, TaskCompletionSource<int> Response)> BeginCallAsync(Client client, CancellationToken cancel)
    {
        var method = $"{Guid.NewGuid():N}";
        var called = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var response = new TaskCompletionSource<int>();
        client.Connection.On(method, () =>
        {
            called.SetResult();
            return response.Task;
        });
        var result = Clients.Client(client.Id).InvokeAsync<int>(method, cancel);
        await RunAsync(called.Task);
        return (result, response);
    }

    protected async Task AssertReachesAsync(IClientProxy target, params Client[] expected)
    {
        await RunAsync(target.SendAsync("quote", new Quote("tea", 450)));
        await UntilAsync(() => expected.All(client => !client.Received.IsEmpty));
        await RunAsync(Clients.All.SendAsync("quote", new Quote("end", 0)));
        await UntilAsync(() => clients.All(client => client.Received.Contains("end")));
        foreach (var client in clients)
        {
            Assert.Equal(expected.Contains(client) ? "tea end" : "end", string.Join(' ', client.Received));
            client.Received.Clear();
        }
    }

    async Task ConnectAsync(int host, string user, IHubConnectionBuilder builder)
    {
        var server = (TestServer)Get<IServer>(host);
        var connection = builder.WithUrl($"http://localhost/chat?user={user}", HttpTransportType.WebSockets, http =>
        {
            http.SkipNegotiation = true;
            http.WebSocketFactory = (context, cancel) => new(server.CreateWebSocketClient().ConnectAsync(context.Uri, cancel));
        }).Build();
        var received = new ConcurrentQueue<string>();
        connection.On("quote", (Quote quote) => received.Enqueue(quote.Product));
        await connection.StartAsync();
        clients.Add(new Client(await connection.InvokeAsync<string>(nameof(Chat.GetId)), connection, received));
    }
}

public sealed class GossipBackplaneTests() : BackplaneContract(Nodes.InTestCluster)
{
    public override ValueTask InitializeAsync() => StartAsync(signalR => signalR.AddGossipBackplane());

    [Fact]
    public async Task A_call_waits_for_a_slow_client_but_not_for_a_dead_host()
    {
        var slow = await BeginCallAsync(Json, default);
        var lost = await BeginCallAsync(Packed, default);
        await Cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        slow.Response.SetResult(7);
        Assert.Equal(7, await RunAsync(slow.Result));
        await Cluster.Hosts[1].KillAsync();
        await Assert.ThrowsAsync<IOException>(() => RunAsync(lost.Result));
    }

    [Fact]
    public async Task A_message_that_is_too_large_reaches_nobody_and_an_unknown_connection_joins_no_group()
    {
        await Assert.ThrowsAsync<ArgumentException>(() => Clients.All.SendAsync("quote", new Quote(new string('x', 1 << 20), 0)));
        await RunAsync(Groups.AddToGroupAsync("unknown", "red"));

        await AssertReachesAsync(Clients.Group("red"));
    }

    [Fact]
    public async Task A_client_that_stops_reading_delays_nobody_and_is_disconnected()
    {
        var unread = new Pipe();
        var transport = new DefaultConnectionContext("stuck") { Transport = new Duplex(unread.Reader, unread.Writer) };
        var stuck = new HubConnectionContext(transport, new(), Get<ILoggerFactory>(1))
        {
            Protocol = new JsonHubProtocol(),
        };
        await Get<HubLifetimeManager<Chat>>(1).OnConnectedAsync(stuck);
        Task SendAsync() => RunAsync(Clients.Client("stuck").SendAsync("quote", new string('x', 500_000)));

        await SendAsync();
        await AssertReachesAsync(Clients.All, Local, Json, Packed);
        Assert.False(stuck.ConnectionAborted.IsCancellationRequested);

        for (var i = 0; i < 16; i++) await SendAsync();
        await UntilAsync(() => stuck.ConnectionAborted.IsCancellationRequested);
    }

    sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}

[SystemTest]
public sealed class SocketBackplaneTests() : BackplaneContract(Nodes.OnSockets)
{
    public override ValueTask InitializeAsync() => StartAsync(signalR => signalR.AddGossipBackplane());
}

[SystemTest]
public sealed class RedisBackplaneTests(Servers servers) : BackplaneContract(Nodes.None)
{
    public override async ValueTask InitializeAsync()
    {
        var redis = await servers.RedisAsync();
        await StartAsync(signalR => signalR.AddStackExchangeRedis(redis));
    }
}
