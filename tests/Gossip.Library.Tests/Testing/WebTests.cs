using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.Testing.Tests;

public class WebTests
{
    static Task<TestCluster> StartAsync() => TestCluster.StartAsync(2, host =>
    {
        var builder = WebApplication.CreateSlimBuilder(["--hostBuilder:reloadConfigOnChange=false", "--urls=http://127.0.0.1:1"]);
        builder.Logging.ClearProviders();
        builder.Services.AddGossip(_ => { }).AddHttpClient();
        var app = builder.Build();
        app.MapGet("/name", () => host.Name);
        return app;
    });

    [Fact]
    public async Task Web_hosts_reach_each_other_in_memory_until_a_fault_is_in_the_way()
    {
        await using var cluster = await StartAsync();
        var (caller, callee) = (cluster.Hosts[0], cluster.Hosts[1]);
        using var client = caller.Get<IHttpClientFactory>().CreateClient();
        Task<string> CallAsync() => cluster.RunAsync(client.GetStringAsync($"http://{callee.Address}:8080/name"));

        Assert.Equal("host-0", await caller.CreateClient().GetStringAsync("/name"));
        Assert.Equal("host-1", await CallAsync());

        await cluster.PartitionAsync(callee);
        Assert.Contains("TimedOut", (await Assert.ThrowsAsync<HttpRequestException>(CallAsync)).Message, StringComparison.Ordinal);

        await cluster.HealAsync();
        await callee.KillAsync();
        Assert.Contains("Refused", (await Assert.ThrowsAsync<HttpRequestException>(CallAsync)).Message, StringComparison.Ordinal);
    }
}
