using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests;

[SystemTest]
public sealed class HubRunTests
{
    [Theory]
    [InlineData(HttpTransportType.WebSockets), InlineData(HttpTransportType.ServerSentEvents), InlineData(HttpTransportType.LongPolling)]
    public async Task A_connection_sees_its_run_and_ends_with_it(HttpTransportType transport)
    {
        await using var cluster = new WebCluster();
        var builder = cluster.CreateBuilder("only", gossip => gossip.AddInstances<int>("room", WebCluster.IdleAsync));
        builder.Services.AddSignalR();
        var app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.MapHub<RoomHub>("/{room}/hub");
        await cluster.StartAsync(app);
        await using var connection = new HubConnectionBuilder().WithUrl($"{app.Urls.Single()}/a/hub", transport).Build();
        await connection.StartAsync();
        Assert.Equal("a", await connection.InvokeAsync<string>(nameof(RoomHub.Key)));

        await WebCluster.InstancesOf(app).StartAsync("room", "a", 1);
        await WebCluster.UntilAsync("the connection to end", async () =>
        {
            // Each message ends a poll, so none is open when the run ends.
            await app.Services.GetRequiredService<IHubContext<RoomHub>>().Clients.All.SendAsync("news");
            return connection.State == HubConnectionState.Disconnected;
        });
    }

    [RouteToInstance("room", "room", StartWith = 0)]
    sealed class RoomHub : Hub
    {
        public string Key() => Context.GetHttpContext()!.GetInstance().Key;
    }
}
