using System.Diagnostics.Metrics;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Node;
using Gossip.Node.Locks;
using Gossip.Node.Queues;

namespace Gossip.Kubernetes.Tests.Dashboard;

public sealed class HostPageTests
{
    /// <summary>Everything is asked of n1, which declares nothing.</summary>
    [Fact]
    [SystemTest]
    public async Task Any_node_shows_and_drives_what_the_other_hosts_declare()
    {
        var (isMended, sent) = (false, new TaskCompletionSource());
        await using var cluster = await RealCluster.StartAsync(2, configure: options =>
        {
            if (options.Name == "n1") return;
            options.AddSingleton("leader", (_, stop) => Task.Delay(Timeout.Infinite, stop));
            options.AddShards("tenants", 4, (_, stop) => Task.Delay(Timeout.Infinite, stop));
            options.AddSchedule("report", TimeSpan.FromDays(366), (_, _) => throw new InvalidOperationException("no printer"));
            options.AddQueue<string>(
                "mail",
                (_, _, _) => Volatile.Read(ref isMended) ? Task.FromResult(sent.TrySetResult()) : throw new IOException("no server"),
                queue => queue.MaxAttempts = 1);
        });
        using Page admin = Page.Of(cluster.UrlOf(0)), viewer = Page.Of(cluster.UrlOf(0), "viewer");
        await admin.BindAsync("viewer", "view");
        await using var held = await new GossipLocks(cluster[1]).AcquireAsync("<invoice 7>");
        var queues = new GossipQueues(cluster[1]);
        await queues.EnqueueAsync("mail", "private", new EnqueueOptions { Id = "a/b" });
        await queues.EnqueueAsync("mail", "later", new EnqueueOptions { Delay = TimeSpan.FromDays(1) });

        var page = await viewer.UntilAsync("host", host => One(host, "singletons", "name", "holder") == "leader n2"
            && One(host, "queues", "name", "waiting", "delayed", "running", "failed") == "mail 0 1 0 1"
            && One(host, "shards", "name", "unowned") == "tenants " && host.Items("warnings") is []
            && host.Items("schedules") is [var one] && one["next"] is not null);
        Assert.Equal($"<invoice 7> n2 {held.FencingToken}", One(page, "locks", "name", "holder", "token"));
        Assert.Equal("n2 0-3 4", One(page["shards"]![0]!, "owners", "node", "shards", "count"));
        Assert.Equal("report every 366 d null", One(page, "schedules", "name", "spec", "last"));
        Assert.Equal("false false true", page["can"].Of("run", "retry", "failed"));

        Assert.Equal("a/b", One(await viewer.GetAsync("queues/mail/jobs/failed"), "items", "id"));
        Volatile.Write(ref isMended, true);
        await admin.PostAsync("queues/mail/retry", """{"id":"a/b"}""");
        await sent.Task.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(404, (await admin.SendAsync("POST", "queues/mail/retry", """{"id":"a/b"}""")).Code);

        await cluster.UntilAsync("the schedule is stored", views => views[0].Objects.Any(one => one.Name.Name == "gossip-schedule-report"));
        await admin.PostAsync("schedules/report/run");
        page = await admin.UntilAsync("host", host => host["schedules"]![0]!["last"] is not null);
        Assert.Matches("^n2 true .*no printer", page["schedules"]![0]!["last"].Of("host", "manual", "error"));
        Assert.Equal(404, (await admin.SendAsync("POST", "schedules/unknown/run", "{}")).Code);

        await admin.PostAsync("schedules/report/pause");
        page = await viewer.UntilAsync("schedules/report", schedule => schedule.Of("paused") == "true");
        Assert.Equal("n2 true", One(page, "runs", "host", "manual"));
        await admin.PostAsync("schedules/report/resume");
        await viewer.UntilAsync("schedules/report", schedule => schedule.Of("paused") == "false");
        await admin.UntilAsync("nodes/n2/usage", usage => usage.Items("points").Any(point => (long)point["memory"]! > 0));
    }

    [Fact]
    [SystemTest]
    public async Task Placement_needs_the_role_of_its_kind_and_a_backup_needs_an_administrator()
    {
        await using var cluster = await RealCluster.StartAsync(
            1, configure: options => options.AddShards("tenants", 4, (_, stop) => Task.Delay(Timeout.Infinite, stop)));
        var url = cluster.UrlOf(0);
        using Page master = Page.Of(url), viewer = Page.Of(url, "viewer"), reader = Page.Of(url, "reader"), admin = Page.Of(url, "admin");
        await master.CreateAsync("/apis/rbac.authorization.k8s.io/v1/clusterroles", """
            metadata: {name: reader}
            rules: [{apiGroups: ["*"], resources: ["*"], verbs: [get, update]}, {nonResourceURLs: ["*"], verbs: ["*"]}]
            """);
        await Task.WhenAll(master.BindAsync("viewer", "view"), master.BindAsync("reader", "reader"));
        await master.BindAsync("admin", "cluster-admin");

        await admin.UntilAsync("nodes/n1/groups", node => One(node, "groups", "name", "has") == "tenants owns 4 of 4 shards");
        Assert.Equal("n1 4", One(await viewer.GetAsync("groups/shards/tenants"), "hosts", "node", "owned"));
        Assert.Empty((await reader.GetAsync("nodes/n1/groups")).Items("groups"));
        Assert.Equal(403, (await reader.SendAsync("GET", "groups/shards/tenants")).Code);
        foreach (var user in (Page[])[viewer, reader])
            foreach (var (method, path) in ((string, string)[])[("GET", "backup"), ("PUT", "backup"), ("GET", "backup/target")])
                Assert.Equal(403, (await user.SendAsync(method, $"/gossip/v1/{path}")).Code);
        Assert.Equal(200, (await admin.SendAsync("GET", "/gossip/v1/backup")).Code);
        Assert.Equal(400, (await admin.SendAsync("PUT", "/gossip/v1/backup", "{}")).Code);
    }

    [Fact]
    [SystemTest]
    public async Task Instances_are_counted_explained_and_shown_as_pods()
    {
        await using var cluster = await RealCluster.StartAsync(1, configure: options => options
            .AddInstances<int>("camera", (_, _, stop) => Task.Delay(Timeout.Infinite, stop), instance => instance.Requests(cpu: "10m")));
        using var page = Page.Of(cluster.UrlOf(0));
        var instances = new Gossip.Node.Instances.GossipInstances(cluster[0]);
        await page.WatchAsync();
        await instances.StartAsync("camera", "door/1", 0);

        await page.UntilAsync("host", host => One(host, "instances", "name", "running", "asleep") == "camera 1 0");
        Assert.Equal("instance/camera/door/1 runs on n1.", (await page.GetAsync("groups/instances/camera?key=door%2F1")).Of("headline"));
        Assert.Equal(404, (await page.SendAsync("GET", "groups/instances/camera?key=other")).Code);
        var name = (await instances.FindAsync("camera", "door/1"))!.PodName;
        await page.UntilAsync($"pods/default/{name}", shown => shown.Of("node") == "n1");
        var pod = await page.GetAsync($"/api/v1/namespaces/default/pods/{name}");
        Assert.Equal("InstanceSet camera", One(pod["metadata"]!, "ownerReferences", "kind", "name"));

        using var listener = new MeterListener();
        List<string> samples = [];
        listener.InstrumentPublished = (gauge, _) =>
        {
            if (gauge.Name == "gossip.instances" && gauge.Meter == cluster[0].Pods.Meter!.Meter) listener.EnableMeasurementEvents(gauge);
        };
        listener.SetMeasurementEventCallback<int>((_, value, tags, _) => samples.Add($"{tags[0].Value} {tags[1].Value} {value}"));
        listener.Start();
        for (var tries = 0; samples.Count == 0 && tries < 100; tries++) listener.RecordObservableInstruments();
        Assert.Equal(["camera running 1", "camera waiting 0", "camera asleep 0"], samples);
    }

    [Fact]
    [SystemTest]
    public async Task A_stream_ends_when_its_node_stops()
    {
        await using var cluster = await RealCluster.StartAsync(1);
        using var page = Page.Of(cluster.UrlOf(0));
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await page.WatchAsync();

        await cluster[0].StopAsync(timeout.Token);

        while (await page.ReadAsync(timeout.Token)) Assert.NotNull(page.Frames[^1]["now"]);
    }

    static string? One(JsonNode json, string list, params string[] members) => json.Items(list) is [var one] ? one.Of(members) : null;
}
