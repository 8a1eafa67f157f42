using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore.Tests;

/// <summary>A host stops while requests wait there for an instance that is still starting.</summary>
[SystemTest]
public sealed class HandBackTests
{
    readonly TaskCompletionSource waiting = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly ConcurrentQueue<string> passes = [];

    [Theory]
    [InlineData("unread", 10, false), InlineData("unread", 2_000_000, true)]
    [InlineData("read", 10, false), InlineData("read", 10, true), InlineData("read", 600_000, false), InlineData("peek", 2_000_000, true)]
    public async Task A_forwarded_request_waits_on_its_sender_and_runs_once(string middleware, int length, bool isChunked)
    {
        await using var cluster = new WebCluster();
        var stopping = await StartOwnerAsync(cluster);
        var receiver = await StartHostAsync(cluster, "receiver");
        await WebCluster.UntilAsync(receiver, "room", "a", InstanceState.Waiting);
        using var client = WebCluster.ClientOf(receiver.Urls.Single());
        var text = string.Concat(Enumerable.Range(0, length).Select(index => (char)('a' + (index % 23))));
        using HttpContent body = isChunked ? JsonContent.Create(text) : new StringContent($"\"{text}\"");
        var call = client.PostAsync($"/a?{middleware}", body);
        await waiting.Task.WaitAsync(WebCluster.Timeout);
        await stopping.StopAsync().WaitAsync(WebCluster.Timeout);

        using var response = await call;
        Assert.True(response.StatusCode == HttpStatusCode.OK, $"{response.StatusCode}\n{cluster.Log}");
        Assert.Equal($"\"{text}\"", await response.Content.ReadAsStringAsync());
        Assert.Equal(["first pass on owner", "second pass on receiver", "handler on receiver with cookie owner"], passes);
        Assert.Equal(["pass=owner; path=/"], response.Headers.GetValues("Set-Cookie"));
    }

    [Fact]
    public async Task The_log_says_why_the_hosts_own_request_fails()
    {
        await using var cluster = new WebCluster();
        var stopping = await StartOwnerAsync(cluster);
        using var client = WebCluster.ClientOf(stopping.Urls.Single());
        var call = client.PostAsync("/a", null);
        await waiting.Task.WaitAsync(WebCluster.Timeout);
        await stopping.StopAsync().WaitAsync(WebCluster.Timeout);

        using var response = await call;
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Contains(cluster.Warnings, line => line.Contains("this host stopped while the request was waiting for its instance"));
    }

    static Task RunAsync(int argument, InstanceContext run, CancellationToken stop)
    {
        if (run.Node != "owner") run.SetReady();
        return WebCluster.IdleAsync(argument, run, stop);
    }

    async Task<WebApplication> StartOwnerAsync(WebCluster cluster)
    {
        var owner = await StartHostAsync(cluster, "owner");
        await WebCluster.InstancesOf(owner).StartAsync("room", "a", 0).WaitAsync(WebCluster.Timeout);
        await WebCluster.UntilAsync(owner, "room", "a", InstanceState.Waiting);
        return owner;
    }

    async Task<WebApplication> StartHostAsync(WebCluster cluster, string name)
    {
        var app = cluster.CreateBuilder(name, gossip => gossip.AddInstances<int>("room", RunAsync, room => room.WaitForReady = true))
            .Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.Use(async (http, next) =>
        {
            passes.Enqueue($"{(http.IsSecondPass() ? "second" : "first")} pass on {name}");
            if (!http.IsSecondPass()) http.Response.Cookies.Append("pass", name);
            http.Request.EnableBuffering();
            if (http.Request.Query.ContainsKey("read")) await http.Request.Body.CopyToAsync(Stream.Null);
            if (http.Request.Query.ContainsKey("peek")) await http.Request.Body.ReadExactlyAsync(new byte[100]);
            http.Request.Body.Position = 0;
            waiting.TrySetResult();
            await next(http);
        });
        app.MapPost("/{id}", async http =>
        {
            passes.Enqueue($"handler on {name} with cookie {http.Request.Cookies["pass"]}");
            using var reader = new StreamReader(http.Request.Body);
            await http.Response.WriteAsync(await reader.ReadToEndAsync());
        }).RouteToInstance("room", "id", WebCluster.AsPeer);
        await cluster.StartAsync(app);
        return app;
    }
}
