using System.Collections.Concurrent;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.Testing.Tests;

public class ScheduleTests
{
    readonly ConcurrentQueue<(ScheduleTick Tick, DateTimeOffset At)> runs = [];

    Task RecordAsync(ScheduleTick tick, CancellationToken stop)
    {
        runs.Enqueue((tick, tick.Services.GetRequiredService<TimeProvider>().GetUtcNow()));
        return Task.CompletedTask;
    }

    [Fact]
    public async Task With_default_options_no_tick_is_lost_or_over_three_seconds_late_when_its_host_dies()
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddSchedule("poll", "* * * * * *", RecordAsync));
        await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(500));
        var killedAt = cluster.Now;

        await cluster[runs.Last().Tick.Node].KillAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        var after = runs.Where(run => run.Tick.ScheduledAt > killedAt).ToArray();
        Assert.Equal(Enumerable.Range(0, 20).Select(index => killedAt.AddSeconds(index + 0.5)), after.Select(run => run.Tick.ScheduledAt));
        Assert.All(after, run => Assert.InRange(run.At - run.Tick.ScheduledAt, TimeSpan.Zero, TimeSpan.FromSeconds(3)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_interrupted_tick_runs_again_with_the_same_id(bool crashes)
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddSchedule("report", "1 * * * *", async (tick, stop) =>
        {
            await RecordAsync(tick, stop);
            if (tick.Attempt == 1) await Clusters.Idle(stop);
        }));
        await cluster.AdvanceUntilAsync(() => !runs.IsEmpty, TimeSpan.FromMinutes(2));
        var host = cluster[runs.Single().Tick.Node];

        await (crashes ? host.KillAsync() : host.StopAsync());
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(crashes ? 17 : 2));

        Assert.Equal([1, 2], runs.Select(run => run.Tick.Attempt));
        Assert.All(runs, run => Assert.Equal("report@2030-01-01T12:01:00.000Z", run.Tick.Id));
    }

    [Fact]
    public async Task Any_host_triggers_a_schedule_and_sees_its_last_and_next_run()
    {
        var zone = TimeZoneInfo.CreateCustomTimeZone("east", TimeSpan.FromHours(2), "east", "east");
        await using var cluster = await TestCluster.StartAsync(3, (host, services) => services.AddGossip(gossip =>
        {
            if (host.Index > 0) gossip.AddSchedule<FailingReport>("report", "0 3 * * *", schedule => schedule.TimeZone = zone);
        }));
        var schedules = cluster.Hosts[0].Get<IGossipSchedules>();

        var id = await cluster.RunAsync(schedules.TriggerAsync("report"));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

        var status = await cluster.RunAsync(schedules.GetStatusAsync("report"));
        Assert.Equal((id, 1, "IOException: 02:00:00 True"), (status.LastRun!.Id, status.LastRun.Attempt, status.LastRun.Error));
        Assert.Equal(new DateTimeOffset(2030, 1, 2, 1, 0, 0, TimeSpan.Zero), status.NextRun);
        Assert.Empty(status.Running);
        await Assert.ThrowsAsync<GossipRefusedException>(() => cluster.RunAsync(schedules.TriggerAsync("typo")));
    }

    [Fact]
    public async Task The_start_logs_next_runs_and_ambiguity_and_a_schedule_that_never_occurs_can_be_triggered()
    {
        using var log = new WorkLog();
        await using var cluster = await Clusters.StartAsync(gossip => gossip
            .AddSchedule("never", "0 0 31 2 *", RecordAsync)
            .AddSchedule("unsure", "0 0 9 ? * 2", RecordAsync)
            .AddSchedule("quartz", "0 0 9 ? * 2", RecordAsync, schedule => schedule.Dialect = CronDialect.Quartz), hosts: 1, log.Options);

        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipSchedules>().TriggerAsync("never"));
        await cluster.AdvanceUntilAsync(() => !runs.IsEmpty);

        Assert.True(log.Has("schedule never", "only when it is triggered"));
        Assert.True(log.Has("Warning", "schedule unsure", "'0 0 9 ? * 2'"));
        Assert.True(log.Has("schedule quartz", "Mon 2030-01-07 09:00:00 +00:00, Mon 2030-01-14"));
        Assert.False(log.Has("Warning", "schedule quartz"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_pause_outlasts_a_deployment_and_its_ticks_are_not_made_up_for(int caller)
    {
        await using var cluster = await TestCluster.StartAsync(3, (host, services) => services.AddGossip(gossip =>
        {
            if (host.Index > 0) gossip.AddSchedule("report", "30 * * * *", RecordAsync, its => its.MissedTicks = MissedTicks.RunAll);
        }));
        var schedules = cluster.Hosts[caller].Get<IGossipSchedules>();

        await cluster.RunAsync(schedules.PauseAsync("report"));
        Assert.True(await cluster.RunAsync(schedules.GetStatusAsync("report")) is { IsPaused: true, NextRun: null });
        await cluster.Hosts[2].RestartAsync();
        var triggered = await cluster.RunAsync(schedules.TriggerAsync("report"));
        await cluster.AdvanceAsync(TimeSpan.FromHours(2));
        await cluster.RunAsync(schedules.ResumeAsync("report"));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
        Assert.True(await cluster.RunAsync(schedules.GetStatusAsync("report")) is { IsPaused: false, NextRun.Hour: 14 });
        await cluster.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Equal([triggered, "report@2030-01-01T14:30:00.000Z"], runs.Select(run => run.Tick.Id));
        await Assert.ThrowsAsync<GossipRefusedException>(() => cluster.RunAsync(schedules.PauseAsync("typo")));
    }

    [Fact]
    public async Task The_last_ten_runs_are_kept_however_long_their_errors_are()
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddSchedule("poll", "* * * * * *", async (tick, stop) =>
        {
            await RecordAsync(tick, stop);
            throw new IOException(new string('<', 5000));
        }));
        await cluster.AdvanceUntilAsync(() => runs.Count > 12);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(0.5));

        var status = await cluster.RunAsync(cluster[runs.Last().Tick.Node].Get<IGossipSchedules>().GetStatusAsync("poll"));

        Assert.Equal(runs.Reverse().Take(10).Select(run => run.Tick.Id), status.RecentRuns.Select(run => run.Id));
        Assert.All(status.RecentRuns, run => Assert.StartsWith("IOException: <<<", run.Error));
    }

    [Fact]
    public async Task Of_a_flood_of_triggers_each_runs_or_is_rejected()
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddSchedule("report", "@yearly", RecordAsync));
        Task<string>[] calls =
            [.. Enumerable.Range(0, 400).Select(index => cluster.Hosts[index / 300].Get<IGossipSchedules>().TriggerAsync("report"))];

        await cluster.AdvanceUntilAsync(() => calls.All(call => call.IsCompleted));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        var accepted = calls.Where(call => call.IsCompletedSuccessfully).Select(call => call.Result).ToArray();
        Assert.InRange(accepted.Length, 64, 400);
        Assert.Subset(runs.Select(run => run.Tick.Id).ToHashSet(), accepted.ToHashSet());
        Assert.Distinct(accepted);
        Assert.All(calls.Where(call => call.IsFaulted), call => Assert.IsType<GossipRefusedException>(call.Exception!.InnerException));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 4)]
    public async Task Runs_overlap_only_if_that_is_allowed(bool allowOverlap, int expected)
    {
        var (running, most) = (0, 0);
        var interval = TimeSpan.FromSeconds(2);
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddSchedule("slow", interval, async (tick, stop) =>
        {
            Interlocked.Increment(ref running);
            await Task.Delay(TimeSpan.FromSeconds(7), tick.Services.GetRequiredService<TimeProvider>(), stop);
            Interlocked.Decrement(ref running);
        }, schedule => schedule.AllowOverlap = allowOverlap));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10.5));

        for (var second = 0; second < 10; second++, await cluster.AdvanceAsync(TimeSpan.FromSeconds(1))) most = Math.Max(most, running);

        Assert.Equal(expected, most);
    }

    [Theory]
    [InlineData(MissedTicks.RunOnce, 15)]
    [InlineData(MissedTicks.RunAll, 13, 14, 15)]
    [InlineData(MissedTicks.Skip)]
    public async Task Ticks_while_all_hosts_were_down_follow_the_policy(MissedTicks policy, params int[] hours)
    {
        await using var cluster = await Clusters.StartAsync(
            gossip => gossip.AddSchedule("hourly", "@hourly", RecordAsync, schedule => schedule.MissedTicks = policy).DataFolder = "data");
        runs.Clear();

        foreach (var host in cluster.Hosts) await host.KillAsync();
        await cluster.AdvanceAsync(TimeSpan.FromHours(3.5));
        foreach (var host in cluster.Hosts) await host.RestartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(hours, runs.Select(run => run.Tick.ScheduledAt.Hour));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public async Task In_a_partition_the_minority_runs_ticks_only_if_it_opted_out(bool requireMajority, int sides)
    {
        await using var cluster = await Clusters.StartAsync(
            gossip => gossip.AddSchedule("poll", "1 * * * *", RecordAsync, schedule => schedule.RequireMajority = requireMajority),
            hosts: 5);

        await cluster.PartitionAsync(cluster.Hosts[0], cluster.Hosts[1]);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));
        await cluster.HealAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));

        Assert.Equal(sides, runs.Count);
        Assert.Single(runs, run => cluster[run.Tick.Node].Index >= 2);
    }

    [Theory]
    [InlineData("report", "0 3 * *", "is not a cron expression")]
    [InlineData("report", "", "is not a cron expression")]
    [InlineData("report", "0 0 9 ? * 2 *", "set Dialect to CronDialect.Quartz")]
    [InlineData("Daily Report", "@daily", "not a DNS label")]
    public void A_bad_declaration_is_named(string name, string cron, string message)
    {
        var result = new GossipOptionsCheck().Validate(Options.DefaultName, new GossipOptions().AddSchedule(name, cron, RecordAsync));

        Assert.Contains(result.Failures!, failure => failure.StartsWith($"Schedules: '{name}'") && failure.Contains(message));
    }

    sealed class FailingReport : IScheduledJob
    {
        public Task RunAsync(ScheduleTick tick, CancellationToken stop) =>
            throw new IOException($"{tick.ScheduledAt.Offset} {tick.IsTriggered}");
    }
}
