using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Gossip.Node.Sealing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using static System.Net.HttpStatusCode;

namespace Gossip.Kubernetes.Tests.Gateways;

/// <summary>The login links of a host app in Production. All requests come from loopback, as they do through a local proxy.</summary>
public sealed class HostLoginTests : IAsyncDisposable, ILoggerProvider, ILogger
{
    const string Cordon = "gossip/api/nodes/host-1/cordon";

    readonly List<HostGatewayTests.App> apps = [];
    readonly ConcurrentQueue<string> links = new();
    readonly ShiftedTime time = new();
    readonly Keyring key = Keyring.Generate();

    [Fact]
    public async Task A_visitor_who_looks_local_can_act_only_with_the_logged_link()
    {
        var app = await StartAsync(key);
        using var page = new PageClient(app.Url);
        Assert.Contains("<html", await page.TextAsync("gossip/"));
        Assert.Equal(Unauthorized, await page.CodeAsync(Cordon, "{}"));
        Assert.Equal(Unauthorized, await page.CodeAsync("gossip/api/login", """{"code":"guess"}"""));
        page.Token = Code(app);
        Assert.Equal(Unauthorized, await page.CodeAsync(Cordon, "{}"));

        page.Token = await LogInAsync(page, Code(app));

        Assert.Equal(OK, await page.CodeAsync(Cordon, "{}"));
        Assert.Equal(Unauthorized, await page.CodeAsync("ops/gossip/api/session"));
        Assert.DoesNotContain(links, link => link.Contains("/ops/", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_login_holds_on_every_host_with_the_same_key()
    {
        var first = await StartAsync(key);
        using var second = new PageClient((await StartAsync(key)).Url);
        using var stranger = new PageClient((await StartAsync(Keyring.Generate())).Url);

        second.Token = stranger.Token = await LogInAsync(second, Code(first));

        Assert.Equal(OK, await second.CodeAsync("gossip/api/session"));
        Assert.Equal(Unauthorized, await stranger.CodeAsync("gossip/api/session"));
    }

    [Fact]
    public async Task Links_and_logins_expire_and_visits_log_one_new_link_with_the_apps_own_address()
    {
        var app = await StartAsync(key);
        using var page = new PageClient(app.Url);
        var code = Code(app);
        page.Token = await LogInAsync(page, code);

        time.Shift = TimeSpan.FromMinutes(16);
        Assert.Null(await LogInAsync(page, code));
        Assert.Equal(OK, await page.CodeAsync("gossip/api/session"));

        time.Shift = TimeSpan.FromHours(13);
        links.Clear();
        for (var visit = 0; visit < 3; visit++)
            Assert.Equal(Unauthorized, await page.CodeAsync("gossip/api/session", null, "Host: other.test"));
        Assert.Single(links);
        Assert.NotNull(await LogInAsync(page, Code(app)));
    }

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
            Configure = builder => builder.Services.AddSingleton<TimeProvider>(time).AddLogging(logging => logging.AddProvider(this)),
        };
        await app.InitializeAsync();
        apps.Add(app);
        return app;
    }

    string Code(HostGatewayTests.App app) =>
        links.Last(link => link.Contains($"{app.Url}gossip/#login=", StringComparison.Ordinal)).Split("#login=")[1];

    static async Task<string?> LogInAsync(PageClient page, string code) =>
        (string?)JsonNode.Parse(await page.TextAsync("gossip/api/login", $$"""{"code":"{{code}}"}"""))!["token"];

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    void IDisposable.Dispose() { }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (eventId.Name == "LogLink") links.Enqueue(formatter(state, exception));
    }

    sealed class ShiftedTime : TimeProvider
    {
        public TimeSpan Shift { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift;

        public override long GetTimestamp() => base.GetTimestamp() + (long)(Shift.TotalSeconds * TimestampFrequency);
    }
}
