using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Gossip.Testing.Tests.Instances;

/// <summary>Forwarded requests while their instance's host fails or leaves. Deliveries are counted in the app.</summary>
[SystemTest]
public sealed class RouteFailureTests : IAsyncDisposable
{
    readonly Accounts app = new();

    public ValueTask DisposeAsync() => app.DisposeAsync();

    [Theory, InlineData("kill"), InlineData("pause")]
    public async Task Only_a_safe_request_is_sent_again(string fault)
    {
        var cluster = await app.LaunchAsync(3, Map);
        var path = $"/{await app.StartOnAsync(1)}";
        var calls = Task.WhenAll(
            app.SendAsync(0, path, "GET"), app.SendAsync(0, path, "DELETE"), app.SendAsync(0, path, "POST"),
            app.SendAsync(0, path, "PUT", new StringContent("body")));
        await cluster.AdvanceUntilAsync(() => app.Log.Count == 4);

        await (fault == "kill" ? cluster.Hosts[1].KillAsync() : cluster.Hosts[1].PauseAsync());

        Assert.Equal(["200", "502", "502", "502"], await cluster.RunAsync(calls, TimeSpan.FromSeconds(70)));
        Assert.Equal(["DELETE", "GET", "GET", "POST", "PUT"], app.Log.Order());
    }

    [Fact]
    public async Task A_request_that_a_host_refuses_reaches_the_next_run_whole_even_on_its_own_host()
    {
        var cluster = await app.LaunchAsync(2, Map);
        var key = await app.StartOnAsync(1);
        var body = new string('x', 1_000_000);
        var call = app.SendAsync(0, $"/{key}?linger", body: new StringContent(body));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(0.1));
        await cluster.Hosts[1].StopAsync();

        Assert.Equal($"200 {body}", await cluster.RunAsync(call));
        Assert.Equal(["POST"], app.Log);
    }

    [Fact]
    public async Task A_host_sees_its_own_writes_at_once()
    {
        var cluster = await app.LaunchAsync(3, Map);
        var key = await app.StartOnAsync(1);
        Assert.Equal($"200 {key}=0", await app.PostAsync(0, $"/{key}/argument"));
        Assert.Equal($"200 {key}=1", await cluster.RunAsync(PostAfterAsync(app.Instances.StartAsync(Accounts.Name, key, 1))));
        Assert.Equal("404", await cluster.RunAsync(PostAfterAsync(app.Instances.StopAsync(Accounts.Name, key))));

        async Task<string> PostAfterAsync(Task write)
        {
            await write;
            return await app.SendAsync(0, $"/{key}/argument");
        }
    }

    [Fact]
    public async Task A_request_whose_run_ends_during_the_middleware_is_served_by_the_next()
    {
        var cluster = await app.LaunchAsync(1, Map);
        var key = await app.StartOnAsync(0);
        var call = app.SendAsync(0, $"/{key}/argument?queued");
        await cluster.AdvanceUntilAsync(() => !app.Log.IsEmpty);
        await cluster.RunAsync(app.Instances.StartAsync(Accounts.Name, key, 1));
        Assert.Equal($"200 {key}=1", await cluster.RunAsync(call));
    }

    void Map(WebApplication web, TestHost host)
    {
        web.Use(async (http, next) =>
        {
            await next(http);
            // Between the choice of a host and the forwarding.
            if (http.Request.Query.ContainsKey("linger")) await Task.Delay(TimeSpan.FromSeconds(1), host.Get<TimeProvider>());
        });
        web.UseRouting().Use(async (http, next) =>
        {
            app.Log.Enqueue(http.Request.Method);
            // Longer than a drain.
            if (http.Request.Query.ContainsKey("queued")) await Task.Delay(TimeSpan.FromSeconds(20), host.Get<TimeProvider>());
            await next(http);
        });
        var account = web.MapGroup("/{id}").RouteToInstance(Accounts.Name, "id");
        account.Map("/argument", (HttpContext http) => http.GetInstance<string>());
        account.Map("/", async (Stream body, TimeProvider time) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(3), time);
            return await new StreamReader(body).ReadToEndAsync();
        });
    }
}
