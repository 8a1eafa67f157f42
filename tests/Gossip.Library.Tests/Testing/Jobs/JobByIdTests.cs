namespace Gossip.Testing.Tests.Jobs;

/// <summary>Calls without a queue's name.</summary>
public sealed class JobByIdTests : JobTest
{
    static readonly TimeSpan Day = TimeSpan.FromDays(1);

    [Theory, InlineData(1), InlineData(8)]
    public async Task Any_host_finds_retries_and_cancels_a_job_with_or_without_a_key(int shards)
    {
        await StartAsync(configure: queue => queue.Shards = shards);
        var jobs = (await Cluster.AddHostAsync()).Get<IGossipJobs>();
        foreach (var (queue, key) in new[] { ("work", null), ("other", "a"), ("other", "b"), ("no-handler", "c") })
        {
            var job = await EnqueueAsync("x", new EnqueueOptions { Key = key, Delay = Day }, queue);
            var doomed = await EnqueueAsync("y", new EnqueueOptions { Key = key, Delay = Day }, queue);

            Assert.Equal(queue, (await Cluster.RunAsync(jobs.FindAsync(job.Id, Cancel)))?.Queue);
            Assert.True(await Cluster.RunAsync(jobs.CancelAsync(doomed.Id, Cancel)));
            Assert.False(await Cluster.RunAsync(jobs.CancelAsync(doomed.Id, Cancel)));
            Assert.True(await Cluster.RunAsync(jobs.RetryAsync(job.Id, Cancel)));
        }
        await AdvanceAsync(2);

        Assert.Equal(["x", "x", "x"], Started);
        Assert.Null(await Cluster.RunAsync(jobs.FindAsync("unknown", Cancel)));
        Assert.False(await Cluster.RunAsync(jobs.RetryAsync("unknown", Cancel)));
    }

    [Fact]
    public async Task An_id_that_two_queues_have_is_an_error_and_changes_neither()
    {
        await StartAsync();
        await EnqueueAsync("7", queue: "other");
        await EnqueueAsync("later", new EnqueueOptions { Id = "7", Delay = Day });

        foreach (var call in new Task[] { Jobs.FindAsync("7", Cancel), Jobs.CancelAsync("7", Cancel), Jobs.RetryAsync("7", Cancel) })
        {
            var error = await Assert.ThrowsAsync<QueueException>(() => Cluster.RunAsync(call));
            Assert.Equal(QueueError.Ambiguous, error.Error);
            Assert.Contains("other, work", error.Message, StringComparison.Ordinal);
        }
        Assert.Equal(JobState.Delayed, (await FindAsync("7")).State);
    }

    [Theory, InlineData(0), InlineData(1), InlineData(2)]
    public async Task A_job_is_found_right_after_any_host_was_killed_or_has_restarted(int killed)
    {
        await StartAsync();
        await EnqueueAsync("7", queue: "no-handler");

        await Cluster.Hosts[killed].KillAsync();
        Assert.NotNull(await Cluster.RunAsync(Jobs.FindAsync("7", Cancel)));
        Assert.Null(await Cluster.RunAsync(Jobs.FindAsync("8", Cancel)));
        await Cluster.Hosts[killed].RestartAsync(loseDisk: true);
        Assert.NotNull(await Cluster.RunAsync(Cluster.Hosts[killed].Get<IGossipJobs>().FindAsync("7", Cancel)));
    }

    [Fact]
    public async Task A_host_that_is_cut_off_from_both_copies_does_not_say_that_there_is_no_job()
    {
        await StartAsync();
        await EnqueueAsync("7", queue: "no-handler");
        List<string> outcomes = [];
        foreach (var host in Cluster.Hosts)
        {
            await Cluster.PartitionAsync(host);
            try
            {
                outcomes.Add((await Cluster.RunAsync(host.Get<IGossipJobs>().FindAsync("7", Cancel)))?.Id ?? "not found");
            }
            catch (QueueException error)
            {
                outcomes.Add($"{error.Error}");
            }
            await Cluster.HealAsync();
            await AdvanceAsync(40);
        }

        Assert.Equal(["7", "7", "Unavailable"], outcomes.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_tick_is_a_job_with_its_schedules_name_and_the_schedule_is_none()
    {
        await StartAsync();
        await Cluster.RunAsync(Jobs.ScheduleAsync("a@b", "* * * * *", "work", "tick", Cancel));
        await AdvanceAsync(121);

        Assert.False(await Cluster.RunAsync(Jobs.CancelAsync("a@b", Cancel)));
        var runs = (await Cluster.RunAsync(Jobs.FindScheduleAsync("a@b", Cancel)))!.RecentRuns;
        Assert.True(runs.Count >= 2);
        foreach (var run in runs) Assert.Equal("a@b", (await Cluster.RunAsync(Jobs.FindAsync(run.JobId, Cancel)))?.Name);
    }

    [Theory, InlineData(1, 1), InlineData(1, 7), InlineData(4, 7), InlineData(1, 1000)]
    public async Task One_list_has_each_job_of_all_queues_once_and_the_latest_first(int shards, int limit)
    {
        await StartAsync(configure: queue => queue.Shards = shards);
        string[] queues = ["work", "other", "work", "work", "no-handler"];
        string[] ids = [.. Enumerable.Range(0, 30).Select(number => $"{number:D2}")];
        foreach (var (index, id) in ids.Index())
        {
            await EnqueueAsync(id, new EnqueueOptions { Id = id, Delay = Day, Name = index % 3 == 0 ? "Third" : null }, queues[index % 5]);
            await AdvanceAsync(0.01);
        }

        var listed = await ListAsync(new JobQuery { Limit = limit });

        Assert.Equal(ids.Reverse(), shards == 1 ? listed : listed.OrderDescending(StringComparer.Ordinal));
        Assert.Equal(10, (await ListAsync(new JobQuery { Limit = limit, Search = "third" })).Count);
        await Assert.ThrowsAsync<ArgumentException>(() => ListAsync(new JobQuery { Cursor = "work.nonsense" }));
    }

    async Task<List<string>> ListAsync(JobQuery query)
    {
        List<string> ids = [];
        do
        {
            var page = await Cluster.RunAsync(Jobs.ListAsync(JobState.Delayed, query, Cancel));
            Assert.InRange(page.Items.Count, 1, query.Limit);
            ids.AddRange(page.Items.Select(job => job.Id));
            query = query with { Cursor = page.Next };
        }
        while (query.Cursor is not null);
        return ids;
    }
}
