using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore.Tests;

[SystemTest]
public sealed class StalledClientTests
{
    readonly TaskCompletionSource aborted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task The_app_can_abort_a_client_that_does_not_read()
    {
        await using var cluster = new WebCluster();
        await StartAsync(cluster, isOwner: true);
        var receiver = await StartAsync(cluster, isOwner: false);
        using var client = WebCluster.ClientOf(receiver.Urls.Single());
        using var response = await client.GetAsync("/a", HttpCompletionOption.ResponseHeadersRead);

        await aborted.Task.WaitAsync(WebCluster.Timeout);
        await Assert.ThrowsAsync<HttpRequestException>(response.Content.ReadAsByteArrayAsync);
    }

    async Task<WebApplication> StartAsync(WebCluster cluster, bool isOwner)
    {
        var app = cluster.CreateBuilder(isOwner ? "owner" : "receiver", gossip =>
        {
            if (isOwner) gossip.AddInstances<int>("room", WebCluster.IdleAsync);
        }).Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.Use((http, next) =>
        {
            if (!isOwner) http.RequestAborted.Register(aborted.SetResult);
            return next(http);
        });
        app.UseRouting();
        app.MapGet("/{id}", FloodAsync).RouteToInstance("room", "id", WebCluster.StartAsPeer);
        await cluster.StartAsync(app);
        return app;
    }

    /// <summary>Writes until a write stalls, as an app does that drops slow clients.</summary>
    static async Task FloodAsync(HttpContext http)
    {
        var data = new byte[65_536];
        Task write;
        do write = http.Response.Body.WriteAsync(data).AsTask();
        while (await Task.WhenAny(write, Task.Delay(TimeSpan.FromSeconds(2))) == write);
        http.Abort();
    }
}
