namespace Gossip.Testing.Tests.Jobs;

public sealed class JobApiTests
{
    [Fact]
    public async Task Timeouts_limits_keys_dependencies_schedules_and_pauses_work_together()
    {
        await using var cluster = await Clusters.StartAsync(gossip =>
            gossip.AddQueue<string, int>("measure", (item, context, stop) => Task.FromResult(item.Length), queue =>
            {
                queue.Timeout = TimeSpan.FromMinutes(5);
                queue.LimitRate(100, per: TimeSpan.FromSeconds(1));
            }));
        var jobs = cluster.Hosts[1].Get<IGossipJobs>();

        await cluster.RunAsync(UseAsync(cluster.Hosts[0].Get<IGossipQueues>(), jobs));
        await cluster.AdvanceAsync(TimeSpan.FromDays(1));

        var schedule = await cluster.RunAsync(jobs.FindScheduleAsync("report-7", TestContext.Current.CancellationToken));
        Assert.Equal(JobState.Ready, Assert.Single(schedule!.RecentRuns).State);
    }

    static async Task UseAsync(IGossipQueues queues, IGossipJobs jobs)
    {
        var first = await queues.EnqueueAsync<string, int>("measure", "a", new EnqueueOptions { Key = "customer-7", Priority = 1 });
        var next = await queues.EnqueueAsync<string, int>("measure", "bc", new EnqueueOptions { After = [first] });
        Assert.Equal(2, await next.ResultAsync());

        var found = await jobs.FindAsync("measure", first.Id);
        Assert.Equal((JobState.Succeeded, 1), (found!.State, found.Attempts.Count));
        await jobs.ScheduleAsync("report-7", "0 3 * * *", "measure", "payload");
        await jobs.PauseQueueAsync("measure");
    }
}
