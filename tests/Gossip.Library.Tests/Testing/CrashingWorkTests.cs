using System.Collections.Concurrent;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.Testing.Tests;

/// <summary>The work asks for its host to be killed, and the test plays the supervisor that restarts it.</summary>
public sealed class CrashingWorkTests : IAsyncDisposable
{
    readonly ConcurrentDictionary<string, bool> dying = [];
    readonly WorkLog log = new();
    TestCluster cluster = null!;
    TimeSpan lifetime;
    volatile bool isFixed;
    int crashes, deployment;

    public async ValueTask DisposeAsync()
    {
        await cluster.DisposeAsync();
        log.Dispose();
    }

    [Theory]
    [InlineData(WorkKind.Singleton, 1, 0)]
    [InlineData(WorkKind.Schedule, 1, 0)]
    [InlineData(WorkKind.Shard, 1, 20)]
    [InlineData(WorkKind.Workload, 1, 0)]
    [InlineData(WorkKind.Shard, 3, 0)]
    public async Task Crashing_work_is_set_aside_and_its_neighbours_run(WorkKind kind, int hosts, int seconds)
    {
        lifetime = TimeSpan.FromSeconds(seconds);
        await StartAsync(hosts, gossip => gossip.Add(kind, "bad", CrashAsync)
            .AddShards("sound", 12, (_, stop) => Clusters.Idle(stop)).AddSingleton("leader", (_, stop) => Clusters.Idle(stop)));

        await SuperviseUntilAsync(() => IsSetAside && Count("sound") == 12 && Count("leader") == 1);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.InRange(crashes, 5, 9);
        Assert.False(log.Has("WorkSetAside", "sound") || log.Has("WorkSetAside", "leader"));
        Assert.Equal(0, Count("bad"));
        foreach (var host in cluster.Hosts)
            Assert.Matches("Degraded .*WorkSetAside: [a-z]+ bad.*ReleaseWorkAsync", await HealthAsync(host));

        isFixed = true;
        Assert.True(await cluster.RunAsync(cluster.Hosts[0].Get<IGossip>().ReleaseWorkAsync("bad")));
        await cluster.AdvanceUntilAsync(() => Count("bad") == 1, TimeSpan.FromSeconds(2));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        foreach (var host in cluster.Hosts) Assert.DoesNotContain("WorkSetAside", await HealthAsync(host));
    }

    [Theory, SystemTest]
    [InlineData(WorkKind.Singleton, 3, 0)]
    [InlineData(WorkKind.Singleton, 3, 60)]
    [InlineData(WorkKind.Schedule, 3, 8)]
    [InlineData(WorkKind.Workload, 3, 2)]
    [InlineData(WorkKind.Workload, 7, 0)]
    public Task The_same_holds_for_more_hosts_and_later_crashes(WorkKind kind, int hosts, int seconds) =>
        Crashing_work_is_set_aside_and_its_neighbours_run(kind, hosts, seconds);

    [Theory]
    [InlineData(WorkKind.Shard)]
    [InlineData(WorkKind.Workload)]
    public async Task Without_a_supervisor_the_last_host_is_spared(WorkKind kind)
    {
        await StartAsync(3, gossip => gossip.Add(kind, "bad", CrashAsync));
        var end = cluster.Now.AddMinutes(5);

        await SuperviseUntilAsync(() => cluster.Now > end, restarts: false);

        Assert.Contains("WorkSuspected", await HealthAsync(Assert.Single(cluster.Hosts, host => host.State == TestHostState.Running)));
    }

    [Fact]
    public async Task It_is_retried_less_and_less_often_and_at_once_by_a_new_deployment()
    {
        await StartAsync(1, gossip => gossip.Add(WorkKind.Singleton, "bad", CrashAsync));
        await SuperviseUntilAsync(() => crashes == 5);
        foreach (var minutes in new[] { 15, 60 })
        {
            var since = cluster.Now;
            var before = crashes;
            await SuperviseUntilAsync(() => crashes > before);
            Assert.Equal(minutes, (cluster.Now - since).TotalMinutes, tolerance: 1);
        }

        isFixed = true;
        deployment++;
        await cluster.Hosts[0].RestartAsync();

        await cluster.AdvanceUntilAsync(() => log.Has("WorkCleared singleton bad"), TimeSpan.FromMinutes(1));
        Assert.Equal(1, Count("bad"));
    }

    [Theory]
    [InlineData(WorkKind.Shard, 3)]
    [InlineData(WorkKind.Singleton, 40)]
    [InlineData(WorkKind.Queue, 3)]
    public async Task Queue_items_and_other_work_are_not_blamed_for_each_other(WorkKind kind, int seconds)
    {
        lifetime = TimeSpan.FromSeconds(seconds);
        var done = 0;
        await StartAsync(1, gossip => gossip.Add(kind, "bad", CrashAsync).AddShards("sound", 1, (_, stop) => Clusters.Idle(stop))
            .Add(WorkKind.Queue, "mail", async (services, stop) =>
            {
                await Task.Delay(lifetime * 4, services.GetRequiredService<TimeProvider>(), stop);
                Interlocked.Increment(ref done);
            }));
        foreach (var queue in new[] { "mail", "mail", "bad" })
            await cluster.RunAsync(cluster.Hosts[0].Get<IGossipQueues>().EnqueueAsync(queue, 1));

        await SuperviseUntilAsync(() => done == 2 && Count("sound") == 1 && (kind == WorkKind.Queue ? crashes == 4 : IsSetAside));

        Assert.False(log.Has("WorkSetAside", "sound"));
    }

    [Fact]
    public async Task A_fault_in_every_shard_is_not_tried_on_each()
    {
        await StartAsync(1, gossip => gossip.AddShards("bad", 64, (shard, stop) => CrashAsync(shard.Services, stop)));
        var end = cluster.Now.AddMinutes(10);

        await SuperviseUntilAsync(() => cluster.Now > end);

        Assert.True(IsSetAside);
        Assert.InRange(crashes, 5, 14);
    }

    [Fact]
    public async Task Sound_ticks_do_not_clear_a_crashing_one_that_they_overlap()
    {
        await StartAsync(1, gossip => gossip.AddSchedule("bad", TimeSpan.FromSeconds(3),
            (tick, stop) => tick.IsTriggered ? CrashAsync(tick.Services, stop) : Task.CompletedTask, its => its.AllowOverlap = true));
        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipSchedules>().TriggerAsync("bad"));

        await SuperviseUntilAsync(() => IsSetAside);

        Assert.InRange(crashes, 5, 7);
    }

    [Theory]
    [InlineData("deploy")]
    [InlineData("pause")]
    [InlineData("rare kill")]
    [InlineData("uncounted kill")]
    public async Task Ordinary_faults_hold_nothing_back(string fault)
    {
        await StartAsync(fault == "pause" ? 3 : 1, gossip =>
            gossip.AddSingleton("leader", (_, stop) => Clusters.Idle(stop)).CountCrashes = fault != "uncounted kill");
        for (var round = 0; round < 8; round++)
        {
            await cluster.AdvanceUntilAsync(() => Count("leader") == 1);
            var host = cluster.HostsRunning("leader")[0];
            if (fault == "rare kill") await cluster.AdvanceAsync(TimeSpan.FromMinutes(11));
            if (fault.Contains("kill")) await host.KillAsync();
            if (fault != "pause") await host.RestartAsync();
            else
            {
                await host.PauseAsync();
                await cluster.AdvanceUntilAsync(() => Count("leader") == 2);
                await host.ResumeAsync();
                await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
            }
        }

        Assert.False(log.Has("WorkSuspected"));
    }

    [Fact]
    public async Task Sound_work_recovers_by_itself_from_a_few_quick_kills()
    {
        await StartAsync(1, gossip => gossip.AddShards("sound", 64, (_, stop) => Clusters.Idle(stop)));
        for (var kills = 0; kills < 4; kills++)
        {
            await cluster.AdvanceUntilAsync(() => Count("sound") > 0);
            Assert.True(kills > 1 || !log.Has("WorkSuspected"));
            await cluster.Hosts[0].KillAsync();
            await cluster.Hosts[0].RestartAsync();
        }

        await cluster.AdvanceUntilAsync(() => Count("sound") == 64, TimeSpan.FromSeconds(70));

        Assert.False(IsSetAside);
    }

    [Theory]
    [InlineData(8, 4)]
    [InlineData(20, 4)]
    [InlineData(40, 6)]
    [InlineData(150, 7)]
    public async Task Sound_work_and_queues_wait_under_a_minute_after_each_of_several_kills(int secondsBetween, int kills)
    {
        var done = 0;
        await StartAsync(1, gossip => gossip.AddShards("sound", 8, (_, stop) => Clusters.Idle(stop))
            .AddQueue<int>("mail", (_, _, _) => Task.FromResult(Interlocked.Increment(ref done))));
        for (var kill = 1; kill <= kills; kill++)
        {
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(secondsBetween));
            await cluster.Hosts[0].KillAsync();
            await cluster.Hosts[0].RestartAsync();
            await cluster.RunAsync(cluster.Hosts[0].Get<IGossipQueues>().EnqueueAsync("mail", kill));

            await cluster.AdvanceUntilAsync(() => Count("sound") == 8, TimeSpan.FromSeconds(55));
        }
        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipQueues>().EnqueueAsync("mail", 0));

        await cluster.AdvanceUntilAsync(() => done == kills + 1, TimeSpan.FromSeconds(40));
        Assert.True(log.Has("WorkSuspected"));
    }

    [Fact]
    public async Task The_last_host_soon_runs_sound_work_whose_two_hosts_were_killed()
    {
        await StartAsync(3, gossip => gossip.AddShards("sound", 1, (_, stop) => Clusters.Idle(stop)));
        for (var kills = 0; kills < 2; kills++)
        {
            await cluster.AdvanceUntilAsync(() => Count("sound") == 1);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
            await cluster.HostsRunning("sound")[0].KillAsync();
        }

        await cluster.AdvanceUntilAsync(() => Count("sound") == 1, TimeSpan.FromSeconds(55));

        Assert.True(log.Has("WorkSuspected"));
    }

    bool IsSetAside => log.Has("WorkSetAside");

    int Count(string name) => cluster.Hosts.Sum(host => host.IndexesOf(name).Count);

    /// <summary>Only a lone host has a disk. In a cluster, the peers must remember.</summary>
    async Task StartAsync(int hosts, Action<GossipOptions> declare) => cluster = await TestCluster.StartAsync(hosts, (_, services) =>
        services.AddGossip(declare).AddGossip(gossip =>
        {
            gossip.DataFolder = hosts == 1 ? "data" : null;
            gossip.Deployment = deployment;
        }).AddHealthChecks().AddGossip(), log.Options);

    async Task CrashAsync(IServiceProvider services, CancellationToken stop)
    {
        await Task.Delay(lifetime, services.GetRequiredService<TimeProvider>(), stop);
        var host = services.GetRequiredService<IGossip>().Name;
        if (!isFixed) dying[host] = true;
        using var moved = stop.Register(() => dying.TryRemove(host, out _)); // Nothing is killed while the cluster forms.
        await Clusters.Idle(stop);
    }

    async Task SuperviseUntilAsync(Func<bool> condition, bool restarts = true)
    {
        while (true)
        {
            await cluster.AdvanceUntilAsync(() => !dying.IsEmpty || condition(), TimeSpan.FromHours(2));
            if (condition()) return;
            Assert.True(++crashes < 20, string.Join('\n', log.Lines.Where(line => line.Contains(" Work"))));
            var host = cluster[dying.Keys.First()];
            await host.KillAsync();
            dying.TryRemove(host.Name, out _);
            if (restarts) await host.RestartAsync();
        }
    }

    async Task<string> HealthAsync(TestHost host)
    {
        var health = (await cluster.RunAsync(host.Get<HealthCheckService>().CheckHealthAsync())).Entries["gossip"];
        return $"{health.Status} {health.Description}";
    }
}
