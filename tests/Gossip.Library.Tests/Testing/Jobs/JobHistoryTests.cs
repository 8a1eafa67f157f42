using System.Numerics;

namespace Gossip.Testing.Tests.Jobs;

public sealed class JobHistoryTests : JobTest
{
    [Fact]
    public async Task A_job_shows_its_attempts_progress_and_result_on_any_host_until_the_retention_ends()
    {
        await StartAsync(async (_, context, stop) =>
        {
            if (context.Attempt == 1) throw new IOException("disk on fire");
            for (var percent = 0; percent <= 40; percent++) context.ReportProgress(percent, "copying");
            await Work(context, 5, stop);
            context.ReportProgress(100);
        });
        await EnqueueAsync("report");
        await AdvanceAsync(0.5);
        Assert.Equal(JobState.Delayed, (await FindAsync("report")).State);
        await AdvanceAsync(2);
        var running = await FindAsync("report");
        Assert.Equal((JobState.Running, new JobProgress(40, "copying"), "\"report\""), (running.State, running.Progress, running.ItemJson));

        await Cluster.RunAsync(running.AsJob().WaitAsync(Cancel));
        await DeployAsync();

        var done = await FindAsync("report");
        Assert.Equal((JobState.Succeeded, "6", 100), (done.State, done.ResultJson, done.Progress?.Percent));
        Assert.Equal([AttemptOutcome.Failed, AttemptOutcome.Succeeded], done.Attempts.Select(attempt => attempt.Outcome));
        Assert.Equal(["System.IO.IOException: disk on fire", null], done.Attempts.Select(attempt => attempt.Error));
        Assert.Equal(Runs.Select(run => run.Node), done.Attempts.Select(attempt => attempt.Node));
        var activity = (await Cluster.RunAsync(Jobs.GetQueueAsync("work", Cancel))).Activity;
        Assert.Equal((2, 1, 1), (activity.Sum(one => one.Started), activity.Sum(one => one.Succeeded), activity.Sum(one => one.Failed)));
        await AdvanceAsync(3700);
        Assert.Null(await Cluster.RunAsync(Jobs.FindAsync("work", "report", Cancel)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public async Task Jobs_are_listed_by_state_in_pages_and_found_by_id_whatever_their_key(int shards)
    {
        await StartAsync((item, _, _) => item[2] == '0' ? throw new PermanentFailureException("Bad Input") : Task.CompletedTask,
            queue => queue.Shards = shards);
        await EnqueueManyAsync(120, item => new EnqueueOptions { Id = item, Key = $"key-{item[1]}" });
        await AdvanceAsync(1);

        List<string> listed = [];
        for (var cursor = ""; cursor is not null;)
        {
            var page = await ListAsync(JobState.Succeeded, new JobQuery { Limit = 25, Cursor = cursor });
            Assert.Equal(Math.Min(25, 108 - listed.Count), page.Items.Count);
            listed.AddRange(page.Items.Select(job => job.Id));
            cursor = page.Next;
        }

        Assert.Equal(108, listed.Distinct().Count());
        Assert.True(listed.IndexOf("119") < listed.IndexOf("011"));
        Assert.Equal(12, (await ListAsync(JobState.Failed, new JobQuery { Search = "bad input" })).Items.Count);
        Assert.Equal("070", Assert.Single((await ListAsync(JobState.Failed, new JobQuery { Search = "key-7" })).Items).Id);
        foreach (var id in new[] { "010", "020", "030", "040" })
        {
            Assert.Single((await FindAsync(id)).Attempts);
            Assert.True(await Cluster.RunAsync(Queues.DeleteDeadLetterAsync("work", id, Cancel)));
        }
        var counts = (await Cluster.RunAsync(Jobs.GetQueueAsync("work", Cancel))).Counts;
        Assert.Equal((108, 8, 4), (counts[JobState.Succeeded], counts[JobState.Failed], counts[JobState.Cancelled]));
        Assert.Null(await Cluster.RunAsync(Jobs.FindAsync("work", "unknown", Cancel)));
        await Assert.ThrowsAsync<ArgumentException>(() => ListAsync(JobState.Failed, new JobQuery { Cursor = "page 2" }));
    }

    [Fact]
    public async Task Postponing_costs_no_attempt_and_only_the_last_runs_are_kept()
    {
        await StartAsync((_, _, _) => Runs.Count <= 12 ? throw new PostponeJobException(TimeSpan.FromSeconds(2)) : Task.CompletedTask,
            queue => queue.MaxAttempts = 1);
        var job = await EnqueueAsync("poll");
        await AdvanceAsync(1);
        Assert.True(await Cluster.RunAsync(Jobs.RetryAsync("work", "poll", Cancel)));

        await Cluster.RunAsync(job.WaitAsync(Cancel));

        Assert.InRange((Runs.Last().At - Runs.First().At).TotalSeconds, 23, 23.5);
        Assert.Equal(
            [.. Enumerable.Repeat(AttemptOutcome.Postponed, 9), AttemptOutcome.Succeeded],
            (await FindAsync("poll")).Attempts.Select(attempt => attempt.Outcome));
    }

    [Fact]
    public async Task Deploys_do_not_count_as_crashes_of_a_handler_that_ignores_its_token()
    {
        await StartAsync((_, context, _) => Work(context, 3600, CancellationToken.None));
        await EnqueueAsync("stubborn");

        for (var deploys = 1; deploys <= 4; deploys++)
        {
            await Cluster.AdvanceUntilAsync(() => Runs.Count == deploys);
            var host = Cluster.Hosts.Single(one => one.Name == Runs.Last().Node);
            await host.StopAsync();
            await host.RestartAsync();
        }
        await AdvanceAsync(5);

        Assert.Equal(
            [.. Enumerable.Repeat(AttemptOutcome.Interrupted, 4), null],
            (await FindAsync("stubborn")).Attempts.Select(attempt => attempt.Outcome));
    }

    [Fact]
    public async Task A_handler_whose_result_cannot_be_stored_runs_once()
    {
        var runs = 0;
        await using var cluster = await Clusters.StartAsync(
            gossip => gossip.AddQueue<int, BigInteger>("sum", (_, _, _) => Task.FromResult(new BigInteger(++runs))),
            hosts: 1);
        var job = await cluster.RunAsync(cluster.Hosts[0].Get<IGossipQueues>().EnqueueAsync("sum", 1, Cancel));

        var error = await Assert.ThrowsAsync<QueueException>(() => cluster.RunAsync(job.WaitAsync(Cancel)));

        Assert.Contains("its result cannot be stored", error.Message);
        Assert.Equal(1, runs);
    }

    [Fact]
    [SystemTest]
    public async Task Retries_can_last_a_day()
    {
        await StartAsync((_, _, _) => throw new IOException("down"), queue => queue.RetryFor(TimeSpan.FromDays(1)));
        await EnqueueAsync("mail");

        await Cluster.AdvanceAsync(TimeSpan.FromHours(26));

        Assert.Equal((JobState.Failed, 36), ((await FindAsync("mail")).State, Runs.Count));
        Assert.InRange((Runs.Last().At - Runs.First().At).TotalHours, 24, 25);
    }

    Task<JobPage<JobInfo>> ListAsync(JobState state, JobQuery query) => Cluster.RunAsync(Jobs.ListAsync("work", state, query, Cancel));
}
