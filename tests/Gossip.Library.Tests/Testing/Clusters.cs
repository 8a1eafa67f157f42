using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Testing.Tests;

static class Clusters
{
    public static Task<TestCluster> StartAsync(Action<GossipOptions> configure, int hosts = 3, TestClusterOptions? options = null) =>
        TestCluster.StartAsync(hosts, (_, services) => services.AddGossip(configure), options);

    /// <summary>Like SIGTERM to all of them at once.</summary>
    public static Task StopTogetherAsync(this TestCluster cluster, params TestHost[] hosts)
    {
        foreach (var host in hosts) host.Get<IHostApplicationLifetime>().StopApplication();
        return cluster.AdvanceUntilAsync(() => hosts.All(host => host.State == TestHostState.Stopped));
    }

    public static Task Idle(CancellationToken stop) => Task.Delay(Timeout.Infinite, stop);

    public static T Get<T>(this TestHost host) where T : notnull => host.Services.GetRequiredService<T>();

    public static TimeProvider Time(this WorkloadContext context) => context.Services.GetRequiredService<TimeProvider>();
}
