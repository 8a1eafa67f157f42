using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests.Instances;

public sealed class SleepTests
{
    static void Sleepy(InstanceOptions options)
    {
        options.IdleTimeout = TimeSpan.FromSeconds(2);
        options.WaitForReady = true;
    }

    [Fact]
    public async Task A_request_wakes_it_waits_for_its_setup_and_keeps_it_awake()
    {
        await using var app = new Cameras
        {
            Options = Sleepy,
            Declares = host => host.Index > 0,
            SetUp = context => Task.Delay(TimeSpan.FromSeconds(3), context.Services.GetRequiredService<TimeProvider>()),
        };
        var cluster = await app.LaunchAsync();
        var unknown = await Assert.ThrowsAsync<HttpRequestException>(() => cluster.RunAsync(Cameras.CallAsync(app.AnyHost, "k")));
        Assert.Equal(HttpStatusCode.NotFound, unknown.StatusCode);
        await app.StartAsync("k");
        await app.AdvanceAsync(7);
        Assert.Equal(["start k a", "end k a"], app.Log);
        Assert.Equal(InstanceState.Asleep, (await app.FindAsync("k"))!.State);

        Assert.Equal("served", await cluster.RunAsync(Cameras.CallAsync(app.AnyHost, "k", seconds: 10)));
        for (var i = 0; i < 12; i++)
        {
            await app.AdvanceAsync(1.994 + (i * 0.001));
            Assert.Equal("served", await cluster.RunAsync(Cameras.CallAsync(cluster.Hosts[i % 3], "k", seconds: 1)));
        }

        await cluster.RunAsync(Cameras.CallAsync(app.AnyHost, "k"));
        await app.AnyHost.KillAsync();
        await app.UntilRunningAsync(0);
    }

    [Fact]
    public async Task The_state_of_a_sleeping_instance_outlives_all_its_hosts_and_is_in_a_backup()
    {
        var runs = new ConcurrentQueue<(int Count, long Token)>();
        Cameras NewApp() => new()
        {
            Options = options =>
            {
                Sleepy(options);
                options.Exclusive = true;
            },
            SetUp = async context =>
            {
                var count = await context.State.GetAsync<int>("count") + 1;
                await context.State.SetAsync("count", count);
                runs.Enqueue((count, context.FencingToken));
            },
        };
        using var backup = new MemoryStream();
        await using (var app = NewApp())
        {
            var cluster = await app.LaunchAsync();
            await app.StartAsync("k");
            await app.AdvanceAsync(5);
            foreach (var old in cluster.Hosts.ToArray())
            {
                await cluster.AddHostAsync();
                await app.AdvanceAsync(3);
                await old.StopAsync();
            }
            await app.AnyHost.KillAsync();
            await app.AdvanceAsync(30);
            Assert.Single(runs);
            Assert.Equal("served", await cluster.RunAsync(Cameras.CallAsync(app.AnyHost, "k")));
            Assert.InRange(runs.First().Token, 1, runs.Last().Token - 1);
            var saved = await cluster.RunAsync(app.AnyHost.Get<IGossipBackup>().WriteAsync(backup));
            Assert.Equal(new BackupSummary(0, 0, 1) { Instances = 1 }, saved);
        }

        await using var restored = NewApp();
        var second = await restored.LaunchAsync(hosts: 1);
        backup.Position = 0;
        await second.RunAsync(restored.AnyHost.Get<IGossipBackup>().RestoreAsync(backup));
        Assert.Equal("served", await second.RunAsync(Cameras.CallAsync(restored.AnyHost, "k")));
        Assert.Equal([1, 2, 3], runs.Select(run => run.Count));
    }
}
