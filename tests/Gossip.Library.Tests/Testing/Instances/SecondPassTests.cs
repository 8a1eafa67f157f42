using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.AspNetCore.Rewrite;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests.Instances;

/// <summary>On which hosts the middleware runs, and what happens where it must run on two.</summary>
[SystemTest]
public sealed class SecondPassTests
{
    [Fact]
    public async Task Middleware_after_routing_runs_once_unless_the_key_needs_it()
    {
        await using var app = CreateApp();
        await app.LaunchAsync(2, (web, host) => Configure(app, web, host));
        var key = await app.StartOnAsync(1);
        foreach (var path in (string[])[$"/by-route/{key}", $"/by-query?user={key}"])
        {
            Assert.Equal($"200 {key}", await app.PostAsync(0, path));
            Assert.Equal(["early 0", "early 1 again", "late 1"], app.TakeLog());
        }
        Assert.Equal($"200 {key}", await app.PostAsync(0, $"/by-claim?user={key}"));
        Assert.Equal(["early 0", "late 0", "early 1 again", "late 1 again"], app.TakeLog());
        Assert.Equal($"200 {key}", await app.PostAsync(1, $"/by-claim?user={key}"));
        Assert.Equal(["early 1", "late 1"], app.TakeLog());
        Assert.StartsWith("400 The request needs a key", await app.PostAsync(0, "/by-claim"));
    }

    [Fact]
    public async Task Requests_through_all_hosts_at_once_start_and_wake_their_instances_in_one_pass()
    {
        await using var app = CreateApp();
        var cluster = await app.LaunchAsync(3, (web, host) => Configure(app, web, host));
        for (var round = 0; round < 2; round++)
        {
            await cluster.AdvanceUntilAsync(() => cluster.HostsRunning(Accounts.Name).Count == 0, TimeSpan.FromMinutes(2));
            var calls = from key in Enumerable.Range(0, 10) from host in cluster.Hosts select app.SendAsync(host.Index, $"/by-route/{key}");
            Assert.All(await cluster.RunAsync(Task.WhenAll(calls)), response => Assert.StartsWith("200", response));
            Assert.Equal(30, app.TakeLog().Count(entry => entry.StartsWith("late")));
        }
    }

    [Fact]
    public async Task A_first_pass_holds_no_permit_and_undoes_no_cookie()
    {
        await using var app = CreateApp();
        var cluster = await app.LaunchAsync(2, (web, host) => Configure(app, web, host));
        string[] keys = [await app.StartOnAsync(1), await app.StartOnAsync(0)];
        var calls = Enumerable.Range(0, 8)
            .Select(n => cluster.Hosts[n % 2].CreateClient().PostAsync($"/by-claim?user={keys[n % 2]}", null));
        foreach (var response in await cluster.RunAsync(Task.WhenAll(calls)))
        {
            Assert.Equal(["late=first", "early=endpoint"], response.EnsureSuccessStatusCode().Headers.GetValues("Set-Cookie"));
            Assert.True(response.Headers.Contains("late"));
            Assert.False(response.Headers.Contains("early"));
        }
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Middleware_before_a_rewrite_knows_its_second_pass(bool isOldPathRouted)
    {
        await using var app = CreateApp();
        await app.LaunchAsync(2, (web, host) =>
        {
            web.Use(Logger(app, "early", host));
            web.UseRewriter(new RewriteOptions().AddRewrite("^old/[^/]+/(.*)", "new/$1", true));
            web.Use(Logger(app, "late", host));
            web.MapPost("/new/{id}", Describe).RouteToInstance(Accounts.Name, "id");
            if (isOldPathRouted) web.MapPost("/old/{id}/{other}", Describe).RouteToInstance(Accounts.Name, "id");
            else web.MapFallback(() => "index.html");
        });
        var near = await app.StartOnAsync(0);
        var far = await app.StartOnAsync(1);
        Assert.Equal($"200 {far}", await app.PostAsync(0, $"/old/{near}/{far}"));
        Assert.Equal(["early 0", "early 1 again", "late 1"], app.TakeLog());
    }

    [Fact]
    public async Task A_key_that_middleware_changes_leads_to_one_detour()
    {
        await using var app = CreateApp();
        await app.LaunchAsync(3, (web, host) =>
        {
            web.Use(Logger(app, "ran", host)).Use((http, next) =>
            {
                http.Request.Host = new HostString(http.Request.Query["real"].ToString());
                return next(http);
            });
            web.MapPost("/", Describe).RouteToInstance(Accounts.Name, http => http.Request.Host.Host);
        });
        var real = await app.StartOnAsync(1);
        var url = $"http://{await app.StartOnAsync(2)}/?real={real}";
        Assert.Equal($"200 {real}", await app.PostAsync(0, url));
        Assert.Equal(["ran 2", "ran 1 again"], app.TakeLog());
        Assert.Equal($"200 {real}", await app.PostAsync(0, url));
        Assert.Equal(["ran 0", "ran 1 again"], app.TakeLog());
        Assert.Equal($"200 {real}", await app.PostAsync(1, url));
        Assert.Equal(["ran 1"], app.TakeLog());
    }

    [Fact]
    public async Task A_key_from_the_form_is_not_guessed()
    {
        await using var app = CreateApp();
        var fallback = "";
        await app.LaunchAsync(2, (web, host) =>
        {
            web.Use(Logger(app, "ran", host));
            web.MapPost("/", Describe).RouteToInstance(Accounts.Name, http => (string?)http.Request.Form["key"] ?? fallback);
        });
        fallback = await app.StartOnAsync(1);
        var key = await app.StartOnAsync(0);
        Assert.Equal($"200 {key}", await app.PostAsync(0, "/", new FormUrlEncodedContent([new("key", key)])));
        Assert.Equal(["ran 0"], app.TakeLog());
        Assert.Equal($"200 {key}", await app.PostAsync(1, "/", new FormUrlEncodedContent([new("key", key)])));
        Assert.Equal(["ran 1", "ran 0 again"], app.TakeLog());
    }

    [Theory, InlineData("name"), InlineData("function"), InlineData("class"), InlineData("policy")]
    public async Task A_gateway_runs_its_own_middleware_and_starts_the_instance(string difference)
    {
        await using var app = new Accounts
        {
            Declares = host => host.Index == 1 || difference == "name",
            AppName = host => host.Index == 0 && difference == "name" ? "Gateway" : null,
            AddServices = services => services.AddAuthorization().AddSingleton<Front>().AddSingleton<Back>(),
        };
        var cluster = await app.LaunchAsync(2, (web, host) =>
        {
            web.UseMiddleware<TakesServices>();
            web.UseMiddleware(difference == "class" && host.Index == 0 ? typeof(Front) : typeof(Back));
            if (difference == "function" && host.Index == 0) web.Use(GuardAsync);
            else web.Use((http, next) => host.Index == 0 ? GuardAsync(http, next) : next(http));
            web.MapPost("/{id}", async (Stream body, HttpContext http) =>
                    $"{await new StreamReader(body).ReadToEndAsync()} {http.IsSecondPass()}")
                .RouteToInstance(Accounts.Name, "id", host.Index == 0 ? Accounts.Start : null)
                .RequireAuthorization(policy => policy.RequireRole(difference == "policy" ? host.Name : "any")).AllowAnonymous();
        });
        foreach (var key in (string[])[await app.StartOnAsync(1), "unknown"])
        {
            Assert.Equal("401", await app.PostAsync(0, $"/{key}"));
            var call = cluster.Hosts[0].CreateClient().PostAsync($"/{key}?token", new StringContent("hi"));
            using var response = await cluster.RunAsync(call);
            Assert.Equal("hi False", await response.Content.ReadAsStringAsync());
            Assert.Equal(["yes"], response.Headers.GetValues("Guarded"));
        }

        static Task GuardAsync(HttpContext http, RequestDelegate next)
        {
            http.Response.Headers["Guarded"] = "yes";
            return http.Request.Query.ContainsKey("token") ? next(http) : Results.Unauthorized().ExecuteAsync(http);
        }
    }

    static Accounts CreateApp() => new()
    {
        IdleTimeout = TimeSpan.FromSeconds(20),
        AddServices = services => services.AddRateLimiter(limits => limits.AddConcurrencyLimiter("one", limit =>
        {
            limit.PermitLimit = 1;
            limit.QueueLimit = 100;
        })),
    };

    static void Configure(Accounts app, WebApplication web, TestHost host)
    {
        web.Use(Recorder("early")).UseRouting().UseRateLimiter().Use(Recorder("late")).Use(async (http, next) =>
        {
            // Long enough for both hosts to give out their permits.
            await Task.Delay(TimeSpan.FromSeconds(0.1), host.Get<TimeProvider>());
            if (http.Request.Query["user"] is [{ } user]) http.User = new(new ClaimsIdentity([new Claim("account", user)]));
            await next(http);
        });
        web.MapPost("/by-route/{id}", Describe).RouteToInstance(Accounts.Name, "id", Accounts.Start);
        web.MapPost("/by-query", Describe).RouteToInstance(Accounts.Name, http => http.Request.Query["user"]);
        web.MapPost("/by-claim", Describe).RouteToInstance(Accounts.Name, http => http.User.FindFirstValue("account"))
            .RequireRateLimiting("one");

        Func<HttpContext, RequestDelegate, Task> Recorder(string name) => (http, next) =>
        {
            app.Log.Enqueue($"{name} {host.Index}{(http.IsSecondPass() ? " again" : "")}");
            if (http.IsSecondPass()) return next(http);
            http.Response.Headers[name] = "first";
            http.Response.OnStarting(() =>
            {
                http.Response.Headers.Append("Set-Cookie", $"{name}=first");
                return Task.CompletedTask;
            });
            return next(http);
        };
    }

    static Func<HttpContext, RequestDelegate, Task> Logger(Accounts app, string name, TestHost host) => (http, next) =>
    {
        app.Log.Enqueue($"{name} {host.Index}{(http.IsSecondPass() ? " again" : "")}");
        return next(http);
    };

    static string Describe(HttpContext http)
    {
        http.Response.Headers.Append("Set-Cookie", "early=endpoint");
        http.Response.Headers.Remove("early");
        Assert.False(http.IsSecondPass());
        return http.GetInstance().Key;
    }

    class Back : IMiddleware
    {
        public Task InvokeAsync(HttpContext context, RequestDelegate next) => next(context);
    }

    sealed class Front : Back;

    sealed class TakesServices(RequestDelegate next)
    {
        public Task InvokeAsync(HttpContext http, TimeProvider _) => next(http);
    }
}
