using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Tests;

/// <summary>Both hosts run one program, and only its setting makes the receiving one a gateway.</summary>
[SystemTest]
public sealed class GatewayTests(GatewayTests.Hosts hosts) : IClassFixture<GatewayTests.Hosts>
{
    [Theory]
    [InlineData("/sign-in /g/a/sign-out /user", "")]
    [InlineData("/sign-in /g/a/switch-user /user", "other")]
    [InlineData("/visit /g/a/count /g/a/count /g/a/count", "3")]
    public async Task The_endpoints_cookies_and_session_outlast_the_gateways(string paths, string expected)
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
    public async Task The_gateways_middleware_runs_and_its_timeout_gives_504()
    {
        using var client = WebCluster.ClientOf(HostPair.UrlOf(hosts.Pair.Receiver));

        using var response = await client.GetAsync("/g/a/hang");

        Assert.Equal(HttpStatusCode.GatewayTimeout, response.StatusCode);
    }

    public sealed class Hosts : IAsyncLifetime
    {
        readonly EphemeralDataProtectionProvider keys = new();
        readonly MemoryDistributedCache sessions = new(Options.Create(new MemoryDistributedCacheOptions()));

        public Hosts() => Pair = new HostPair { Build = builder => AddServices(builder.Services), Use = Use };

        internal HostPair Pair { get; }

        public async ValueTask InitializeAsync() => await Pair.StartAsync(_ => { });

        public ValueTask DisposeAsync() => Pair.DisposeAsync();

        void Use(WebApplication app)
        {
            var isGateway = app == Pair.Receiver;
            app.UseRequestTimeouts().UseSession().UseAuthentication().Use((http, next) =>
            {
                http.Session.SetString("visit", $"{Guid.NewGuid()}");
                return next(http);
            });
            app.MapGet("/sign-in", http => SignInAsync(http, "first"));
            app.MapGet("/visit", () => "");
            app.MapGet("/user", (HttpContext http) => http.User.Identity?.Name ?? "");

            var routed = app.MapGroup("/g/{id}").RouteToInstance("room", "id", route => route.IsGateway = isGateway);
            routed.MapGet("/sign-out", http => http.SignOutAsync());
            routed.MapGet("/switch-user", http => SignInAsync(http, "other"));
            routed.MapGet("/hang", http => Task.Delay(Timeout.Infinite, http.RequestAborted))
                .WithRequestTimeout(isGateway ? TimeSpan.FromMilliseconds(300) : TimeSpan.FromHours(1));
            routed.MapGet("/count", async (HttpContext http) =>
            {
                http.Session.SetInt32("count", (http.Session.GetInt32("count") ?? 0) + 1);
                await http.Session.CommitAsync();
                return $"{http.Session.GetInt32("count")}";
            });
        }

        static Task SignInAsync(HttpContext http, string user) =>
            http.SignInAsync(new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, user)], "test")));

        void AddServices(IServiceCollection services)
        {
            services.AddRequestTimeouts().AddSession().AddAuthentication().AddCookie(cookie => cookie.Events.OnValidatePrincipal = check =>
            {
                check.ShouldRenew = true;
                return Task.CompletedTask;
            });
            services.AddSingleton<IDataProtectionProvider>(keys).AddSingleton<IDistributedCache>(sessions);
        }
    }
}
