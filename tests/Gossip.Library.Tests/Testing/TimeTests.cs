using System.Collections.Concurrent;
using System.Diagnostics;
using System.Threading.Channels;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests;

public class TimeTests
{
    readonly ConcurrentQueue<DateTimeOffset> times = [];

    [Fact]
    public async Task The_clock_waits_for_a_test_whose_cluster_was_started_by_a_fixture()
    {
        await using var cluster = await Task.Run(() => Clusters.StartAsync(_ => { }));
        var time = cluster.Hosts[0].Services.GetRequiredService<TimeProvider>();
        var before = time.GetUtcNow();

        var after = await cluster.RunAsync(Task.Run(() =>
        {
            for (var busy = Stopwatch.StartNew(); busy.ElapsedMilliseconds < 100;) Thread.SpinWait(100);
            return time.GetUtcNow();
        }));

        Assert.Equal(before, after);
    }

    [Fact]
    public async Task The_clock_waits_for_code_that_hops_between_threads()
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddWorkload("hopper", 1, async (context, stop) =>
        {
            using var timer = new PeriodicTimer(TimeSpan.FromMinutes(10), context.Time());
            while (await timer.WaitForNextTickAsync(stop).ConfigureAwait(false))
            {
                var channel = Channel.CreateUnbounded<int>();
                using var source = new CancellationTokenSource();
                source.Token.Register(() => channel.Writer.TryWrite(1));
                _ = Task.Run(source.CancelAsync, stop);
                await channel.Reader.ReadAsync(stop).ConfigureAwait(false);
                await Parallel.ForAsync(0, 4, stop, async (_, _) => await Task.Yield());
                times.Enqueue(context.Time().GetUtcNow());
            }
        }));

        await cluster.AdvanceAsync(TimeSpan.FromHours(10));

        Assert.Equal(60, times.Count);
        Assert.All(times.Zip(times.Skip(1)), pair => Assert.Equal(TimeSpan.FromMinutes(10), pair.Second - pair.First));
    }

    [Fact]
    public async Task The_clock_waits_for_code_that_the_test_unblocks()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddWorkload("gated", 1, async (context, stop) =>
        {
            await gate.Task;
            for (var i = 0; i < 100; i++) await Task.Yield();
            times.Enqueue(context.Time().GetUtcNow());
            await Clusters.Idle(stop);
        }));
        var opened = cluster.Now;

        gate.SetResult();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        Assert.Equal([opened], times);
    }

    [Fact]
    public async Task Code_that_blocks_its_thread_does_not_hold_the_clock()
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddWorkload("blocker", 1, (_, stop) =>
        {
            stop.WaitHandle.WaitOne();
            return Task.CompletedTask;
        }));

        await cluster.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Single(cluster.HostsRunning("blocker"));
    }

    [Fact]
    public async Task Work_outside_the_thread_pool_is_awaited_in_real_time()
    {
        await using var cluster = await Clusters.StartAsync(_ => { }, hosts: 1);
        var (before, time) = (cluster.Now, cluster.Hosts[0].Get<TimeProvider>());

        new Thread(() => times.Enqueue(time.GetUtcNow())).Start();
        await cluster.WaitUntilAsync(() => !times.IsEmpty);

        Assert.Equal([before], times);
    }

    [Fact]
    public async Task The_timers_of_a_paused_host_fire_when_it_resumes()
    {
        await using var cluster = await Clusters.StartAsync(_ => { });
        var host = cluster.Hosts[2];
        var delay = Task.Delay(TimeSpan.FromSeconds(1), host.Get<TimeProvider>());

        await host.PauseAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        Assert.False(delay.IsCompleted);

        await host.ResumeAsync();
        Assert.True(delay.IsCompleted);
    }

    [Fact]
    public async Task Skipping_idle_time_changes_no_restart_of_a_failing_workload()
    {
        async Task<TimeSpan[]> RestartsAsync(bool skips)
        {
            times.Clear();
            await using var cluster = await Clusters.StartAsync(gossip => gossip.AddWorkload("failing", 1, (context, _) =>
            {
                times.Enqueue(context.Time().GetUtcNow());
                throw new InvalidOperationException("no mail today");
            }), hosts: 1, new() { SkipIdleTime = skips });
            await cluster.AdvanceUntilAsync(() => !times.IsEmpty);
            await cluster.AdvanceToAsync(times.First().AddMinutes(21)); // the same span, whenever the first run began
            return [.. times.Zip(times.Skip(1), (first, second) => second - first)];
        }

        var exact = await RestartsAsync(skips: false);

        Assert.Contains(TimeSpan.FromMinutes(5), exact);
        Assert.Equal(exact, await RestartsAsync(skips: true));
    }

    [Fact]
    public async Task A_nightly_schedule_runs_on_time_through_a_failover()
    {
        ConcurrentQueue<ScheduleTick> ticks = [];
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddSchedule("report", "0 3 * * *", (tick, _) =>
        {
            ticks.Enqueue(tick);
            times.Enqueue(tick.Services.GetRequiredService<TimeProvider>().GetUtcNow());
            return Task.CompletedTask;
        }));

        await cluster.AdvanceAsync(TimeSpan.FromDays(1));
        await cluster[Assert.Single(ticks).Node].KillAsync();
        await cluster.AdvanceAsync(TimeSpan.FromDays(1));

        var first = new DateTimeOffset(2030, 1, 2, 3, 0, 0, TimeSpan.Zero);
        Assert.Equal([first, first.AddDays(1)], ticks.Select(tick => tick.ScheduledAt));
        Assert.Equal(2, ticks.DistinctBy(tick => tick.Node).Count());
        Assert.All(ticks.Zip(times), run => Assert.Equal(run.First.ScheduledAt, run.Second, TimeSpan.FromMilliseconds(100)));
    }

    [Fact]
    public async Task Skipping_stops_for_a_delayed_item_and_a_lock_timeout_but_loses_no_lock()
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddQueue<int>("reminders", (_, context, _) =>
        {
            times.Enqueue(context.Services.GetRequiredService<TimeProvider>().GetUtcNow());
            return Task.CompletedTask;
        }));
        var held = await cluster.RunAsync(cluster.Hosts[0].Get<IGossipLocks>().AcquireAsync("invoice"));
        var (start, delay) = (cluster.Now, TimeSpan.FromHours(7));
        var waiting = cluster.Hosts[1].Get<IGossipLocks>().AcquireAsync("invoice", TimeSpan.FromHours(2));
        await cluster.RunAsync(cluster.Hosts[2].Get<IGossipQueues>().EnqueueAsync("reminders", 1, new EnqueueOptions { Delay = delay }));

        await cluster.AdvanceUntilAsync(() => waiting.IsFaulted, TimeSpan.FromDays(1));
        Assert.Equal(start.AddHours(2), cluster.Now, TimeSpan.FromSeconds(1));
        await cluster.AdvanceAsync(TimeSpan.FromDays(1));

        Assert.Equal(start + delay, Assert.Single(times), TimeSpan.FromSeconds(1));
        Assert.False(held.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_year_passes_without_a_member_being_suspected_or_a_replica_moving()
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddWorkload("mailer", 3, (context, stop) =>
        {
            times.Enqueue(context.Time().GetUtcNow());
            return Clusters.Idle(stop);
        }));
        var (starts, end) = (times.Count, cluster.Now.AddYears(1));

        await cluster.AdvanceToAsync(end);

        Assert.Equal(end, cluster.Hosts[0].Get<TimeProvider>().GetUtcNow());
        Assert.Equal(starts, times.Count);
        Assert.All((await cluster.Hosts[0].Get<IGossip>().LookAsync()).Members, member => Assert.Equal(MemberHealth.Alive, member.Health));
    }
}
