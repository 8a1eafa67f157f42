using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Gossip.Testing.Tests.Instances;

[SystemTest]
public sealed class RouteKeyTests
{
    const string Lower = "6f9619ff-8b86-d011-b42d-00c04fc964ff", Upper = "6F9619FF-8B86-D011-B42D-00C04FC964FF";

    [Fact]
    public async Task One_value_is_one_instance_and_text_keeps_its_spelling()
    {
        await using var app = new Accounts();
        var cluster = await app.LaunchAsync(2, Map);
        string[] paths =
            [$"/guid/{Upper}", $"/guid/{Lower}", $"/guid/{Guid.Parse(Lower):N}", "/int/007", "/int/+7", "/long/07", "/text/08"];
        await cluster.RunAsync(Task.WhenAll(paths.Select((path, n) => app.SendAsync(n % 2, path))));
        Assert.Equal("200 8 1", await app.PostAsync(0, "/text/8"));
        Assert.Equal(["08", Lower, "7", "8"], await app.KeysAsync());
        Assert.Equal($"200 {Lower} 4", await app.PostAsync(0, $"/guid/{Upper}"));
        Assert.Equal("200 7 4", await app.PostAsync(1, "/int/7"));
    }

    [Fact]
    public async Task State_under_another_spelling_stays_reachable()
    {
        await using var app = new Accounts();
        var cluster = await app.LaunchAsync(2, Map);
        Assert.Equal($"200 {Upper} 1", await app.PostAsync(0, $"/text/{Upper}"));
        Assert.Equal($"200 {Upper} 2", await app.PostAsync(1, $"/guid/{Lower}"));
        await cluster.RunAsync(app.Instances.StopAsync(Accounts.Name, Upper));
        Assert.Equal($"200 {Upper} 3", await app.PostAsync(0, $"/guid/{Lower}"));
    }

    [Fact]
    public async Task An_app_that_uses_one_spelling_everywhere_has_one_instance()
    {
        await using var app = new Accounts();
        var cluster = await app.LaunchAsync(2, Map);
        Assert.Equal($"200 {Lower} 1", await app.PostAsync(0, $"/guid/{Upper}"));
        Assert.Equal($"200 {Lower} 2", await app.PostAsync(1, $"/text/{Upper}"));
        var request = new HttpRequestMessage(HttpMethod.Post, $"http://account/guid/{Upper}").WithInstanceKey(Upper);
        using var response = await cluster.RunAsync(cluster.Hosts[0].Get<IHttpClientFactory>().CreateClient("cluster").SendAsync(request));
        Assert.Equal($"{Lower} 3", await response.Content.ReadAsStringAsync());
    }

    [Theory, InlineData(Lower, Upper), InlineData(Upper, Lower)]
    public async Task A_spelling_that_has_reached_an_instance_never_starts_a_second(string stored, string other)
    {
        await using var app = new Accounts();
        var cluster = await app.LaunchAsync(2, Map);
        Assert.Equal($"200 {stored} 1", await app.PostAsync(0, $"/text/{stored}"));
        Assert.Equal($"200 {stored} 2", await app.PostAsync(1, $"/guid/{other}"));
        await cluster.RunAsync(app.Instances.StartAsync(Accounts.Name, other, 0));
        Assert.Equal($"200 {stored} 3", await app.PostAsync(0, $"/guid/{other}"));
        Assert.True(await cluster.RunAsync(app.Instances.DeleteAsync(Accounts.Name, other)));
        Assert.Empty(await app.KeysAsync());
    }

    static void Map(WebApplication web, TestHost host)
    {
        foreach (var pattern in (string[])["/guid/{id:guid}", "/int/{id:int}", "/long/{id:min(1)}", "/text/{id}"])
            web.MapPost(pattern, CountAsync).RouteToInstance(Accounts.Name, "id", Accounts.Start);
    }

    static async Task CountAsync(HttpContext http)
    {
        var run = http.GetInstance();
        await run.State.SetAsync($"{Guid.NewGuid()}", 1);
        await http.Response.WriteAsync($"{run.Key} {await run.State.ListAsync<int>("").CountAsync()}");
    }
}
