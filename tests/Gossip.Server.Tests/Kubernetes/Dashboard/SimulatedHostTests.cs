using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Kubernetes.Api;
using Gossip.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Kubernetes.Tests.Dashboard;

/// <summary>Three hosts on virtual time. The page looks through the one that does not store the queue "mail".</summary>
public sealed class SimulatedHostTests : IAsyncLifetime
{
    readonly SemaphoreSlim turn = new(1);
    TestCluster cluster = null!;
    TestHost? observer;
    TestHost[] homes = [];
    ApiServer server = null!;
    Page page = null!;

    TestHost Observer => observer ?? cluster.Hosts[0];

    public async ValueTask InitializeAsync()
    {
        cluster = await TestCluster.StartAsync(3, (_, services) => services.AddGossip(gossip => gossip
            .AddQueue<string>("mail", (item, _, _) => item == "bad" ? Fail("no server") : Task.CompletedTask, one => one.MaxAttempts = 1)
            .AddSchedule("report", TimeSpan.FromDays(366), (_, _) => Fail("no printer"))
            .AddInstances<int>("room", (_, _, stop) => Task.Delay(Timeout.Infinite, stop))));
        server = await ApiServer.StartAsync(new KubernetesApi(AskAsync));
        page = Page.Of(server.Url);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        var placed = (await page.GetAsync("groups/queues/mail")).Items("hosts");
        observer = cluster[placed.Single(host => host.Of("copies") == "0").Of("node")];
        homes = [.. cluster.Hosts.Where(host => host != observer)];

        static Task Fail(string why) => throw new IOException(why);
    }

    public async ValueTask DisposeAsync()
    {
        page.Dispose();
        await server.DisposeAsync();
        await cluster.DisposeAsync();
        turn.Dispose();
    }

    [Fact]
    public async Task Jobs_are_unknown_for_as_long_as_both_of_their_hosts_are_lost()
    {
        await EnqueueAsync("bad", "7");
        foreach (var home in homes) await home.PauseAsync();
        var names = string.Join(", ", homes.Select(home => home.Name));
        Assert.Equal("true null", (await page.GetAsync("host")).Items("queues").Single().Of("partial", "failed"));

        foreach (var minutes in (int[])[1, 5])
        {
            await cluster.AdvanceAsync(TimeSpan.FromMinutes(minutes));
            Assert.Equal("true null null", (await page.GetAsync("host")).Items("queues").Single().Of("partial", "waiting", "failed"));
            Assert.Equal("null null", (await page.GetAsync("queues/mail"))["counts"].Of("ready", "failed"));
            foreach (var path in (string[])["queues/mail", "queues/mail/jobs/failed", "jobs/failed", "job-schedules"])
                Assert.StartsWith($"{names} cannot be reached", (await page.GetAsync(path)).Of("gap"), StringComparison.Ordinal);
            foreach (var path in (string[])["queues/mail/job?id=7", "queues/other", "job-schedule?name=a"])
                Assert.Equal((path, 503), (path, (await page.SendAsync("GET", path)).Code));
            Assert.Contains(names, Assert.Single(await ProblemsAsync()), StringComparison.Ordinal);
        }

        foreach (var home in homes) await home.ResumeAsync();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2));
        var queue = await page.GetAsync("queues/mail");
        Assert.Equal("null 0 1", $"{queue.Of("gap")} {queue["counts"].Of("ready", "failed")}");
    }

    [Fact]
    public async Task Hosts_that_are_lost_far_apart_leave_the_counts_complete()
    {
        await EnqueueAsync("bad", "7");

        foreach (var home in homes)
        {
            await home.KillAsync();
            await cluster.AdvanceAsync(TimeSpan.FromMinutes(4));
            Assert.Equal("false 0 1", (await page.GetAsync("host")).Items("queues").Single().Of("partial", "waiting", "failed"));
        }
    }

    [Fact]
    public async Task Failed_jobs_and_a_failed_schedule_are_problems_for_those_who_may_see_them()
    {
        Assert.Empty(await ProblemsAsync());

        await EnqueueAsync("bad", "7");
        await EnqueueAsync("bad", "8");
        await page.PostAsync("schedules/report/run");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Collection(
            await ProblemsAsync(),
            jobs => Assert.Equal("jobs queue mail: 2 jobs have used up their attempts", jobs),
            schedule => Assert.Matches("^schedule schedule report: its last run failed: .*no printer", schedule));
        using var stranger = Page.Of(server.Url, "stranger");
        Assert.Equal("0", (await stranger.GetAsync("host/problems")).Of("total"));
    }

    [Fact]
    public async Task A_misspelt_queue_is_not_found_and_cannot_be_paused()
    {
        foreach (var path in (string[])["queues/maill", "queues/maill/jobs/ready"])
            Assert.Equal((path, 404), (path, (await page.SendAsync("GET", path)).Code));
        Assert.Equal(404, (await page.SendAsync("POST", "queues/maill/pause", "{}")).Code);

        await cluster.RunAsync(Get<IGossipQueues>().EnqueueAsync("unserved", "a"));
        await cluster.RunAsync(Get<IGossipJobs>().PauseQueueAsync("future"));
        Assert.Equal("1", (await page.GetAsync("queues/unserved"))["counts"].Of("ready"));
        Assert.Equal("true", (await page.GetAsync("queues/future")).Of("paused"));
    }

    [Fact]
    public async Task A_search_finds_its_words_in_any_order_and_any_state()
    {
        await EnqueueAsync("good", "6", "Invoice 6 for Acme");
        await EnqueueAsync("bad", "7", "Invoice 7 for Acme");
        await EnqueueAsync("bad", "8", "Invoice 8 for Zenith");

        Assert.Equal(["7 failed", "6 succeeded"], await FindAsync("jobs/any?search=acme+invoice"));
        Assert.Equal(["7 failed"], await FindAsync("queues/mail/jobs/any?search=SERVER+acme"));
        Assert.Equal(["7 failed"], await FindAsync("queues/mail/jobs/failed?search=acme+invoice"));

        // The app's own calls take the text as a whole, so they delete no more than they did.
        Assert.Equal(0, await cluster.RunAsync(Get<IGossipQueues>().DeleteDeadLettersAsync("mail", "acme invoice")));
        Assert.Equal("1", (await page.PostAsync("queues/mail/failed/delete?search=acme+invoice")).Of("changed"));
        Assert.Equal(["8 failed"], await FindAsync("jobs/failed"));

        async Task<IEnumerable<string>> FindAsync(string path) =>
            (await page.GetAsync(path)).Items("items").Select(job => job.Of("id", "state"));
    }

    [Fact]
    public async Task The_pages_of_a_search_by_words_have_each_match_once()
    {
        await cluster.RunAsync(Get<IGossipQueues>().EnqueueManyAsync(
            "unserved", Enumerable.Range(0, 120),
            number => new() { Id = $"{number}", Name = number % 2 == 0 ? "Invoice xx" : "Invoice y" }));

        var ids = (await ReadAllAsync("queues/unserved/jobs/ready?search=xx+invoice")).Select(job => int.Parse(job.Of("id")));

        Assert.Equal(Enumerable.Range(0, 60).Select(half => 2 * half), ids.Order());
        Assert.Equal(["ready"], (await page.GetAsync("jobs/any?search=xx+invoice")).Items("more").Select(state => $"{state}"));
    }

    [Fact]
    public async Task An_instance_is_found_by_its_key_which_its_pod_shows_to_those_who_may_list_instances()
    {
        var instances = Get<IGossipInstances>();
        string[] keys = ["東京", "ann@example.com", .. Enumerable.Range(0, 55).Select(number => $"guest {number}")];
        foreach (var key in keys) await cluster.RunAsync(instances.StartAsync("room", key, 0));
        await page.BindAsync("tenant", "view", "default");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        var found = Assert.Single((await page.GetAsync("instances?search=東京")).Items("items"));
        var pod = await page.GetAsync($"pods/{found["slot"]}");
        Assert.Equal($"room 東京 running {pod["node"]}", found.Of("name", "key", "state", "host"));
        Assert.Equal(["room", "東京"], pod.Items("ofKind").Select(part => $"{part}"));
        Assert.Equal(keys.Order(), (await ReadAllAsync("instances?name=room")).Select(one => one.Of("key")).Order());
        Assert.Equal(404, (await page.SendAsync("GET", "instances?name=rooom")).Code);

        using var tenant = Page.Of(server.Url, "tenant");
        Assert.Null((await tenant.GetAsync($"pods/{found["slot"]}"))["ofKind"]);
        Assert.Equal(403, (await tenant.SendAsync("GET", "instances")).Code);
    }

    [Fact]
    public async Task A_pod_that_moved_because_its_node_was_lost_says_so()
    {
        var instances = Get<IGossipInstances>();
        for (var key = 0; key < 9; key++) await cluster.RunAsync(instances.StartAsync("room", $"{key}", 0));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        var placed = (await page.GetAsync("instances")).Items("items").First(one => one.Of("host") != Observer.Name);
        var lost = placed.Of("host");

        await cluster[lost].KillAsync();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        var view = await cluster.RunAsync(Get<GossipNode>().LookAsync());
        var moved = view.Pods.Single(pod => $"default/{pod.SlotName}" == placed.Of("slot"));
        var remarks = (await page.GetAsync($"pods/default/{moved.Name}"))["why"].Items("remarks");
        Assert.Equal($"moved from {lost} (reason to move: {lost} stopped responding)", $"{remarks[0]}");
    }

    T Get<T>() where T : notnull => Observer.Services.GetRequiredService<T>();

    async Task<Reply> AskAsync(Request request, CancellationToken cancel)
    {
        await turn.WaitAsync(CancellationToken.None);
        try
        {
            return await cluster.RunAsync(Get<GossipNode>().AskAsync(request, CancellationToken.None));
        }
        finally
        {
            turn.Release();
        }
    }

    async Task EnqueueAsync(string item, string id, string? name = null)
    {
        await cluster.RunAsync(Get<IGossipQueues>().EnqueueAsync("mail", item, new EnqueueOptions { Id = id, Name = name }));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
    }

    async Task<List<JsonNode>> ReadAllAsync(string path)
    {
        List<JsonNode> items = [];
        for (var cursor = ""; cursor is not null;)
        {
            var listed = await page.GetAsync($"{path}&cursor={cursor}");
            items.AddRange(listed.Items("items"));
            cursor = (string?)listed["next"];
        }
        return items;
    }

    async Task<IEnumerable<string>> ProblemsAsync() => (await page.GetAsync("host/problems")).Items("items")
        .Select(one => $"{one["kind"]} {one["subject"].Of("type", "key")}: {one["message"]}");
}
