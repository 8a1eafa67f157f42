namespace Gossip.Testing.Tests.Jobs;

public sealed class JobScheduleTests : JobTest
{
    const string Name = "Report for Müller/7";

    [Fact]
    public async Task A_schedule_is_added_changed_paused_triggered_and_removed()
    {
        await StartAsync((item, _, _) => item == "bad" ? throw new PermanentFailureException("no") : Task.CompletedTask);
        await ScheduleAsync("0 3 * * *", "bad");
        await AdvanceDayAsync();
        await ScheduleAsync("0 4 * * *", "good");
        await AdvanceDayAsync();
        Assert.True(await Cluster.RunAsync(Jobs.PauseScheduleAsync(Name, Cancel)));
        Assert.True((await ScheduleAsync("0 4 * * *", "later")).IsPaused);
        await AdvanceDayAsync();
        Assert.NotNull(await Cluster.RunAsync(Jobs.TriggerScheduleAsync(Name, Cancel)));
        Assert.True(await Cluster.RunAsync(Jobs.ResumeScheduleAsync(Name, Cancel)));
        await AdvanceDayAsync();

        var schedule = Assert.Single((await Cluster.RunAsync(Jobs.ListSchedulesAsync(new JobQuery { Search = "müller" }, Cancel))).Items);
        Assert.Equal(
            [JobState.Succeeded, JobState.Succeeded, JobState.Succeeded, JobState.Failed], schedule.RecentRuns.Select(run => run.State));
        Assert.True(await Cluster.RunAsync(Jobs.RemoveScheduleAsync(Name, Cancel)));
        await AdvanceDayAsync();

        Assert.Equal(["bad 02 03", "good 03 04", "later 04 12", "later 05 04"], Runs.Select(run => $"{run.Item} {run.At:dd HH}"));
        Assert.Null(await Cluster.RunAsync(Jobs.FindScheduleAsync(Name, Cancel)));
        Assert.False(await Cluster.RunAsync(Jobs.PauseScheduleAsync(Name, Cancel)));
        Assert.Empty((await ScheduleAsync("0 3 * * *", "again")).RecentRuns);
    }

    [Fact]
    public async Task Each_tick_is_enqueued_once_through_crashes_and_a_deploy()
    {
        List<string> ids = [];
        await StartAsync((_, context, _) =>
        {
            lock (ids) ids.Add(context.Id);
            return Task.CompletedTask;
        });
        var first = (await ScheduleAsync("*/2 * * * * *", "tick")).NextRun!.Value;
        foreach (var host in Cluster.Hosts)
        {
            await host.KillAsync();
            await AdvanceAsync(7);
            await host.RestartAsync(loseDisk: true);
            await AdvanceAsync(7);
        }
        await DeployAsync();
        await AdvanceAsync(10);

        var schedule = await Cluster.RunAsync(Jobs.FindScheduleAsync(Name, Cancel));
        Assert.Equal(10, schedule!.RecentRuns.Count);
        Assert.True(schedule.NextRun > Cluster.Now);
        var ticks = Enumerable.Range(0, (int)(schedule.NextRun!.Value - first).TotalSeconds / 2);
        Assert.Equal(ticks.Select(tick => $"{Name}@{first.AddSeconds(2 * tick):s}Z"), ids.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(MissedTicks.RunOnce, 1)]
    [InlineData(MissedTicks.Skip, 0)]
    [InlineData(MissedTicks.RunAll, 3)]
    public async Task Ticks_that_were_missed_while_all_hosts_were_down_follow_the_option(MissedTicks missed, int runs)
    {
        await StartAsync();
        await ScheduleAsync("0 * * * *", "tick", new JobScheduleOptions { MissedTicks = missed });
        foreach (var host in Cluster.Hosts) await host.KillAsync();
        await Cluster.AdvanceAsync(TimeSpan.FromHours(3.5));

        foreach (var host in Cluster.Hosts) await host.RestartAsync();
        await ScheduleAsync("0 * * * *", "tick", new JobScheduleOptions { MissedTicks = missed });
        await AdvanceAsync(20);

        Assert.Equal(runs, Runs.Count);
    }

    [Fact]
    public async Task After_a_partition_the_later_change_wins_over_ticks_and_a_name_exists_once()
    {
        await StartAsync();
        await ScheduleAsync("*/20 * * * * *", "tick");
        await Cluster.PartitionAsync(Cluster.Hosts[0]);
        await AdvanceAsync(30);
        await Cluster.RunAsync(Jobs.ScheduleAsync("twin", "0 3 * * *", "work", "earlier", Cancel));
        await Cluster.RunAsync(Jobs.PauseScheduleAsync(Name, Cancel));
        await AdvanceAsync(400);
        await Cluster.RunAsync(Cluster.Hosts[0].Get<IGossipJobs>().ScheduleAsync("twin", "0 4 * * *", "work", "later", Cancel));

        await Cluster.HealAsync();
        await AdvanceAsync(60);
        Runs.Clear();
        await AdvanceDayAsync();

        Assert.Equal(["later"], Started);
    }

    [Fact]
    public async Task A_tick_that_its_queue_rejects_is_shown_and_tried_again()
    {
        await StartAsync(configure: queue => queue.MaxBacklog = 1);
        var blocker = await EnqueueAsync("blocker", new EnqueueOptions { Delay = TimeSpan.FromDays(1) });
        await Cluster.AdvanceToAsync((await ScheduleAsync("0 * * * *", "tick")).NextRun!.Value.AddSeconds(5));
        Assert.Contains("MaxBacklog", (await Cluster.RunAsync(Jobs.FindScheduleAsync(Name, Cancel)))!.Error);

        await Cluster.RunAsync(blocker.CancelAsync(Cancel));
        await AdvanceAsync(10);

        Assert.Equal(["tick"], Started);
        Assert.Null((await Cluster.RunAsync(Jobs.FindScheduleAsync(Name, Cancel)))!.Error);
    }

    [Fact]
    public async Task Expressions_are_read_in_their_dialect_and_bad_ones_are_rejected()
    {
        await StartAsync();
        var custom = new JobScheduleOptions { TimeZone = TimeZoneInfo.CreateCustomTimeZone("Ours", TimeSpan.FromHours(1), "", "") };

        var monday = await ScheduleAsync("0 0 9 ? * 2", "", new JobScheduleOptions { Dialect = CronDialect.Quartz });

        Assert.Equal(DayOfWeek.Monday, monday.NextRun?.DayOfWeek);
        Assert.Null((await ScheduleAsync("0 0 31 2 *", "")).NextRun);
        Assert.Contains("daily", (await Assert.ThrowsAsync<ArgumentException>(() => ScheduleAsync("daily", ""))).Message);
        Assert.Contains("Ours", (await Assert.ThrowsAsync<ArgumentException>(() => ScheduleAsync("@daily", "", custom))).Message);
    }

    [Fact]
    public async Task A_backup_keeps_schedules_pauses_keys_priorities_and_dependencies()
    {
        await StartAsync();
        await Cluster.RunAsync(Jobs.PauseQueueAsync("work", Cancel));
        await ScheduleAsync("0 3 * * *", "tick");
        await EnqueueAsync("first", new EnqueueOptions { Key = "k" });
        var second = await EnqueueAsync("second", new EnqueueOptions { Key = "k", Priority = 5 });
        await EnqueueAsync("child", new EnqueueOptions { After = [second] }, "other");
        await EnqueueAsync("urgent", new EnqueueOptions { Priority = 1 });
        using var backup = new MemoryStream();
        await Cluster.RunAsync(Cluster.Hosts[0].Get<IGossipBackup>().WriteAsync(backup, Cancel));
        await Cluster.DisposeAsync();

        await StartAsync(configure: queue => queue.LimitConcurrency(1));
        backup.Position = 0;
        Assert.Equal(
            new BackupSummary(4, 1, 0), await Cluster.RunAsync(Cluster.Hosts[0].Get<IGossipBackup>().RestoreAsync(backup, Cancel)));
        await AdvanceAsync(10);
        Assert.Empty(Runs);
        await Cluster.RunAsync(Jobs.ResumeQueueAsync("work", Cancel));
        await AdvanceDayAsync();

        Assert.Equal(["urgent", "first", "second", "child", "tick"], Started);
    }

    Task<JobSchedule> ScheduleAsync(string cron, string item, JobScheduleOptions? options = null) =>
        Cluster.RunAsync(Jobs.ScheduleAsync(Name, cron, "work", item, options ?? new(), Cancel));

    Task AdvanceDayAsync() => Cluster.AdvanceAsync(TimeSpan.FromDays(1));
}
