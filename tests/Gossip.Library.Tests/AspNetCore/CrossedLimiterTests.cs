using System.Collections.Concurrent;
using System.Threading.RateLimiting;
using Gossip.Cli.Demo;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Gossip.AspNetCore.Tests;

/// <summary>Each of two hosts has one permit, and gets a burst of requests for an instance on the other.</summary>
[SystemTest]
public sealed class CrossedLimiterTests
{
    const int Burst = 10;

    static readonly string[] Hosts = ["left", "right"];
    static readonly ConcurrencyLimiterOptions OneAtATime = new() { PermitLimit = 1, QueueLimit = 4 * Burst };

    readonly ConcurrentDictionary<string, bool> permitTaken = [];

    [Theory, InlineData(false, true), InlineData(false, false), InlineData(true, true), InlineData(true, false)]
    public async Task Concurrency_limiters_do_not_deadlock(bool isBeforeRouting, bool isAwake)
    {
        await using var cluster = new WebCluster();
        var left = await StartAsync(cluster, "left", isBeforeRouting);
        var right = await StartAsync(cluster, "right", isBeforeRouting);
        if (isAwake) await Task.WhenAll(WakeAsync(left, "right"), WakeAsync(right, "left"));

        await Task.WhenAll(AssertServedAsync(left, "right"), AssertServedAsync(right, "left"));
    }

    static async Task WakeAsync(WebApplication receiver, string owner)
    {
        await WebCluster.InstancesOf(receiver).StartAsync(owner, "a", 0).WaitAsync(WebCluster.Timeout);
        await WebCluster.UntilAsync(receiver, owner, "a", InstanceState.Running);
    }

    static async Task AssertServedAsync(WebApplication receiver, string owner)
    {
        using var client = WebCluster.ClientOf(receiver.Urls.Single());
        var hosts = await Task.WhenAll(Enumerable.Range(0, Burst).Select(_ => client.GetStringAsync($"/{owner}/a")));
        Assert.All(hosts, host => Assert.Equal(owner, host));
    }

    async Task<WebApplication> StartAsync(WebCluster cluster, string name, bool isBeforeRouting)
    {
        var builder = cluster.CreateBuilder(name, gossip => gossip.AddInstances<int>(name, WebCluster.IdleAsync));
        builder.Services.AddRateLimiter(limits =>
        {
            if (isBeforeRouting) limits.GlobalLimiter = PartitionedRateLimiter.Create<HttpContext, int>(Partition);
            else limits.AddPolicy("one", Partition);
        });
        var app = builder.Build();
        app.UseRateLimiter();
        app.Use(async (http, next) =>
        {
            // Both permits are taken at once, so a deadlock does not depend on timing.
            permitTaken[name] = true;
            await WebCluster.UntilAsync("both permits to be taken", () => permitTaken.Count == Hosts.Length);
            await next(http);
        });
        if (isBeforeRouting) app.UseRouting();
        foreach (var owner in Hosts)
        {
            var endpoint = app.MapGet($"/{owner}/{{id}}", (HttpContext http) => http.GetInstance().Node);
            endpoint.RouteToInstance(owner, "id", WebCluster.StartAsPeer);
            if (!isBeforeRouting) endpoint.RequireRateLimiting("one");
        }
        app.Urls.Add($"http://127.0.0.1:{FreePorts.Take()}");
        await cluster.StartAsync(app);
        return app;
    }

    static RateLimitPartition<int> Partition(HttpContext http) => RateLimitPartition.GetConcurrencyLimiter(0, _ => OneAtATime);
}
