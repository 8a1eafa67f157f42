using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Node;

namespace Gossip.Testing.Tests.Instances;

/// <summary>Requests by <c>WithInstanceKey</c> to plain endpoints, while their run is told to end.</summary>
public sealed class DrainTests
{
    [Theory, InlineData("sigterm"), InlineData("eviction"), InlineData("argument"), InlineData("stop"), InlineData("delete")]
    public async Task A_run_finishes_its_requests_first(string cause)
    {
        await using var app = new Cameras { Options = options => options.Exclusive = true };
        var cluster = await app.LaunchAsync();
        await app.StartAsync("k");
        await app.UntilRunningAsync(1);
        var host = app.Runners.Single();
        var other = cluster.Hosts.First(one => one != host);
        var calls = Task.WhenAll(Cameras.CallAsync(other, "k", seconds: 10, "POST"), Cameras.CallAsync(host, "k", seconds: 3));
        await app.AdvanceAsync(1);

        var pod = new ObjectName("Pod", "default", (await app.FindAsync("k"))!.PodName);
        await (cause switch
        {
            "sigterm" => host.StopAsync(),
            "eviction" => cluster.RunAsync(other.Get<GossipNode>().AskAsync(new EvictPod(pod))),
            "argument" => app.StartAsync("k", "b"),
            "stop" => app.StopAsync("k"),
            _ => cluster.RunAsync(other.Get<IGossipInstances>().DeleteAsync("camera", "k")),
        });

        Assert.Equal(["served", "served"], await cluster.RunAsync(calls));
        await app.AdvanceAsync(1);
        Assert.Contains("end k a", app.Log);
    }

    [Fact]
    public async Task A_shorter_grace_cuts_a_drain_that_has_begun()
    {
        await using var app = new Cameras();
        var cluster = await app.LaunchAsync(hosts: 1);
        await app.StartAsync("k");
        _ = Cameras.CallAsync(app.AnyHost, "k", seconds: 1000, "POST");
        await app.AdvanceAsync(2);
        var pod = new ObjectName("Pod", "default", (await app.FindAsync("k"))!.PodName);
        foreach (var grace in (int[])[30, 2])
        {
            Assert.Equal(["start k a"], app.Log);
            await cluster.RunAsync(app.AnyHost.Get<GossipNode>().AskAsync(new DeleteObject(pod, TimeSpan.FromSeconds(grace))));
            await app.AdvanceAsync(2);
        }
        Assert.Contains("end k a", app.Log);
    }

    [Fact]
    public async Task A_rebalance_loses_no_request_and_delays_none_for_long()
    {
        await using var app = new Cameras { Options = options => options.Exclusive = options.Rebalance = true };
        var cluster = await app.LaunchAsync(hosts: 1);
        string[] keys = ["a", "b", "c", "d", "e", "f"];
        foreach (var key in keys) await app.StartAsync(key);
        await app.UntilRunningAsync(keys.Length);
        var added = await cluster.AddHostAsync();
        for (var round = 0; round < 100 && added.Running.Count < 2; round++)
        {
            var calls = Task.WhenAll(keys.Select(key => Cameras.CallAsync(added, key, seconds: 3, "POST")));
            Assert.All(await cluster.RunAsync(calls, TimeSpan.FromSeconds(6)), response => Assert.Equal("served", response));
        }
        Assert.True(added.Running.Count >= 2);
    }

    [Theory, InlineData("GET", 30, 5), InlineData("POST", 30, 15), InlineData("POST", 600, 30)]
    public async Task An_endless_request_holds_it_only_so_long_and_new_ones_go_to_the_next_run(string method, int stopWithin, int seconds)
    {
        await using var app = new Cameras { Options = options => options.StopWithin = TimeSpan.FromSeconds(stopWithin) };
        var cluster = await app.LaunchAsync(hosts: 2);
        await app.StartAsync("k");
        _ = Cameras.CallAsync(app.AnyHost, "k", seconds: 1000, method);
        await app.AdvanceAsync(2);

        await app.StartAsync("k", "b");
        var next = Cameras.CallAsync(app.AnyHost, "k");
        await app.AdvanceAsync(seconds - 1);
        Assert.False(next.IsCompleted);
        Assert.Equal("served", await cluster.RunAsync(next, TimeSpan.FromSeconds(3)));
        Assert.Equal(["start k a", "end k a", "start k b"], app.Log);
    }
}
