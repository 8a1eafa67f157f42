namespace Gossip.Testing.Tests.Jobs;

public sealed class JobOrderTests : JobTest
{
    [Fact]
    public async Task A_pause_outlives_a_deploy_and_then_jobs_start_by_priority()
    {
        await StartAsync(configure: queue => queue.LimitConcurrency(1));
        await Cluster.RunAsync(Jobs.PauseQueueAsync("work", Cancel));
        await EnqueueAsync("low", new EnqueueOptions { Priority = -100_000 });
        await EnqueueAsync("first");
        await EnqueueAsync("second");
        await EnqueueAsync("high", new EnqueueOptions { Priority = 1 });
        await EnqueueAsync("due", new EnqueueOptions { Priority = 100_000, Delay = TimeSpan.FromSeconds(1) });
        await EnqueueAsync("not due", new EnqueueOptions { Priority = 9, Delay = TimeSpan.FromHours(1) });
        await DeployAsync();
        await AdvanceAsync(2);
        Assert.Empty(Runs);

        await Cluster.RunAsync(Jobs.ResumeQueueAsync("work", Cancel));
        await AdvanceAsync(2);

        Assert.Equal(["due", "high", "first", "second", "low"], Started);
    }

    [Fact]
    public async Task A_retry_holds_up_its_key_and_so_does_a_cancelled_handler_until_it_returns()
    {
        await StartAsync((item, context, _) => item switch
        {
            "flaky" when context.Attempt == 1 => throw new IOException(),
            "bad" => throw new PermanentFailureException("no"),
            _ => Work(context, 3, CancellationToken.None),
        });
        foreach (var (priority, item) in new[] { "stubborn", "flaky", "unwanted", "bad", "last" }.Index())
            await EnqueueAsync(item, new EnqueueOptions { Id = item, Key = "customer", Priority = priority });
        await EnqueueAsync("free", new EnqueueOptions { Key = "another" });
        Assert.Equal(JobState.Blocked, (await FindAsync("last")).State);

        await Cluster.RunAsync(Queues.CancelAsync("work", "stubborn", Cancel));
        await Cluster.RunAsync(Queues.CancelAsync("work", "unwanted", Cancel));
        await AdvanceAsync(15);

        Assert.Equal(["stubborn", "free", "flaky", "flaky", "bad", "last"], Started);
        Assert.Equal(1, MostAtOnce(Runs.Where(run => run.Item != "free")));
    }

    [Fact]
    public async Task A_cancelled_handler_keeps_its_key_when_the_owner_changes()
    {
        await StartAsync((_, context, _) => Work(context, 100, CancellationToken.None));
        var stubborn = await EnqueueAsync("stubborn", new EnqueueOptions { Key = "customer" });
        await EnqueueAsync("next", new EnqueueOptions { Key = "customer" });
        await Cluster.RunAsync(stubborn.CancelAsync(Cancel));

        foreach (var other in Cluster.Hosts.Where(host => host.Name != Runs.First().Node).ToArray())
        {
            await Cluster.AddHostAsync();
            await other.StopAsync();
        }
        await AdvanceAsync(110);

        Assert.Equal((2, 1), (Runs.Count, MostAtOnce(Runs)));
    }

    [Fact]
    public async Task The_concurrency_limit_holds_for_the_cluster_through_a_deploy()
    {
        await StartAsync((_, context, stop) => Work(context, 1, stop), queue => queue.LimitConcurrency(4));
        await EnqueueManyAsync(60);

        await DeployAsync();
        await AdvanceAsync(20);

        Assert.Equal((60, 4), (Runs.Count, MostAtOnce(Runs)));
    }

    [Theory]
    [InlineData(20, 1)]
    [InlineData(2, 7200)]
    public async Task The_rate_limit_holds_in_every_window_through_a_deploy(int starts, int seconds)
    {
        await StartAsync(configure: queue => queue.LimitRate(starts, per: TimeSpan.FromSeconds(seconds)));
        await EnqueueManyAsync(4 * starts);

        await DeployAsync();
        await AdvanceAsync(4.2 * seconds);

        var times = Runs.Select(run => run.At).Order().ToArray();
        Assert.Equal(4 * starts, times.Length);
        Assert.All(times.Zip(times[starts..]), pair => Assert.True((pair.Second - pair.First).TotalSeconds >= seconds));
    }

    [Fact]
    public async Task Without_RequireMajority_each_side_keeps_keys_and_limits_by_itself_and_the_heal_merges_them()
    {
        await StartAsync((_, context, stop) => Work(context, 10, stop), queue => queue.LimitConcurrency(1).RequireMajority = false);
        await Cluster.PartitionAsync(Cluster.Hosts[0]);
        await AdvanceAsync(30);
        foreach (var side in Cluster.Hosts.Take(2))
            await Cluster.RunAsync(side.Get<IGossipQueues>().EnqueueManyAsync(
                "work", Enumerable.Range(0, 8).Select(number => $"{side.Name} {number}"), _ => new() { Key = "one" }, Cancel));
        await AdvanceAsync(5);
        Assert.Equal(2, Runs.Count);

        await Cluster.HealAsync();
        var merged = Cluster.Now.AddSeconds(40);
        await AdvanceAsync(200);

        Assert.Equal(16, Started.Distinct().Count());
        Assert.Equal(1, MostAtOnce(Runs.Where(run => run.At > merged)));
        Assert.All(Started.GroupBy(item => item[..6]), side => Assert.Equal(side.Order(), side));
    }

    [Fact]
    public async Task A_job_waits_for_jobs_of_any_queue_through_a_dead_letter_and_a_deploy()
    {
        var isFixed = false;
        await StartAsync((item, _, _) => item == "bad" && !isFixed ? throw new PermanentFailureException("no") : Task.CompletedTask);
        IGossipJob[] parents = [await EnqueueAsync("good"), await EnqueueAsync("bad", queue: "other")];
        var child = await EnqueueAsync("child", new EnqueueOptions { After = parents });
        await EnqueueAsync("grandchild", new EnqueueOptions { After = [child] });
        await DeployAsync();
        await AdvanceAsync(7200);
        Assert.Equal(["other/bad"], (await FindAsync(child.Id)).WaitsFor);

        isFixed = true;
        await Cluster.RunAsync(Jobs.RetryAsync("other", "bad", Cancel));
        await AdvanceAsync(1);

        Assert.Equal(["good", "bad", "bad", "child", "grandchild"], Started);
    }

    [Fact]
    public async Task A_job_does_not_run_after_one_that_was_cancelled_or_whose_outcome_is_unknown()
    {
        await StartAsync();
        var (forgotten, awaited) = (await EnqueueAsync("forgotten"), await EnqueueAsync("awaited"));
        await Cluster.RunAsync(awaited.WaitAsync(Cancel));
        var parent = await EnqueueAsync("parent", new EnqueueOptions { Id = "parent", Delay = TimeSpan.FromDays(1) });
        await AdvanceAsync(7200);
        foreach (var job in new[] { forgotten, awaited, parent })
            await EnqueueAsync($"after {job.Id}", new EnqueueOptions { Id = $"after {job.Id}", After = [job] });

        await Cluster.RunAsync(parent.CancelAsync(Cancel));
        await AdvanceAsync(1);

        var cancelled = await FindAsync("after parent");
        Assert.Equal((JobState.Cancelled, "it waited for work/parent, which was cancelled"), (cancelled.State, cancelled.Error));
        Assert.Equal(JobState.Failed, (await FindAsync("after forgotten")).State);
        await Cluster.RunAsync(Jobs.RetryAsync("work", "after forgotten", Cancel));
        await AdvanceAsync(1);
        Assert.Equal(["forgotten", "awaited", "after awaited", "after forgotten"], Started);
    }

    [Fact]
    public async Task One_invalid_item_keeps_all_of_a_batch_out()
    {
        await StartAsync();

        await Assert.ThrowsAsync<ArgumentException>(() => EnqueueManyAsync(5, item => new() { Key = item == "004" ? "" : item }));
        await AdvanceAsync(1);

        Assert.Empty(Runs);
    }

    static int MostAtOnce(IEnumerable<Run> runs) => runs.Max(run => runs.Count(other => other.At <= run.At && !(other.EndedAt <= run.At)));
}
