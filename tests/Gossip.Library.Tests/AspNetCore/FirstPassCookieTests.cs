using System.Collections.Concurrent;
using System.Security.Claims;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ApplicationParts;
using Microsoft.AspNetCore.Mvc.ViewFeatures;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Tests;

/// <summary>The key is a claim, so the middleware runs on both hosts. The twin suite allows only one pass.</summary>
[SystemTest]
public sealed class FirstPassCookieTests(FirstPassCookieTests.Hosts hosts) : IClassFixture<FirstPassCookieTests.Hosts>
{
    [Theory]
    [InlineData("/sign-in /c/session?visit /c/session", "yes 2")]
    [InlineData("/sign-in /c/user?refresh /c/user?refresh /c/user", "a")]
    [InlineData("/sign-in?large /c/user?refresh /c/user?refresh /c/user", "a")]
    [InlineData("/sign-in /c/sign-out?refresh /cookies", "")]
    [InlineData("/sign-in?large /c/sign-out?refresh /cookies", "")]
    [InlineData("/sign-in /c/sign-out?refresh&large /cookies", "")]
    [InlineData("/sign-in /flash /c/flash?flash", "saved")]
    [InlineData("/sign-in /flash /c/flash?flash /c/flash", "")]
    public async Task Either_host_gives_the_same_result(string paths, string expected)
    {
        foreach (var host in (WebApplication[])[hosts.Pair.Owner, hosts.Pair.Receiver])
        {
            using var client = WebCluster.ClientOf(HostPair.UrlOf(host));
            var last = "";
            foreach (var path in paths.Split(' ')) last = await client.GetStringAsync(path);
            Assert.Equal(expected, last);
        }
    }

    [Fact]
    public async Task The_second_pass_sees_what_a_browser_would_send()
    {
        using var client = await SignInAsync();
        await client.GetStringAsync("/old");
        Assert.Equal("here kept user", await client.GetStringAsync("/c/cookies?scopes"));
        Assert.Equal("kept user", await client.GetStringAsync("/cookies"));
    }

    [Fact]
    public async Task No_cache_may_store_a_renewed_cookie()
    {
        using var client = await SignInAsync();
        using var response = await client.GetAsync("/c/user?refresh");
        Assert.Single(response.Headers.GetValues("Set-Cookie"));
        Assert.True(response.Headers.CacheControl?.NoStore);
    }

    [Fact]
    public async Task A_token_fits_the_antiforgery_cookie_of_the_first_pass()
    {
        using var client = await SignInAsync();
        var token = await client.GetStringAsync("/c/token?token");
        using var form = new FormUrlEncodedContent([new("text", "hello"), new("__RequestVerificationToken", token)]);
        using var response = await client.PostAsync("/c/form?token&refresh", form);
        Assert.Equal("hello", await response.Content.ReadAsStringAsync());
    }

    async Task<HttpClient> SignInAsync()
    {
        var client = WebCluster.ClientOf(HostPair.UrlOf(hosts.Pair.Receiver));
        await client.GetStringAsync("/sign-in");
        return client;
    }

    public sealed class Hosts : IAsyncLifetime
    {
        readonly EphemeralDataProtectionProvider keys = new();
        readonly MemoryDistributedCache sessions = new(Options.Create(new MemoryDistributedCacheOptions()));
        readonly ConcurrentDictionary<string, bool> spentTokens = [];

        public Hosts() => Pair = new HostPair { Build = builder => AddServices(builder.Services), Use = Use };

        internal HostPair Pair { get; }

        public async ValueTask InitializeAsync() => await Pair.StartAsync(_ => { });

        public ValueTask DisposeAsync() => Pair.DisposeAsync();

        static void Use(WebApplication app)
        {
            app.UseSession().UseAuthentication().UseAuthorization().UseAntiforgery().Use(SetCookiesAsync);
            app.MapGet("/sign-in", http => http.SignInAsync(
                new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, "a")], "test")),
                new AuthenticationProperties { Items = { ["token"] = NewToken(http) } }));
            app.MapGet("/cookies", CookieNames);
            app.MapGet("/old", (HttpResponse response) => response.Cookies.Append("old", "1"));
            app.MapGet("/flash", (HttpContext http) =>
            {
                TempDataOf(http)["message"] = "saved";
                TempDataOf(http).Save();
            });

            var routed = app.MapGroup("/c").RouteToInstance("room", http => http.User.Identity?.Name, WebCluster.AsPeer);
            routed.MapGet("/user", (HttpContext http) => http.User.Identity?.Name);
            routed.MapGet("/sign-out", http => http.SignOutAsync());
            routed.MapGet("/cookies", CookieNames);
            routed.MapGet("/flash", (HttpContext http) => $"{http.Items["message"] ?? TempDataOf(http)["message"]}");
            routed.MapGet("/token", (IAntiforgery tokens, HttpContext http) => tokens.GetAndStoreTokens(http).RequestToken);
            routed.MapPost("/form", ([FromForm] string text) => text);
            routed.MapGet("/session", async (HttpContext http) =>
            {
                http.Session.SetInt32("count", (http.Session.GetInt32("count") ?? 0) + 1);
                await http.Session.CommitAsync();
                return $"{http.Session.GetString("visit")} {http.Session.GetInt32("count")}";
            });
        }

        static Task SetCookiesAsync(HttpContext http, RequestDelegate next)
        {
            var query = http.Request.Query;
            if (query.ContainsKey("visit") && !http.IsSecondPass()) http.Session.SetString("visit", "yes");
            if (query.ContainsKey("token")) http.RequestServices.GetRequiredService<IAntiforgery>().GetAndStoreTokens(http);
            if (query.ContainsKey("flash"))
            {
                http.Items["message"] = TempDataOf(http)["message"];
                TempDataOf(http).Save();
            }
            if (query.ContainsKey("scopes") && !http.IsSecondPass())
                http.Response.Headers.SetCookie = new([
                    "here=1; path=/c", "prefix=1; path=/c/cook", "foreign=1; domain=other.test", "old=; path=/; max-age=0",
                    "kept=1; path=/", "kept=; path=/c; expires=Thu, 01 Jan 1970 00:00:00 GMT",
                ]);
            return next(http);
        }

        static ITempDataDictionary TempDataOf(HttpContext http) =>
            http.RequestServices.GetRequiredService<ITempDataDictionaryFactory>().GetTempData(http);

        static string CookieNames(HttpRequest request) => string.Join(' ', request.Cookies.Keys.Order(StringComparer.Ordinal));

        static string NewToken(HttpContext http) => $"{Guid.NewGuid()}".PadRight(http.Request.Query.ContainsKey("large") ? 6000 : 0);

        void AddServices(IServiceCollection services)
        {
            services.AddSingleton(new ApplicationPartManager()).AddControllersWithViews();
            services.AddSession().AddAuthorization().AddAuthentication().AddCookie(cookie =>
            {
                cookie.Cookie.Name = "user";
                cookie.Events.OnValidatePrincipal = RefreshAsync;
            });
            services.AddSingleton<IDataProtectionProvider>(keys).AddSingleton<IDistributedCache>(sessions);
        }

        Task RefreshAsync(CookieValidatePrincipalContext context)
        {
            if (!context.Request.Query.ContainsKey("refresh")) return Task.CompletedTask;
            if (!spentTokens.TryAdd(context.Properties.Items["token"]!, true)) context.RejectPrincipal();
            context.Properties.Items["token"] = NewToken(context.HttpContext);
            context.ShouldRenew = true;
            return Task.CompletedTask;
        }
    }
}
