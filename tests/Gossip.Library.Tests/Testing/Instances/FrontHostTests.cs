using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;

namespace Gossip.Testing.Tests.Instances;

/// <summary>Two hosts of one program. The first gets the requests, and only it may have an API key to check.</summary>
[SystemTest]
public sealed class FrontHostTests
{
    [Theory, InlineData("undeclared"), InlineData("label"), InlineData("setting")]
    public async Task The_checks_of_both_hosts_run_and_an_effect_happens_once(string difference)
    {
        await using var app = new Accounts
        {
            Declares = host => host.Index == 1 || difference != "undeclared",
            NeedsLabel = difference == "label",
        };
        var cluster = await app.LaunchAsync(2, (web, host) =>
        {
            if (difference == "setting" && host.Index == 0) web.Configuration["ApiKey"] = "sesame";
            web.Use((http, next) => Lacks(http, $"middleware{host.Index}") ? Results.Unauthorized().ExecuteAsync(http) : next(http));
            web.Use((http, next) =>
            {
                http.Response.Headers[$"Checked-{host.Index}"] = "yes";
                if (!http.IsSecondPass()) app.Log.Enqueue("billed");
                return next(http);
            });
            web.MapPost("/{id}", () => "done")
                .AddEndpointFilter((call, next) =>
                    Lacks(call.HttpContext, $"filter{host.Index}") ? new(Results.Unauthorized()) : next(call))
                .RouteToInstance(Accounts.Name, "id", Accounts.Start);
        });
        var key = await app.StartOnAsync(1);

        foreach (var check in (string[])["middleware0", "filter0", "middleware1", "filter1"])
            Assert.Equal("401", await app.PostAsync(0, $"/{key}?lacks={check}"));
        foreach (var check in (string[])["middleware0", "filter0"]) Assert.Equal("401", await app.PostAsync(0, $"/new?lacks={check}"));
        Assert.DoesNotContain("new", await app.KeysAsync());

        app.TakeLog();
        using var response = await cluster.RunAsync(cluster.Hosts[0].CreateClient().PostAsync($"/{key}", null));
        Assert.Equal("done", await response.Content.ReadAsStringAsync());
        Assert.True(response.Headers.Contains("Checked-0") && response.Headers.Contains("Checked-1"));
        Assert.Equal(["billed"], app.TakeLog());

        static bool Lacks(HttpContext http, string check) => http.Request.Query["lacks"] == check;
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_filter_that_was_added_after_the_route_is_not_skipped(bool isDeclaredOnFront)
    {
        await using var app = new Accounts { Declares = host => host.Index == 1 || isDeclaredOnFront };
        await app.LaunchAsync(2, (web, host) =>
        {
            web.Configuration["ApiKey"] = host.Name;
            var group = web.MapGroup("/{id}").RouteToInstance(Accounts.Name, "id", Accounts.Start);
            group.MapPost("/", () => "done").AddEndpointFilter(async (call, next) =>
            {
                var http = call.HttpContext;
                if (http.Request.Query["lacks"] == $"{host.Index}") return Results.Text("no key", statusCode: 401);
                if (!http.IsSecondPass()) app.Log.Enqueue("billed");
                return $"[{await next(call)}]";
            });
            group.MapPost("/reads", () => "done").AddEndpointFilter((call, _) => new(call.HttpContext.GetInstance<string>()));
            group.MapPost("/plain", (int page) => page);
            group.MapPost("/card", () => new Card(1));
            web.MapPost("/local/card/twin", () => new Card(1));
        });
        var key = await app.StartOnAsync(1);
        app.TakeLog();

        Assert.Equal("401 no key", await app.PostAsync(0, $"/{key}?lacks=0"));
        Assert.Equal("401 no key", await app.PostAsync(0, $"/{key}?lacks=1"));
        for (var i = 0; i < 4; i++) Assert.Equal("401 no key", await app.PostAsync(0, $"/new{i}?lacks=0"));
        app.TakeLog();
        Assert.Equal("200 [done]", await app.PostAsync(0, $"/{key}"));
        Assert.Equal(["billed"], app.TakeLog());
        Assert.StartsWith($"200 {key}=", await app.PostAsync(0, $"/{key}/reads"));
        Assert.Equal("400", await app.PostAsync(0, $"/{key}/plain?page=one"));
        Assert.Equal(await app.PostAsync(0, "/local/card/twin"), await app.PostAsync(0, $"/{key}/card"));
    }

    [JsonDerivedType(typeof(Card), "card")]
    public record Payment;

    public sealed record Card(int Amount) : Payment;

    [Fact]
    public async Task A_host_skips_its_middleware_only_while_the_settings_are_the_same()
    {
        await using var app = new Accounts();
        var configurations = new IConfigurationRoot[2];
        var cluster = await app.LaunchAsync(2, (web, host) =>
        {
            configurations[host.Index] = (IConfigurationRoot)web.Configuration;
            web.Configuration["ApiKey"] = "sesame";
            web.Configuration["HOSTNAME"] = host.Name;
            web.Use((http, next) =>
            {
                app.Log.Enqueue($"ran {host.Index}");
                return next(http);
            });
            web.MapPost("/{id}", (HttpContext http) => "done").RouteToInstance(Accounts.Name, "id");
        });
        var key = await app.StartOnAsync(1);

        await AssertPassesAsync("ran 1");
        await ChangeKeyAsync(host: 1);
        await AssertPassesAsync("ran 0", "ran 1");
        await ChangeKeyAsync(host: 0);
        await AssertPassesAsync("ran 1");

        async Task AssertPassesAsync(params string[] expected)
        {
            Assert.Equal("200 done", await app.PostAsync(0, $"/{key}"));
            Assert.Equal(expected, app.TakeLog());
        }

        Task ChangeKeyAsync(int host)
        {
            configurations[host]["ApiKey"] = "other";
            configurations[host].Reload();
            return cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        }
    }

    [Fact]
    public async Task Middleware_that_only_the_instances_host_has_sees_no_second_pass()
    {
        await using var app = new Accounts { NeedsLabel = true };
        await app.LaunchAsync(2, (web, host) =>
        {
            if (host.Index == 1) web.Use((http, next) => http.IsSecondPass() ? next(http) : Results.Conflict().ExecuteAsync(http));
            web.MapPost("/{id}", () => "done").RouteToInstance(Accounts.Name, "id", Accounts.Start);
        });

        Assert.Equal("409", await app.PostAsync(0, "/a"));
    }
}
