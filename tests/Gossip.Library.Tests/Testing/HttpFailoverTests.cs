using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.Testing.Tests;

/// <summary>Host 0 calls the other two. The first request that arrives gets no response.</summary>
public sealed class HttpFailoverTests
{
    readonly ConcurrentQueue<TestHost> called = [];

    [Theory]
    [InlineData("GET", "mailer", true)]
    [InlineData("GET", "tenants", true)]
    [InlineData("POST", "mailer", false)]
    public async Task A_request_waits_for_a_slow_host_but_not_for_a_lost_one(string method, string name, bool isResent)
    {
        await using var cluster = await TestCluster.StartAsync(3, Build);
        using var client = cluster.Hosts[0].Get<IHttpClientFactory>().CreateClient("calls");
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{name}:8080/");
        var call = client.SendAsync(name == "tenants" ? request.WithShardKey("acme") : request);

        await cluster.AdvanceUntilAsync(() => !called.IsEmpty);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(8));
        Assert.False(call.IsCompleted);
        await cluster.PartitionAsync(called.Single());

        var failover = cluster.RunAsync(call, TimeSpan.FromSeconds(10));
        if (isResent) (await failover).EnsureSuccessStatusCode();
        else await Assert.ThrowsAsync<HttpRequestException>(() => failover);
        Assert.Equal(isResent ? 2 : 1, called.Distinct().Count());
    }

    WebApplication Build(TestHost host)
    {
        var builder = WebApplication.CreateSlimBuilder(["--hostBuilder:reloadConfigOnChange=false"]);
        builder.Logging.ClearProviders();
        builder.Services.AddHttpClient("calls").AddGossipDiscovery();
        builder.Services.AddGossip(gossip =>
        {
            if (host.Index > 0)
                gossip.AddOnEveryHost("mailer", (_, stop) => Clusters.Idle(stop)).AddShards("tenants", 2, (_, stop) => Clusters.Idle(stop));
        });
        var app = builder.Build();
        app.Map("/", (HttpContext context) =>
        {
            called.Enqueue(host);
            return called.Count == 1 ? Clusters.Idle(context.RequestAborted) : Task.CompletedTask;
        });
        return app;
    }
}
