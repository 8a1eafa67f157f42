#if !RELEASE_0_4
using System.Globalization;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.HostApp;

/// <summary>Shards and instances that count in their state. A lost write makes one report a number twice.</summary>
static class StateWriters
{
    const int Shards = 8;
    const string Accounts = "account";

    public static void Declare(GossipOptions gossip)
    {
        if (Environment.GetEnvironmentVariable("WITHOUT_STATE") is not null) return;
        gossip.AddShards("writers", Shards, async (shard, stop) =>
        {
            for (var count = await shard.State.GetAsync<long>("count", stop) + 1; ; count++)
            {
                await shard.State.SetAsync("count", count, CancellationToken.None);
                Console.WriteLine($"shard {shard.Index} {count}");
                await Task.Delay(50, stop);
            }
        }, set => set.Exclusive = true);
        gossip.AddInstances<long>(Accounts, async (_, run, stop) =>
        {
            var count = await run.State.GetAsync<long>("count", stop) + 1;
            await run.State.SetAsync("count", count, CancellationToken.None);
            Console.WriteLine($"account {run.Key} {count}");
            run.SetReady();
            await Task.Delay(Timeout.Infinite, stop);
        }, accounts =>
        {
            accounts.Exclusive = true;
            accounts.WaitForReady = true;
            accounts.IdleTimeout = TimeSpan.FromSeconds(1);
        });
    }

    public static void AddReadiness(IServiceCollection services) => services.AddHealthChecks().AddGossipReadiness();

    /// <summary>A new argument makes the instance run again.</summary>
    public static async Task WakeAsync(IServiceProvider services, int key) => await services.GetRequiredService<IGossipInstances>()
        .StartAsync(Accounts, key.ToString(CultureInfo.InvariantCulture), DateTime.UtcNow.Ticks);

    public static async Task ReportReadinessAsync(IServiceProvider services)
    {
        var checks = services.GetRequiredService<HealthCheckService>();
        while ((await checks.CheckHealthAsync()).Status != HealthStatus.Healthy) await Task.Delay(100);
        Console.WriteLine("ready");
    }
}
#endif
