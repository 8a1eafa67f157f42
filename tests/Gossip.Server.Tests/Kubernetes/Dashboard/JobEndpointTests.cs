using System.Text.Json.Nodes;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Node.Jobs;
using Gossip.Node.Queues;

namespace Gossip.Kubernetes.Tests.Dashboard;

/// <summary>Everything is asked of n1, which has no handler.</summary>
[SystemTest]
public sealed class JobEndpointTests : IAsyncLifetime
{
    const string Odd = "../a b+%2F&c=\"<é>\\\n\0#";

    static readonly string Escaped = Uri.EscapeDataString(Odd), Body = new JsonObject { ["id"] = Odd }.ToJsonString();

    RealCluster cluster = null!;
    Page admin = null!, editor = null!, viewer = null!;

    GossipQueues Queues => new(cluster[1]);

    public async ValueTask InitializeAsync()
    {
        cluster = await RealCluster.StartAsync(2, configure: options =>
        {
            if (options.Name == "n1") return;
            options.AddQueue<string, string>(
                "mail", (item, _, _) => item == "bad" ? throw new IOException("no server") : Task.FromResult($"sent {item}"),
                queue => queue.MaxAttempts = 1);
        });
        admin = Page.Of(cluster.UrlOf(0));
        editor = Page.Of(cluster.UrlOf(0), "editor");
        viewer = Page.Of(cluster.UrlOf(0), "viewer");
        await admin.BindAsync("editor", "edit");
        await admin.BindAsync("viewer", "view");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var page in (Page[])[admin, editor, viewer]) page.Dispose();
        await cluster.DisposeAsync();
    }

    [Fact]
    public async Task A_job_is_cancelled_deleted_and_run_and_only_editors_see_its_data()
    {
        var path = $"queues/mail/job?id={Escaped}";
        var later = new EnqueueOptions { Id = Odd, Delay = TimeSpan.FromDays(1) };
        Assert.Equal(404, (await viewer.SendAsync("GET", path)).Code);
        await Queues.EnqueueAsync("mail", "secret", later);
        Assert.Equal($"{Odd} delayed \"secret\"", (await editor.GetAsync(path)).Of("id", "state", "payload"));
        await AssertHiddenAsync(path, "queues/mail/jobs/delayed", $"queues/mail/jobs/ready?search={Escaped}");
        Assert.Equal("delayed", (await viewer.GetAsync($"queues/mail/jobs/ready?search={Escaped}"))["exact"].Of("state"));
        Assert.Equal(404, (await editor.SendAsync("POST", "queues/mail/delete", Body)).Code);
        await editor.PostAsync("queues/mail/cancel", Body);
        Assert.Equal("cancelled", (await viewer.GetAsync(path)).Of("state"));

        await Queues.EnqueueAsync("mail", "bad", new EnqueueOptions { Id = Odd });
        var failed = await viewer.UntilAsync(path, job => job.Of("state") == "failed");
        Assert.Matches("^n2 failed .*no server", Assert.Single(failed.Items("attempts")).Of("host", "outcome", "error"));
        Assert.Equal("false false", failed["can"].Of("retry", "delete"));
        Assert.Single((await viewer.GetAsync("queues/mail/jobs/failed?search=NO+SERVER")).Items("items"));
        await editor.PostAsync("queues/mail/delete", Body);

        await Queues.EnqueueAsync("mail", "secret", later);
        await editor.PostAsync("queues/mail/run", Body);
        await editor.UntilAsync(path, job => job.Of("state", "result") == "succeeded \"sent secret\"");
        await AssertHiddenAsync(path, "queues/mail/jobs/succeeded");
    }

    [Fact]
    public async Task A_paused_queue_is_listed_in_pages_and_shows_its_activity_once_resumed()
    {
        await editor.PostAsync("queues/mail/pause");
        await Queues.EnqueueManyAsync("mail", Enumerable.Repeat("a", 70));

        await viewer.UntilAsync("host", host => host.Items("queues") is [var one] && one.Of("paused") == "true");
        var first = await viewer.GetAsync("queues/mail/jobs/ready");
        var second = await viewer.GetAsync($"queues/mail/jobs/ready?cursor={first["next"]}");
        Assert.Equal(70, first.Items("items").Concat(second.Items("items")).DistinctBy(job => job.Of("id")).Count());
        Assert.Null(second["next"]);

        await editor.PostAsync("queues/mail/resume");
        var queue = await viewer.UntilAsync("queues/mail", queue => queue["counts"].Of("succeeded") == "70");
        Assert.Equal(70, queue.Items("activity").Sum(interval => (int)interval["succeeded"]!));
    }

    [Fact]
    public async Task A_job_schedule_with_any_name_is_paused_run_and_deleted()
    {
        var path = $"job-schedule?name={Escaped}";
        await new GossipJobs(cluster[1]).ScheduleAsync(Odd, "0 3 29 2 *", "mail", "secret");
        Assert.Equal(Odd, Assert.Single((await viewer.GetAsync("job-schedules?search=A+B")).Items("items")).Of("name"));
        Assert.Equal(["mail"], (await viewer.GetAsync("host")).Items("queues").Select(queue => queue.Of("name")));
        await AssertHiddenAsync(path, "job-schedules");

        await editor.PostAsync($"job-schedule/pause?name={Escaped}");
        Assert.Equal("true null \"secret\"", (await editor.GetAsync(path)).Of("paused", "next", "payload"));
        await editor.PostAsync($"job-schedule/run?name={Escaped}");
        await viewer.UntilAsync(path, schedule => schedule.Items("runs") is [var run] && run.Of("state") == "succeeded");
        await editor.PostAsync($"job-schedule/resume?name={Escaped}");
        Assert.NotNull((await viewer.GetAsync(path))["next"]);

        await editor.PostAsync($"job-schedule/delete?name={Escaped}");
        Assert.Equal(404, (await viewer.SendAsync("GET", path)).Code);
        Assert.Equal(404, (await editor.SendAsync("POST", $"job-schedule/run?name={Escaped}", "{}")).Code);
    }

    [Fact]
    public async Task Editors_retry_and_delete_the_failed_jobs_of_a_search()
    {
        foreach (var id in (string[])["one", "two", "twelve"]) await Queues.EnqueueAsync("mail", "bad", new EnqueueOptions { Id = id });
        await viewer.UntilAsync("queues/mail", queue => queue["counts"].Of("failed") == "3");
        await editor.PostAsync("queues/mail/pause");

        Assert.Equal(403, (await viewer.SendAsync("POST", "queues/mail/failed/delete", "{}")).Code);
        await editor.PostAsync("queues/mail/failed/retry?search=tw");
        await editor.PostAsync("queues/mail/failed/delete");

        Assert.Equal("2 1 0", (await viewer.GetAsync("queues/mail"))["counts"].Of("ready", "cancelled", "failed"));
        var job = await viewer.GetAsync("queues/mail/job?id=two");
        Assert.Equal("the queue is paused", job.Of("waitReason"));
        Assert.Contains("   at ", Assert.Single(job.Items("attempts")).Of("exception"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_list_has_all_queues_and_a_job_without_its_payload_does_not_run_again()
    {
        await (await Queues.EnqueueAsync("mail", "secret", new EnqueueOptions { Id = Odd, Name = "Greet" })).WaitAsync();
        await Queues.EnqueueAsync("unserved", "secret");

        Assert.Equal("mail Greet", Assert.Single((await viewer.GetAsync("jobs/succeeded")).Items("items")).Of("queue", "name"));
        Assert.Equal("unserved", Assert.Single((await viewer.GetAsync("jobs/ready")).Items("items")).Of("name"));
        Assert.Equal("succeeded", Assert.Single((await viewer.GetAsync($"jobs/ready?search={Escaped}")).Items("exact")).Of("state"));
        await AssertHiddenAsync("jobs/ready", $"jobs/succeeded?search={Escaped}");
        Assert.Equal(400, (await viewer.SendAsync("GET", "jobs/ready?cursor=x")).Code);
        Assert.Equal(403, (await viewer.SendAsync("POST", "queues/mail/rerun", Body)).Code);
        Assert.Equal(400, (await editor.SendAsync("POST", "queues/mail/rerun", Body)).Code);
        Assert.Equal(404, (await editor.SendAsync("POST", "queues/unserved/rerun", Body)).Code);
    }

    async Task AssertHiddenAsync(params string[] paths)
    {
        foreach (var path in paths) Assert.DoesNotContain("secret", (await viewer.GetAsync(path)).ToString(), StringComparison.Ordinal);
    }
}
