using System.Net;
using System.Net.WebSockets;
using System.Security.Claims;
using System.Text.Encodings.Web;
using System.Text.Json.Nodes;
using Gossip.Core.Membership;
using Gossip.Node;
using Gossip.Node.Sealing;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using static System.Net.HttpStatusCode;

namespace Gossip.Kubernetes.Tests.Gateways;

/// <summary>Whom <c>MapGossipDashboard</c> admits, in an app that allows every origin and caches every response.</summary>
public sealed class HostGatewayTests(HostGatewayTests.App app) : IClassFixture<HostGatewayTests.App>, IDisposable
{
    const string Remote = "Test-Address: 192.0.2.7";

    readonly PageClient page = new(app.Url);

    public void Dispose() => page.Dispose();

    [Fact]
    public async Task In_Development_a_local_visitor_gets_the_page_and_the_cluster()
    {
        using var bare = await page.SendAsync("gossip");
        Assert.Equal("./gossip/", bare.Headers.Location!.OriginalString);
        Assert.Contains("<html", await page.TextAsync("gossip/"));

        using var stream = await page.SendAsync("gossip/api/stream");
        using var lines = new StreamReader(await stream.Content.ReadAsStreamAsync());
        Assert.Equal("host-1", (string?)JsonNode.Parse((await lines.ReadLineAsync())!)!["self"]);
    }

    [Theory]
    [InlineData("gossip", Remote)]
    [InlineData("gossip", "Test-Address: none")]
    [InlineData("gossip", "X-Forwarded-For: 127.0.0.1")]
    [InlineData("gossip", "Forwarded: for=192.0.2.7")]
    [InlineData("gossip", "Host: rebound.test")]
    [InlineData("anonymous", Remote)]
    public async Task Without_a_policy_nobody_else_does(string mount, string header)
    {
        Assert.Equal(OK, await page.CodeAsync($"{mount}/api/nodes/host-1"));
        foreach (var path in (string[])["api/session", "api/stream", "api/nodes/host-1"])
        {
            using var response = await page.SendAsync($"{mount}/{path}", null, header);
            Assert.Equal(Unauthorized, response.StatusCode);
            Assert.Contains("RequireAuthorization", await response.Content.ReadAsStringAsync());
        }
    }

    [Fact]
    public async Task Nor_does_a_request_as_plain_nginx_passes_it_on()
    {
        using var http = new HttpClient { DefaultRequestVersion = HttpVersion.Version10 };
        http.DefaultRequestHeaders.Add("Gossip-Session", "none");
        Assert.Equal(Unauthorized, (await http.GetAsync($"{app.Url}gossip/api/session")).StatusCode);
    }

    [Fact]
    public async Task With_a_policy_it_alone_decides()
    {
        const string Node = "ops/gossip/api/nodes/host-1";
        Assert.Equal(Unauthorized, await page.CodeAsync(Node));
        Assert.Equal(Forbidden, await page.CodeAsync(Node, null, "Test-Role: customer"));
        Assert.Equal(OK, await page.CodeAsync(Node, null, "Test-Role: admin", Remote, "Host: shop.test", "X-Forwarded-For: 192.0.2.8"));
        Assert.Equal(OK, await page.CodeAsync($"{Node}/uncordon", "{}", "Test-Role: admin", Remote));
    }

    [Fact]
    public async Task A_read_only_visitor_changes_nothing_and_gets_no_terminal()
    {
        Assert.Equal(OK, await page.CodeAsync("ops/gossip/api/nodes/host-1", null, "Test-Role: support"));
        Assert.Equal(Forbidden, await page.CodeAsync("ops/gossip/api/nodes/host-1/cordon", "{}", "Test-Role: support"));

        using var socket = new ClientWebSocket { Options = { CollectHttpResponseDetails = true } };
        socket.Options.AddSubProtocol("gossip.session.none");
        socket.Options.SetRequestHeader("Test-Role", "support");
        var terminal = new Uri($"{app.Url.Replace("http:", "ws:")}ops/gossip/api/pods/default/web/exec?command=sh&stdout=true");
        await Assert.ThrowsAsync<WebSocketException>(() => socket.ConnectAsync(terminal, default));
        Assert.Equal(Forbidden, socket.HttpStatusCode);
    }

    [Fact]
    public async Task Another_page_is_refused_although_the_app_allows_its_origin()
    {
        Assert.Equal(Forbidden, await page.CodeAsync("gossip/api/nodes/host-1", null, "Origin: http://other.test"));
        page.Token = null; // as from a form
        Assert.Equal(Forbidden, await page.CodeAsync("gossip/api/nodes/host-1/cordon", "{}"));
    }

    [Fact]
    public async Task An_open_stream_does_not_hold_up_the_apps_shutdown()
    {
        await using var own = new App();
        await own.InitializeAsync();
        using var visitor = new PageClient(own.Url);
        using var stream = await visitor.SendAsync("gossip/api/stream");

        await own.Web.StopAsync().WaitAsync(TimeSpan.FromMinutes(1));

        await Assert.ThrowsAsync<HttpRequestException>(() => stream.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Without_AddGossip_the_error_says_so()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore();
        await using var web = builder.Build();
        Assert.Contains("AddGossip", Assert.Throws<InvalidOperationException>(() => web.MapGossipDashboard()).Message);
    }

    public sealed class App : IAsyncLifetime
    {
        public string Environment { get; init; } = Environments.Development;
        public Action<WebApplicationBuilder> Configure { get; init; } = _ => { };
        public Keyring Key { get; init; } = Keyring.Generate();
        public WebApplication Web { get; private set; } = null!;
        public string Url => $"{Web.Urls.Single()}/";

        public async ValueTask InitializeAsync()
        {
            var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = Environment });
            builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
            builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromHours(1));
            builder.Services.AddRouting().AddCors().AddAuthorization().AddOutputCache(cache => cache.AddBasePolicy(all => all.Cache()));
            builder.Services.AddHttpLogging();
            builder.Services.AddWebEncoders().AddAuthenticationCore(schemes => schemes.AddScheme<RoleHeader>("role", null));
            builder.Services.AddGossip(gossip =>
                (gossip.Name, gossip.Keyring, gossip.BindAddress, gossip.Port, gossip.Timings) =
                    ("host-1", Key, "127.0.0.1", 0, NodeTimings.Local));
            Configure(builder);
            Web = builder.Build();
            Web.Use((context, next) =>
            {
                if (context.Request.Headers["Test-Address"] is [{ } address])
                    context.Connection.RemoteIpAddress = IPAddress.TryParse(address, out var parsed) ? parsed : null;
                return next(context);
            });
            Web.UseHttpLogging();
            Web.UseCors(cors => cors.SetIsOriginAllowed(_ => true).AllowAnyHeader().AllowCredentials()).UseOutputCache();
            Web.MapGossipDashboard("/gossip");
            Web.MapGossipDashboard("/anonymous/").RequireAuthorization().AllowAnonymous();
            Web.MapGroup("/ops").MapGossipDashboard(isReadOnly: context => !context.User.IsInRole("admin"))
                .RequireAuthorization(policy => policy.RequireRole("admin", "support"));
            Web.MapGossipDashboard("/t/{tenant}/gossip").RequireAuthorization(policy => policy.RequireRole("admin").RequireAssertion(
                check => check.Resource is HttpContext { Connection.RemoteIpAddress: not null } http
                    && http.Request.RouteValues["tenant"] is "shop"));
            await Web.StartAsync();
            await Web.Services.GetRequiredService<IGossip>().JoinedAsync();
        }

        public async ValueTask DisposeAsync()
        {
            await Web.StopAsync();
            await Web.DisposeAsync();
        }
    }

    sealed class RoleHeader(IOptionsMonitor<AuthenticationSchemeOptions> options, ILoggerFactory logs, UrlEncoder encoder)
        : AuthenticationHandler<AuthenticationSchemeOptions>(options, logs, encoder)
    {
        protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(Request.Headers["Test-Role"] is [{ } role]
            ? AuthenticateResult.Success(new(new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Role, role)], "role")), "role"))
            : AuthenticateResult.NoResult());
    }
}
