using System.Collections.Concurrent;
using Gossip.Node;
using Gossip.Node.Sealing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore.Tests;

/// <summary>Web apps with real Kestrel servers and real nodes, in this process and on loopback.</summary>
sealed class WebCluster : IAsyncDisposable
{
    /// <summary>Shorter than <see cref="TestTimeout.Hang"/>, because one bug can hang many rows of a table.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(40);

    readonly List<WebApplication> apps = [];
    readonly ConcurrentQueue<string> warnings = [];

    public Keyring Keyring { get; } = Keyring.Generate();
    public string Root { get; } = Directory.CreateTempSubdirectory("gossip-web-").FullName;
    public string? Seed { get; set; }
    public IEnumerable<string> Warnings => warnings;
    public string Log => string.Join('\n', warnings.TakeLast(6));

    public static async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        while (!await condition().WaitAsync(Timeout))
        {
            Assert.False(timeout.IsCancellationRequested, $"Timed out waiting for {what}.");
            await Task.Delay(20);
        }
    }

    public static Task UntilAsync(string what, Func<bool> condition) => UntilAsync(what, () => Task.FromResult(condition()));

    public static Task UntilAsync(WebApplication observer, string name, string key, InstanceState state) =>
        UntilAsync($"{name}/{key} to be {state}", async () => (await InstancesOf(observer).FindAsync(name, key))?.State == state);

    public static IGossipInstances InstancesOf(WebApplication app) => app.Services.GetRequiredService<IGossipInstances>();

    public static Task IdleAsync(int argument, InstanceContext run, CancellationToken stop) =>
        Task.Delay(System.Threading.Timeout.Infinite, stop);

    /// <summary>For a host that stands for an equal one, and lacks the instances only so that it forwards every request.</summary>
    public static void AsPeer(InstanceRouteOptions route) => route.IsGateway = false;

    /// <inheritdoc cref="AsPeer"/>
    public static void StartAsPeer(InstanceRouteOptions route)
    {
        AsPeer(route);
        route.StartWith((_, _) => 0);
    }

    public static HttpClient ClientOf(string url) =>
        new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(url), Timeout = Timeout };

    public WebApplicationBuilder CreateBuilder(string name, Action<GossipOptions> configure)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = Environments.Production, ContentRootPath = Root });
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration();
        builder.Logging.AddProvider(new WarningLogger(name, warnings));
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(5));
        builder.Services.AddRouting().AddGossip(gossip =>
        {
            gossip.Name = name;
            gossip.Keyring = Keyring;
            gossip.TemporaryData = true;
            gossip.BindAddress = "127.0.0.1";
            gossip.Port = 0;
            if (Seed is not null) gossip.Seeds.Add(Seed);
            configure(gossip);
        });
        return builder;
    }

    public async Task StartAsync(WebApplication app)
    {
        apps.Add(app);
        await app.StartAsync().WaitAsync(TestTimeout.Hang);
        await app.Services.GetRequiredService<IGossip>().JoinedAsync().WaitAsync(TestTimeout.Hang);
        Seed ??= app.Services.GetRequiredService<GossipNode>().Address.ToString();
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(apps.Select(app => app.DisposeAsync().AsTask())).WaitAsync(TestTimeout.Hang);
        Directory.Delete(Root, recursive: true);
    }

    /// <summary>The default lifetime would keep SIGTERM and Ctrl+C from ending the test run.</summary>
    sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancel) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancel) => Task.CompletedTask;
    }

    sealed class WarningLogger(string host, ConcurrentQueue<string> lines) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        // HTTP logging skips its work unless this level is on.
        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? error, Func<TState, Exception?, string> format)
        {
            if (level >= LogLevel.Warning) lines.Enqueue($"{host}: {format(state, error)} {error?.GetType().Name} {error?.Message}");
        }

        public void Dispose() { }
    }
}
