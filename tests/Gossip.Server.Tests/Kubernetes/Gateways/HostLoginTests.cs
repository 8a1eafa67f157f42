using System.Collections.Concurrent;
using System.Security.Claims;
using System.Text.Json.Nodes;
using Gossip.Dashboard.Hosting;
using Gossip.Node.Sealing;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.HttpLogging;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using static System.Net.HttpStatusCode;

namespace Gossip.Kubernetes.Tests.Gateways;

/// <summary>The login links of a host app in Production. All requests come from loopback, as they do through a local proxy.</summary>
public sealed class HostLoginTests : IAsyncDisposable, IClaimsTransformation, ILoggerProvider, ILogger
{
    const string Cordon = "gossip/api/nodes/host-1/cordon";

    readonly List<HostGatewayTests.App> apps = [];
    readonly ConcurrentQueue<string> log = new();
    readonly ShiftedTime time = new();
    readonly Keyring key = Keyring.Generate();
    volatile bool isSignedOut;

    [Fact]
    public async Task A_visitor_who_looks_local_can_act_only_with_a_link_and_the_log_has_none()
    {
        var app = await StartAsync(key);
        using var page = new PageClient(app.Url);
        Assert.Contains("<html", await page.TextAsync("gossip/"));
        Assert.Equal(Unauthorized, await page.CodeAsync(Cordon, "{}"));
        Assert.Contains("gossip ui-link", await page.TextAsync("gossip/api/session"));
        Assert.Equal(Unauthorized, await page.CodeAsync("gossip/api/login", """{"code":"guess"}"""));
        page.Token = Code(app);
        Assert.Equal(Unauthorized, await page.CodeAsync(Cordon, "{}"));

        page.Token = await LogInAsync(page, Code(app));

        Assert.Equal(OK, await page.CodeAsync(Cordon, "{}"));
        Assert.Equal(Unauthorized, await page.CodeAsync("ops/gossip/api/session"));
        // Every link and token begins with the same header.
        Assert.NotEmpty(log);
        Assert.DoesNotContain(log, line => line.Contains(page.Token!.Split('.')[0], StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_link_and_its_login_open_one_mount()
    {
        var app = await StartAsync(key);
        using var page = new PageClient(app.Url);
        var code = Code(app, "/anonymous");

        Assert.Null(await LogInAsync(page, code));
        page.Token = await LogInAsync(page, code, "anonymous");

        Assert.Equal(OK, await page.CodeAsync("Anonymous/api/session"));
        Assert.Equal(Unauthorized, await page.CodeAsync("gossip/api/session"));
        Assert.Equal(Unauthorized, await page.CodeAsync("anonymous/api/session", null, "Host: other.test"));
    }

    [Fact]
    public async Task A_login_holds_on_every_host_with_the_same_key()
    {
        var first = await StartAsync(key);
        using var page = new PageClient(first.Url);
        using var second = new PageClient((await StartAsync(key)).Url);
        using var stranger = new PageClient((await StartAsync(Keyring.Generate())).Url);
        var balancer = $"Host: {new Uri(first.Url).Authority}";

        second.Token = stranger.Token = await LogInAsync(page, Code(first));

        Assert.Equal(OK, await second.CodeAsync("gossip/api/session", null, balancer));
        Assert.Equal(Unauthorized, await stranger.CodeAsync("gossip/api/session", null, balancer));
    }

    [Fact]
    public async Task Links_and_logins_expire_and_the_live_data_ends_with_them()
    {
        var app = await StartAsync(key);
        using var page = new PageClient(app.Url);
        var code = Code(app);
        page.Token = await LogInAsync(page, code);
        using var stream = await page.SendAsync("gossip/api/stream");

        time.Shift = TimeSpan.FromMinutes(16);
        Assert.Null(await LogInAsync(page, code));
        Assert.Equal(OK, await page.CodeAsync("gossip/api/session"));

        time.Shift = TimeSpan.FromHours(13);
        Assert.Equal(Unauthorized, await page.CodeAsync("gossip/api/session"));
        await AssertEndsAsync(stream);
    }

    [Theory, InlineData("ops"), InlineData("t/shop")]
    public async Task The_live_data_ends_when_the_app_revokes_the_login(string group)
    {
        var app = await StartAsync(key);
        using var page = new PageClient(app.Url);
        using var stream = await page.SendAsync($"{group}/gossip/api/stream", null, "Test-Role: admin");
        Assert.Equal(OK, stream.StatusCode);

        isSignedOut = true;

        await AssertEndsAsync(stream);
    }

    [Fact]
    public async Task A_request_whose_login_cannot_be_checked_again_does_not_stay_open()
    {
        var ended = new TaskCompletionSource();
        var context = new DefaultHttpContext();
        context.Features.Set<IHttpRequestLifetimeFeature>(new Lifetime(ended));

        await LoginWatch.ServeAsync(context, () => ended.Task.WaitAsync(TestTimeout.Hang), () => Task.FromResult(false), time);

        Assert.True(ended.Task.IsCompleted);
    }

    Task<ClaimsPrincipal> IClaimsTransformation.TransformAsync(ClaimsPrincipal principal) =>
        Task.FromResult(isSignedOut ? new ClaimsPrincipal() : principal);

    static Task<HttpRequestException> AssertEndsAsync(HttpResponseMessage stream) =>
        Assert.ThrowsAsync<HttpRequestException>(() => stream.Content.ReadAsStringAsync().WaitAsync(TestTimeout.Hang));

    public async ValueTask DisposeAsync()
    {
        foreach (var app in apps) await app.DisposeAsync();
    }

    async Task<HostGatewayTests.App> StartAsync(Keyring keyring)
    {
        var app = new HostGatewayTests.App
        {
            Environment = Environments.Production,
            Key = keyring,
            Configure = builder => builder.Services.AddSingleton<TimeProvider>(time).AddSingleton<IClaimsTransformation>(this)
                .AddHttpLogging(http => http.LoggingFields = HttpLoggingFields.All)
                .AddLogging(logging => logging.AddProvider(this).SetMinimumLevel(LogLevel.Trace)),
        };
        await app.InitializeAsync();
        apps.Add(app);
        return app;
    }

    string Code(HostGatewayTests.App app, string path = "/gossip") =>
        new LoginLinks(key, LoginLinks.MountOf(HostString.FromUriComponent(new Uri(app.Url)), path), time).CreateCode();

    static async Task<string?> LogInAsync(PageClient page, string code, string mount = "gossip") =>
        (string?)JsonNode.Parse(await page.TextAsync($"{mount}/api/login", $$"""{"code":"{{code}}"}"""))!["token"];

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    void IDisposable.Dispose() { }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        log.Enqueue(formatter(state, exception));
    }

    sealed class Lifetime(TaskCompletionSource aborted) : IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted { get; set; }

        public void Abort() => aborted.TrySetResult();
    }

    sealed class ShiftedTime : TimeProvider
    {
        public TimeSpan Shift { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift;

        /// <summary>Logins are checked a hundred times as often.</summary>
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            period > TimeSpan.Zero
                ? base.CreateTimer(callback, state, dueTime / 100, period / 100)
                : base.CreateTimer(callback, state, dueTime, period);
    }
}
