using Gossip.Cli.Demo;
using Gossip.Core.Membership;
using Gossip.Node.Sealing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Tests.Hosting;

/// <summary>Host apps in this process that set only their key, on a machine whose storage and default port are the test's own.</summary>
sealed class LocalApps : IAsyncDisposable
{
    readonly List<IHost> hosts = [];
    readonly int usualPort = FreePorts.Take();

    public string Storage { get; } = Directory.CreateTempSubdirectory("gossip-storage-").FullName;

    public string Key { get; } = Keyring.Generate().Reveal();

    public LogCapture Log { get; } = new();

    public IHost Build(Action<GossipOptions>? configure = null, Action<IServiceCollection>? add = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(Log);
        builder.Services.AddHealthChecks().AddGossip().AddGossipReadiness();
        builder.Services.AddGossip(options =>
        {
            options.Keyring = Keyring.Parse(Key);
            options.Storage = new LastingStorage(Storage);
            options.UsualPort = usualPort;
            options.Timings = NodeTimings.Local with { SyncWait = TimeSpan.FromMilliseconds(500), LeaseTerm = TimeSpan.FromSeconds(3) };
            configure?.Invoke(options);
        });
        add?.Invoke(builder.Services);
        var host = builder.Build();
        lock (hosts) hosts.Add(host);
        return host;
    }

    public async Task<IHost> StartAsync(Action<GossipOptions>? configure = null, Action<IServiceCollection>? add = null)
    {
        var host = Build(configure, add);
        await host.StartAsync();
        return host;
    }

    public static GossipNode NodeOf(IHost host) => host.Services.GetRequiredService<GossipNode>();

    /// <returns>The status, and the description.</returns>
    public static async Task<string> HealthAsync(IHost host, string check = "gossip")
    {
        var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(one => one.Name == check);
        return $"{report.Status}: {report.Entries[check].Description}";
    }

    public static async Task<string> UntilHealthAsync(IHost host, string text, string check = "gossip")
    {
        using var timeout = new CancellationTokenSource(TestTimeout.Hang);
        while (true)
        {
            var health = await HealthAsync(host, check);
            if (health.Contains(text, StringComparison.Ordinal)) return health;
            Assert.False(timeout.IsCancellationRequested, health);
            await Task.Delay(50);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in hosts) await ((IAsyncDisposable)host).DisposeAsync();
        Directory.Delete(Storage, recursive: true);
    }
}
