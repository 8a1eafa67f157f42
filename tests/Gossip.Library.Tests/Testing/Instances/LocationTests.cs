using System.Collections.Concurrent;
using Gossip.Core.Instances;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables.Instances;
using Gossip.Node;
using Gossip.Node.Instances;

namespace Gossip.Testing.Tests.Instances;

[SystemTest]
public sealed class LocationTests : IAsyncDisposable
{
    const string Lower = "0f8fad5b-d9cb-469f-a165-70867728950e", Upper = "0F8FAD5B-D9CB-469F-A165-70867728950E";

    readonly Cameras app = new();
    readonly ConcurrentQueue<int> counts = [];

    public ValueTask DisposeAsync() => app.DisposeAsync();

    [Theory, InlineData("evicted"), InlineData("replaced"), InlineData("host stops")]
    public async Task Callers_see_where_a_run_drains_until_it_has_ended(string cause)
    {
        var cluster = await app.LaunchAsync();
        var host = cluster.Hosts[1];
        await StartOnAsync(host, "k", "k");
        await app.AdvanceAsync(2);
        var id = InstanceId.Of("camera", "k");
        var call = Cameras.CallAsync(app.AnyHost, "k", seconds: 4, "POST");
        await app.AdvanceAsync(1);
        Assert.Null((await FindAsync(id)).DrainingOn);

        if (cause == "evicted") await AskAsync<Evicted>(new EvictPod(new ObjectName("Pod", "default", id.PodNameFor("k"))));
        if (cause == "replaced") await app.StartAsync("k", "b");
        if (cause == "host stops") host.Get<Microsoft.Extensions.Hosting.IHostApplicationLifetime>().StopApplication();
        await app.AdvanceAsync(2);
        Assert.Equal(host.Name, (await FindAsync(id)).DrainingOn?.Name);
        if (cause != "replaced") Assert.NotEqual(host.Name, (await LocateAsync("k")).Host?.Name);

        Assert.Equal("served", await cluster.RunAsync(call));
        await app.AdvanceAsync(2);
        Assert.Null((await FindAsync(id)).DrainingOn);
    }

    [Fact]
    public async Task A_host_with_the_code_is_likely_before_the_set_is_declared()
    {
        app.Declares = host => host.Index == 1;
        var cluster = await app.LaunchAsync(hosts: 1);
        var added = await cluster.AddHostAsync();
        await app.AdvanceAsync(0.3);
        var location = await LocateAsync("k");
        Assert.False((await FindAsync(location.Id)).IsKnownSet);
        Assert.Equal(added.Name, location.Host?.Name);

        await StartOnAsync(added, "k", "k");
        await app.UntilRunningAsync(1);
    }

    [Fact]
    public async Task Weights_that_pack_decide_the_likely_host_and_override_a_preference()
    {
        app.Options = options => options.Requests(cpu: "200m");
        app.Configure = gossip => gossip.Scheduling
            .Weight("most-allocated", 10).Weight("least-allocated", 0).Weight("spread", 0);
        var cluster = await app.LaunchAsync();
        var fullest = cluster.Hosts[1];
        await StartOnAsync(fullest, "a", "a");
        await app.AdvanceAsync(2);
        for (var key = 0; key < 10; key++) Assert.Equal(fullest.Name, (await LocateAsync($"{key}")).Host?.Name);

        await StartOnAsync(cluster.Hosts[2], "b", "b");
        await app.UntilRunningAsync(2);
        Assert.Equal([fullest, fullest], app.Runners);
    }

    [Fact]
    public async Task An_alias_names_the_instance_until_it_is_deleted_and_is_in_a_backup()
    {
        var cluster = await LaunchWithStateAsync();
        await StartOnAsync(cluster.Hosts[1], (await LocateAsync(Upper, KeyFormat.Guid)).Key, Upper);
        await app.StartAsync(Upper);
        await app.AdvanceAsync(3);
        Assert.Equal(Lower, Assert.Single(await app.ListAsync()).Key);
        Assert.True(await FindAsync(InstanceId.Of("camera", Upper)) is { Status.Instance.Key: Lower, IsCallable: false });
        Assert.Equal(Lower, (await app.FindAsync($"{{{Lower}}}"))?.Key);

        Assert.True(await app.StopAsync(Upper));
        Assert.False(await app.StopAsync(Upper));
        Assert.Empty(await app.ListAsync());
        await app.StartAsync(Upper);
        await app.AdvanceAsync(3);
        Assert.Equal([1, 2], counts);

        using var backup = new MemoryStream();
        await cluster.RunAsync(app.AnyHost.Get<IGossipBackup>().WriteAsync(backup));
        await app.StopAsync(Upper);
        Assert.True(await cluster.RunAsync(app.AnyHost.Get<IGossipInstances>().DeleteAsync("camera", Upper)));
        Assert.Equal(Upper, (await LocateAsync(Upper)).Key);

        backup.Position = 0;
        await cluster.RunAsync(app.AnyHost.Get<IGossipBackup>().RestoreAsync(backup));
        Assert.Equal(Lower, (await app.FindAsync(Upper))?.Key);
    }

    [Fact]
    public async Task The_state_of_a_stopped_instance_is_found_under_its_old_spelling()
    {
        await LaunchWithStateAsync();
        string[] keys = [Upper, "007", "+8", "8"];
        foreach (var key in keys) await app.StartAsync(key);
        await app.AdvanceAsync(3);
        foreach (var key in keys) await app.StopAsync(key);

        Assert.Equal(Upper, (await LocateAsync(Lower, KeyFormat.Guid)).Key);
        Assert.Equal("007", (await LocateAsync("7", KeyFormat.Integer)).Key);
        Assert.Equal("+8", (await LocateAsync("+8", KeyFormat.Integer)).Key);
        Assert.Equal("8", (await LocateAsync("08", KeyFormat.Integer)).Key);
    }

    [Theory]
    [InlineData("0F8Fad5b-d9cb-469f-a165-70867728950e", Lower, true), InlineData("+007", "7", false), InlineData(" 7", "07", false)]
    public async Task An_unusual_spelling_leads_to_its_state_also_after_a_restore(string stored, string other, bool isGuid)
    {
        var cluster = await LaunchWithStateAsync();
        var format = isGuid ? KeyFormat.Guid : KeyFormat.Integer;
        await app.StartAsync(stored);
        await app.AdvanceAsync(3);
        await app.StopAsync(stored);
        Assert.False(await app.StopAsync(stored));
        await app.AdvanceAsync(3);

        Assert.Empty(await app.ListAsync());
        Assert.Equal(stored, (await LocateAsync(other, format)).Key);
        Assert.Equal(other, (await LocateAsync(other)).Key);
        using var backup = new MemoryStream();
        await cluster.RunAsync(app.AnyHost.Get<IGossipBackup>().WriteAsync(backup));
        await app.StartAsync(stored);
        await app.AdvanceAsync(3);
        Assert.Equal([1, 2], counts);

        await cluster.RunAsync(app.AnyHost.Get<IGossipInstances>().DeleteAsync("camera", stored));
        Assert.Equal(KeySpellings.Canonical(other, format), (await LocateAsync(other, format)).Key);

        backup.Position = 0;
        await cluster.RunAsync(app.AnyHost.Get<IGossipBackup>().RestoreAsync(backup));
        await app.AdvanceAsync(1);
        Assert.Equal(stored, (await LocateAsync(other, format)).Key);
        Assert.Empty(await app.ListAsync());
    }

    Task<TestCluster> LaunchWithStateAsync()
    {
        app.Options = options => options.Exclusive = true;
        app.SetUp = async context =>
        {
            var count = await context.State.GetAsync<int>("count") + 1;
            await context.State.SetAsync("count", count);
            counts.Enqueue(count);
        };
        return app.LaunchAsync();
    }

    static GossipInstances InstancesOf(TestHost host) => new(host.Get<GossipNode>());

    Task StartOnAsync(TestHost host, string key, string spelling) =>
        app.Cluster.RunAsync(InstancesOf(host).StartHereAsync("camera", key, spelling, new Camera("a"), default));

    Task<T> AskAsync<T>(Request request) where T : Reply => app.Cluster.RunAsync(InstancesOf(app.AnyHost).AskAsync<T>(request, default));

    Task<InstanceFound> FindAsync(InstanceId id) => AskAsync<InstanceFound>(new FindInstance(id));

    Task<InstanceLocation> LocateAsync(string key, KeyFormat format = KeyFormat.Text) =>
        AskAsync<InstanceLocation>(new LocateInstance("camera", key, format));
}
