using System.Net;
using Gossip.Cli.Demo;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore.Tests;

/// <summary>The instances run on a host without this package, which maps plain endpoints.</summary>
public sealed class PlainHttpTests
{
    [Fact]
    public async Task Requests_reach_unknown_awake_and_sleeping_instances()
    {
        await using var cluster = new WebCluster();
        await StartPlainHostAsync(cluster);
        var front = cluster.CreateBuilder("front", _ => { }).Build();
        EchoEndpoints.Map(front, "room");
        front.Urls.Add("http://127.0.0.1:0");
        await cluster.StartAsync(front);
        using var client = WebCluster.ClientOf(front.Urls.Single());

        await Task.WhenAll(
            InEachStateAsync("get", async path => Assert.Equal("plain", await client.GetStringAsync(path))),
            InEachStateAsync("empty", path => AssertEchoedAsync(client, path, "")),
            InEachStateAsync("upload", path => AssertEchoedAsync(client, path, string.Join(' ', Enumerable.Range(0, 50_000)))));

        async Task InEachStateAsync(string key, Func<string, Task> send)
        {
            // The first request finds the instance unknown, and the second awake.
            await send($"/room/{key}");
            await send($"/room/{key}");
            await WebCluster.UntilAsync(front, "room", key, InstanceState.Asleep);
            await send($"/room/{key}");
        }
    }

    static async Task StartPlainHostAsync(WebCluster cluster)
    {
        var port = FreePorts.Take();
        var builder = cluster.CreateBuilder("plain", gossip =>
        {
            gossip.HttpPort = port;
            gossip.AddInstances<int>("room", WebCluster.IdleAsync, room => room.IdleTimeout = TimeSpan.FromSeconds(2));
        });
        // AddGossip has found the package in this process. Without its filter, the host announces no app.
        builder.Services.Remove(builder.Services.Single(service => service.ImplementationType?.Name == "ArrivalFilter"));
        var app = builder.Build();
        app.MapGet("/room/{id}", () => "plain");
        app.MapPost("/room/{id}", async http =>
        {
            using var reader = new StreamReader(http.Request.Body);
            await http.Response.WriteAsync(await reader.ReadToEndAsync());
        });
        app.Urls.Add($"http://127.0.0.1:{port}");
        await cluster.StartAsync(app);
    }

    static async Task AssertEchoedAsync(HttpClient client, string path, string body)
    {
        using var response = await client.PostAsync(path, body.Length == 0 ? null : new StringContent(body));
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal(body, await response.Content.ReadAsStringAsync());
    }
}
