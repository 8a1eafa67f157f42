using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Node;

namespace Gossip.Testing.Tests.Instances;

public sealed class InstanceTests
{
    [Fact]
    public async Task Only_a_new_argument_or_a_stop_restarts_it_and_runs_never_overlap()
    {
        await using var app = new Cameras();
        var cluster = await app.LaunchAsync();
        var all = cluster.Hosts.Select(host => host.Get<IGossipInstances>()).ToArray();
        await cluster.RunAsync(Task.WhenAll(all.Select(instances => instances.StartAsync("camera", "k", new Camera("a")))));
        await app.AdvanceAsync(2);
        var found = (await app.FindAsync("k"))!;
        Assert.Equal($"k: Running on {app.Runners.Single()}", found.ToString());
        Assert.Contains($"on {found.Host}", await cluster.RunAsync(app.AnyHost.Get<IGossip>().WhyAsync(found.PodName)));

        await app.StartAsync("k", "b");
        await app.AdvanceAsync(2);
        Assert.True(await cluster.RunAsync(all[1].StopAsync("camera", "k")));
        await app.StartAsync("k", "b");
        await app.AdvanceAsync(2);
        Assert.True(await app.StopAsync("k"));
        Assert.False(await app.StopAsync("k"));
        await app.UntilRunningAsync(0);

        Assert.Null(await app.FindAsync("k"));
        Assert.Equal(["start k a", "end k a", "start k b", "end k b", "start k b", "end k b"], app.Log);
    }

    [Fact]
    public async Task Keys_are_any_text_within_the_limits_and_do_not_count_as_pods()
    {
        await using var app = new Cameras();
        var cluster = await app.LaunchAsync(hosts: 1);
        string[] keys = ["a", "A", "a/../b", " ", "門\n😀", new('k', 1024), .. Enumerable.Range(0, 600).Select(number => $"{number}")];
        var instances = app.AnyHost.Get<IGossipInstances>();
        await cluster.RunAsync(Task.WhenAll(keys.Select(key => instances.StartAsync("camera", key, new Camera("a")))));
        await app.UntilRunningAsync(keys.Length);

        Assert.Equal(keys.Order(), (await app.ListAsync()).Select(one => one.Key).Order());
        foreach (var key in (string[])["", new('k', 1025), "\ud800"])
            await Assert.ThrowsAnyAsync<ArgumentException>(() => app.StartAsync(key));
        Assert.Contains("4096", (await Assert.ThrowsAsync<ArgumentException>(() => app.StartAsync("a", new('u', 4096)))).Message);
    }

    [Fact]
    public async Task They_outlive_an_eviction_a_lost_host_and_a_restart_of_all()
    {
        await using var app = new Cameras();
        var cluster = await app.LaunchAsync();
        for (var i = 0; i < 6; i++) await app.StartAsync($"{i}");
        await app.AdvanceAsync(2);
        Assert.All(cluster.Hosts, host => Assert.Equal(2, host.Running.Count));

        var before = (await app.FindAsync("0"))!;
        var evict = new EvictPod(new ObjectName("Pod", "default", before.PodName));
        await cluster.RunAsync(app.AnyHost.Get<GossipNode>().AskAsync(evict, default));
        await app.AdvanceAsync(5);
        Assert.True(await app.FindAsync("0") is { State: InstanceState.Running } after && after.Host != before.Host);

        await cluster.Hosts[0].KillAsync();
        await app.UntilRunningAsync(6);
        await cluster.Hosts[1].StopAsync();
        await cluster.Hosts[2].KillAsync();
        foreach (var host in cluster.Hosts) await host.RestartAsync();
        await app.AdvanceAsync(40);
        Assert.Equal(6, app.Runners.Count);
        Assert.All(await app.ListAsync(), one => Assert.Equal(InstanceState.Running, one.State));
    }

    [Fact]
    public async Task They_wait_for_a_host_with_their_code_and_capacity_and_follow_new_requests()
    {
        await using var app = new Cameras { Declares = _ => false, Options = options => options.Requests(cpu: "600m") };
        var cluster = await app.LaunchAsync(hosts: 2);
        for (var i = 0; i < 3; i++) await app.StartAsync($"{i}");
        Assert.Contains("AddInstances", (await app.FindAsync("0"))!.Reason);

        app.Declares = _ => true;
        await cluster.Hosts[1].RestartAsync();
        await app.AdvanceAsync(15);
        Assert.Single(app.Runners);
        Assert.Equal(2, (await app.ListAsync()).Count(one => one.Host is null && one.Reason!.Contains("needs 600m cpu")));

        // The running one shrinks in place. Otherwise the two hosts would have no room for a fourth.
        app.Options = options => options.Requests(cpu: "500m");
        await cluster.Hosts[0].RestartAsync();
        await app.StartAsync("3");
        await app.UntilRunningAsync(4);
        app.Options = options => options.Requests(cpu: "500");
        await cluster.AddHostAsync();
        await app.AdvanceAsync(15);
        Assert.Equal(4, app.Log.Count);

        app.Declares = _ => false;
        foreach (var host in cluster.Hosts) await host.RestartAsync();
        await app.AdvanceAsync(60);
        Assert.Equal(4, (await app.ListAsync()).Count(one => one.State == InstanceState.Waiting));
    }

    sealed record Cam(string Url, bool Enabled = true, int Zoom = 0, Dictionary<string, int>? Tags = null);

    [Theory, InlineData(0), InlineData(1)]
    public async Task A_value_that_differs_from_the_handlers_default_restarts_it(int caller)
    {
        List<bool> seen = [];
        await using var cluster = await TestCluster.StartAsync(2, host => Rooms.Build(hasRooms: false, gossip =>
        {
            if (host.Index > 0) return;
            gossip.AddInstances<Cam>("a", (cam, _, stop) =>
            {
                seen.Add(cam.Enabled);
                return Clusters.Idle(stop);
            });
        }));
        await StartAsync(new { Url = "a" });
        await StartAsync(new { Url = "a", Enabled = false });
        await StartAsync(new { Url = "a" });
        await StartAsync(new Cam("a"));
        Assert.Equal([true, false, true], seen);

        async Task StartAsync<T>(T argument)
        {
            await cluster.RunAsync(cluster.Hosts[caller].Get<IGossipInstances>().StartAsync("a", "k", argument));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        }
    }

    [Fact]
    public async Task The_same_values_from_another_release_restart_nothing()
    {
        var runs = 0;
        await using var cluster = await Clusters.StartAsync(hosts: 1, configure: gossip => gossip.AddInstances<Cam>("a", (_, _, stop) =>
        {
            runs++;
            return Clusters.Idle(stop);
        }));

        Assert.Equal(1, await RunsAfterAsync(new Camera("a")));
        Assert.Equal(1, await RunsAfterAsync(new { Zoom = 0, Added = 0, url = "a" }));
        Assert.Equal(2, await RunsAfterAsync(new { Zoom = 1, url = "a" }));
        Assert.Equal(3, await RunsAfterAsync(new { Zoom = 0, url = "a" }));
        Assert.Equal(3, await RunsAfterAsync(new Camera("a")));
        Assert.Equal(4, await RunsAfterAsync(new Cam("a", Tags: new() { ["a"] = 0, ["b"] = 0 })));
        Assert.Equal(4, await RunsAfterAsync(new Cam("a", Tags: new() { ["b"] = 0, ["a"] = 0 })));
        Assert.Equal(5, await RunsAfterAsync(new Cam("a", Tags: new() { ["a"] = 0 })));

        async Task<int> RunsAfterAsync<T>(T argument)
        {
            await cluster.RunAsync(cluster.Hosts[0].Get<IGossipInstances>().StartAsync("a", "k", argument));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
            return runs;
        }
    }

    [Fact]
    public async Task A_waiting_request_shortens_a_long_backoff_to_three_seconds()
    {
        await using var app = new Cameras { SetUp = _ => throw new IOException("no signal"), Declares = host => host.Index == 1 };
        var cluster = await app.LaunchAsync(hosts: 2);
        await app.StartAsync("k");
        await app.AdvanceAsync(90);
        app.Log.Clear();
        var call = Cameras.CallAsync(app.AnyHost, "k");
        await app.AdvanceAsync(10);
        Assert.Equal(4, app.Log.Count);

        app.SetUp = _ => Task.CompletedTask;
        Assert.Equal("served", await cluster.RunAsync(call, TimeSpan.FromSeconds(4)));
    }

    [Fact]
    public async Task Code_that_throws_says_why_and_is_started_again()
    {
        await using var app = new Cameras { SetUp = _ => throw new IOException("no signal") };
        await app.LaunchAsync(hosts: 1);
        await app.StartAsync("k");
        await app.AdvanceAsync(5);
        Assert.Contains("IOException: no signal", (await app.FindAsync("k"))!.Reason);

        app.SetUp = _ => Task.CompletedTask;
        Assert.Equal("served", await app.Cluster.RunAsync(Cameras.CallAsync(app.AnyHost, "k")));
    }
}
