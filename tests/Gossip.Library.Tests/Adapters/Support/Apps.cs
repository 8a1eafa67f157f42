using System.Diagnostics;
using System.Runtime.CompilerServices;
using Gossip.Node;
using Gossip.Node.Sealing;
using Gossip.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Adapters.Tests.Support;

public enum Nodes { None, InTestCluster, OnSockets }

/// <summary>The hosts of one app, so that a contract runs unchanged in fake time, on real nodes, and with a stock provider.</summary>
public abstract class Apps(Nodes nodes) : IAsyncDisposable
{
    static readonly TimeSpan RealTimeout = TimeSpan.FromMinutes(1);

    readonly List<WebApplication> started = [];
    TestCluster? cluster;

    protected TestCluster Cluster => cluster ?? throw new InvalidOperationException("This test has no test cluster.");

    public static void UseLoopback(GossipOptions gossip)
    {
        gossip.Keyring = Keyring.Parse(Convert.ToBase64String("thirty-two bytes, only for tests"u8));
        gossip.BindAddress = "127.0.0.1";
        gossip.Port = 0;
        gossip.TemporaryData = true;
    }

    public static async Task PollAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        for (var watch = Stopwatch.StartNew(); !condition(); await Task.Delay(10))
            Assert.True(watch.Elapsed < RealTimeout, $"Still false: {text}");
    }

    public virtual async ValueTask DisposeAsync()
    {
        if (cluster is not null) await cluster.DisposeAsync();
        await Task.WhenAll(started.Select(app => app.StopAsync(new CancellationToken(canceled: true))))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var app in started) await app.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected async Task StartAsync(int hosts, Action<int, IServiceCollection> configure, Action<WebApplication>? map = null)
    {
        var name = $"{Guid.NewGuid():N}";
        if (nodes == Nodes.InTestCluster) cluster = await TestCluster.StartAsync(hosts, host => Build(host.Index));
        for (var index = 0; cluster is null && index < hosts; index++)
        {
            started.Add(Build(index));
            await started[index].StartAsync();
        }
        for (var index = 0; nodes == Nodes.OnSockets && index < hosts; index++)
            await RunAsync(Get<IGossip>(index).WatchAsync().FirstAsync(state => state.Members.Length == hosts).AsTask());

        WebApplication Build(int index)
        {
            var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = "Development" });
            builder.WebHost.UseTestServer();
            if (nodes != Nodes.None)
                builder.Services.AddGossip(gossip =>
                {
                    UseLoopback(gossip);
                    gossip.Cluster = name;
                    gossip.Name = $"host-{index}";
                    if (index > 0 && nodes == Nodes.OnSockets) gossip.Seeds.Add(Get<GossipNode>(0).Address.ToString());
                });
            configure(index, builder.Services.AddRouting());
            var app = builder.Build();
            map?.Invoke(app);
            return app;
        }
    }

    protected T Get<T>(int host) where T : notnull => (cluster?.Hosts[host].Services ?? started[host].Services).GetRequiredService<T>();

    protected Task RunAsync(Task task) => cluster?.RunAsync(task) ?? task.WaitAsync(RealTimeout);

    protected Task<T> RunAsync<T>(Task<T> task) => cluster?.RunAsync(task) ?? task.WaitAsync(RealTimeout);

    protected Task<T> RunAsync<T>(ValueTask<T> task) => RunAsync(task.AsTask());

    /// <summary>The cluster cannot tell that a thread of the test's own is busy, so the clock must not run ahead of that thread.</summary>
    protected async Task<T> RunBesideAsync<T>(Task<T> thread)
    {
        var bounded = thread.WaitAsync(RealTimeout);
        while (cluster is not null && await Task.WhenAny(bounded, Task.Delay(1)) != bounded)
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(20));
        return await bounded;
    }

    protected Task UntilAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string text = "") =>
        cluster?.AdvanceUntilAsync(condition) ?? PollAsync(condition, text);
}
