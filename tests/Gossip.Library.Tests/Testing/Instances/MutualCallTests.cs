using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Testing.Tests.Instances;

/// <summary>The requests of two instances call each other's instance, while both are told to end.</summary>
[SystemTest]
public sealed class MutualCallTests : IAsyncDisposable
{
    /// <summary>Less than a drain may take, so no request has waited for one to time out.</summary>
    static readonly TimeSpan Soon = TimeSpan.FromSeconds(10);

    readonly Accounts app = new();

    public ValueTask DisposeAsync() => app.DisposeAsync();

    [Theory]
    [InlineData("routed", "one host", "a/b b/a")]
    [InlineData("routed", "two hosts", "a/b b/a")]
    [InlineData("routed", "one host", "a/c/b/a b/c/a/b")]
    [InlineData("routed", "new arguments", "a/b/b b/a")]
    [InlineData("plain", "one host", "a/b b/a")]
    public async Task Both_finish(string endpoint, string cause, string chains)
    {
        var cluster = await app.LaunchAsync(3, Map);
        var a = await app.StartOnAsync(1);
        var b = await app.StartOnAsync(cause == "two hosts" ? 2 : 1);
        var c = await app.StartOnAsync(0);
        var paths = chains.Replace("a", a).Replace("b", b).Replace("c", c).Split(' ');
        var calls = Task.WhenAll(paths.Select(path => CallAsync(cluster.Hosts[0].Services, endpoint, path)));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(0.5));

        if (cause == "new arguments")
            await cluster.RunAsync(Task.WhenAll(new[] { a, b }.Select(key => app.Instances.StartAsync(Accounts.Name, key, 1))));
        else
            foreach (var host in cluster.Hosts.Skip(1).Take(cause == "two hosts" ? 2 : 1)) Stop(host);

        Assert.Equal(["served", "served"], await cluster.RunAsync(calls, Soon));
    }

    [Fact]
    public async Task Later_requests_of_another_instance_do_not_prolong_a_drain()
    {
        var cluster = await app.LaunchAsync(2, Map);
        var caller = await app.StartOnAsync(0);
        var called = await app.StartOnAsync(1);
        var oldRun = app.Runs[(cluster.Hosts[1].Name, called)];
        List<Task<string>> calls = [];
        for (var second = 0; second < Soon.TotalSeconds; second++)
        {
            if (second == 3) Stop(cluster.Hosts[1]);
            calls.Add(app.SendAsync(0, $"/routed/{caller}/{called}"));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        }
        Assert.True(oldRun.IsCancellationRequested);
        Assert.All(await cluster.RunAsync(Task.WhenAll(calls)), result => Assert.Equal("200 served", result));
    }

    static void Stop(TestHost host) => host.Get<IHostApplicationLifetime>().StopApplication();

    static async Task<string> CallAsync(IServiceProvider services, string endpoint, string chain)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, $"http://account/{endpoint}/{chain}").WithInstanceKey(chain.Split('/')[0]);
        using var response = await services.GetRequiredService<IHttpClientFactory>().CreateClient("cluster").SendAsync(request);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }

    void Map(WebApplication web, TestHost host)
    {
        web.MapPost("/routed/{id}/{*rest}", PayAsync).RouteToInstance(Accounts.Name, "id");
        web.MapPost("/plain/{id}/{*rest}", PayAsync);

        async Task<string> PayAsync(string id, string? rest, HttpRequest request, TimeProvider time)
        {
            var stop = app.Runs[(host.Name, id)];
            await Task.Delay(TimeSpan.FromSeconds(2), time);
            var result = rest is null ? "served" : await CallAsync(web.Services, request.Path.Value!.Split('/')[1], rest);
            return stop.IsCancellationRequested ? "lost" : result;
        }
    }
}
