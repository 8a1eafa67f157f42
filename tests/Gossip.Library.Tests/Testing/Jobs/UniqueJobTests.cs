using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests.Jobs;

public sealed class UniqueJobTests : JobTest
{
    static readonly EnqueueOptions Unique = new() { Id = "sync", UniqueWhileActive = true };

    [Fact]
    public async Task The_id_is_taken_through_a_delay_a_deploy_a_run_and_a_retry_and_then_free()
    {
        await StartAsync(async (_, context, stop) =>
        {
            await Work(context, 2, stop);
            if (context.Attempt == 1) throw new TimeoutException();
        }, queue => queue.RetryDelay = TimeSpan.FromSeconds(5));
        await EnqueueAsync("a", new() { Id = "sync", UniqueWhileActive = true, Delay = TimeSpan.FromDays(1) });
        await DeployAsync();
        await AssertSuppressedAsync(JobState.Delayed);
        await Cluster.RunAsync(Jobs.RetryAsync("work", "sync", Cancel));
        await AdvanceAsync(1);
        await AssertSuppressedAsync(JobState.Running);
        await AdvanceAsync(2);
        await AssertSuppressedAsync(JobState.Delayed);
        await AdvanceAsync(10);

        Assert.True((await EnqueueAsync("plain", new() { Id = "sync" })).IsDuplicate);
        Assert.False((await EnqueueAsync("bb", Unique)).IsDuplicate);
        var plain = await Cluster.RunAsync(Queues.EnqueueAsync<string, int>("work", "plain", new() { Id = "sync" }, Cancel));
        Assert.Equal(2, await Cluster.RunAsync(plain.ResultAsync(Cancel)));
        Assert.Equal(["a", "a", "bb", "bb"], Started);
    }

    [Fact]
    public async Task Each_job_keeps_its_result_and_continuations_and_the_id_finds_the_latest()
    {
        await StartAsync(configure: queue => queue.Shards = 3);
        List<IGossipJob<int>> jobs = [];
        foreach (var item in (string[])["a", "bb", "ccc"])
        {
            jobs.Add(await Cluster.RunAsync(Queues.EnqueueAsync<string, int>("work", item, Unique, Cancel)));
            await AdvanceAsync(1);
        }
        Assert.Equal("3", (await FindAsync("sync")).ResultJson);
        await EnqueueAsync("later", new() { Id = "sync", UniqueWhileActive = true, Delay = TimeSpan.FromDays(1) });

        await Cluster.RunAsync((await EnqueueAsync("next", new() { After = [jobs[0]] })).WaitAsync(Cancel));
        Assert.False(await Cluster.RunAsync(jobs[0].CancelAsync(Cancel)));
        foreach (var (index, job) in jobs.Index()) Assert.Equal(index + 1, await Cluster.RunAsync(job.ResultAsync(Cancel)));
        await AssertSuppressedAsync(JobState.Delayed);
    }

    [Fact]
    public async Task A_dead_letter_and_its_continuation_outlast_the_next_job_with_its_id()
    {
        var isFixed = false;
        await StartAsync((item, _, _) => item == "bad" && !isFixed ? throw new PermanentFailureException("no") : Task.CompletedTask);
        await EnqueueAsync("next", new() { Id = "next", After = [await EnqueueAsync("bad", Unique)] });
        await AdvanceAsync(1);

        Assert.False((await EnqueueAsync("good", Unique)).IsDuplicate);
        await AdvanceAsync(1);
        Assert.Equal(JobState.Succeeded, (await FindAsync("sync")).State);
        Assert.Equal(JobState.Blocked, (await FindAsync("next")).State);
        isFixed = true;
        Assert.True(await Cluster.RunAsync(Queues.RetryDeadLetterAsync("work", "sync", Cancel)));
        await AdvanceAsync(2);

        Assert.Equal(["bad", "good", "bad", "next"], Started);
    }

    [Fact]
    public async Task Two_restores_add_each_dead_letter_of_an_id_and_its_waiting_job_once()
    {
        await StartAsync((_, _, _) => throw new PermanentFailureException("no"));
        foreach (var item in (string[])["a", "b", "c"])
        {
            await EnqueueAsync(item, new() { Id = "sync", UniqueWhileActive = item != "a" });
            await AdvanceAsync(1);
        }
        await Cluster.RunAsync(Jobs.PauseQueueAsync("work", Cancel));
        await EnqueueAsync("good", Unique);
        using var file = new MemoryStream();
        await Cluster.RunAsync(Cluster.Hosts[0].Get<IGossipBackup>().WriteAsync(file, Cancel));
        await Cluster.DisposeAsync();

        await StartAsync();
        for (var i = 0; i < 2; i++)
            await Cluster.RunAsync(Cluster.Hosts[0].Get<IGossipBackup>().RestoreAsync(new MemoryStream(file.ToArray()), Cancel));

        var letters = await Cluster.RunAsync(Queues.GetDeadLettersAsync("work", Cancel).ToListAsync(Cancel).AsTask());
        Assert.Equal(["a", "b", "c"], letters.Select(letter => letter.Json.Trim('"')).Order(StringComparer.Ordinal));
        await AssertSuppressedAsync(JobState.Ready);
        await Cluster.RunAsync(Jobs.ResumeQueueAsync("work", Cancel));
        await AdvanceAsync(1);
        Assert.Single(Started, item => item == "good");
    }

    [Fact]
    public async Task A_batch_and_the_job_itself_add_no_second_one_until_it_is_cancelled()
    {
        IGossipJob? own = null;
        await StartAsync(async (item, context, stop) =>
        {
            own = await context.Services.GetRequiredService<IGossipQueues>().EnqueueAsync("work", item, Unique, stop);
            throw new PostponeJobException(TimeSpan.FromDays(1));
        });

        Assert.Single(await EnqueueManyAsync(5, _ => Unique), job => !job.IsDuplicate);
        await AdvanceAsync(1);
        Assert.True(own?.IsDuplicate);
        Assert.True(await Cluster.RunAsync(Queues.CancelAsync("work", "sync", Cancel)));
        Assert.False((await EnqueueAsync("again", Unique)).IsDuplicate);
        await Assert.ThrowsAsync<ArgumentException>(() => EnqueueAsync("no id", new() { UniqueWhileActive = true }));
    }

    async Task AssertSuppressedAsync(JobState state)
    {
        Assert.Equal(state, (await FindAsync("sync")).State);
        Assert.True((await EnqueueAsync("suppressed", Unique)).IsDuplicate);
    }
}
