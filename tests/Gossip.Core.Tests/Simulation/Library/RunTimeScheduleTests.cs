using Gossip.Core.Queues;
using Gossip.Core.Requests;
using Gossip.Core.Schedules;

namespace Gossip.Simulation.Tests.Library;

public sealed class RunTimeScheduleTests
{
    static readonly Recurrence EverySecond = new(new CronTiming("* * * * * *", default, "UTC"), default, HostCluster.Queue, "", 0);

    readonly JobCluster cluster = new(3);

    [Fact]
    public void Schedules_tick_and_change_after_scaling_to_one_host()
    {
        Begin(EverySecond);
        foreach (var node in cluster.Nodes[1..]) cluster.Stop(node);
        cluster.Started.Clear();

        cluster.Run(60);

        Assert.InRange(cluster.Started.Count, 59, 62);
        Assert.Equal(QueueStatus.Done, cluster.Call(cluster.Nodes[0], QueueOperation.Cancel, "report", ScheduleQueue.Name).Status);
    }

    [Theory]
    [InlineData(true, 8, 0)]
    [InlineData(true, 100, 1)]
    [InlineData(true, 200, 1)]
    [InlineData(false, 8, 0)]
    [InlineData(false, 8, 1)]
    [InlineData(false, 200, 1)]
    public void A_host_that_sets_a_schedule_before_it_joins_does_not_undo_its_pause(bool isNew, int late, int priority)
    {
        Begin(EverySecond);
        var host = cluster.Nodes[2];
        host.LosePower();
        if (isNew) host.LoseDisk();
        cluster.Call(cluster.Nodes[0], QueueOperation.PauseSchedule, "report", ScheduleQueue.Name);
        cluster.Run(15);
        cluster.Started.Clear();

        cluster.CutOff(host);
        cluster.Serve(host);
        cluster.SetSchedule(host, EverySecond with { Priority = priority });
        cluster.Run(late);
        cluster.Heal();
        cluster.Run(40);
        if (late > 180) cluster.Started.Clear(); // It has taken itself for the only survivor.
        cluster.Run(10);

        Assert.Empty(cluster.Started);
        var schedule = Assert.Single(cluster.Call(host, QueueOperation.List, "", ScheduleQueue.Name).Items).Details.Recurrence!;
        Assert.True(schedule.IsPaused);
        Assert.Equal(priority, schedule.Priority);
    }

    [Theory, InlineData("", false, 1), InlineData("key", false, 1), InlineData("key", true, 40)]
    public void Ticks_pile_up_in_a_paused_queue_only_if_all_must_run(string key, bool runsAll, int waiting)
    {
        Begin(EverySecond with { OrderKey = key, Missed = runsAll ? MissedTickRule.RunAll : MissedTickRule.RunOnce });

        cluster.Hosts.Ask(cluster.Owner, new CreateObject(QueuePause.NameOf(HostCluster.Queue), "v1", [QueuePause.ToField(true)]));
        cluster.Run(40);

        Assert.Equal(waiting, HostCluster.StoreOf(cluster.Owner)!.Counts.Total.Waiting);
    }

    [Theory, InlineData("", QueueLimits.KeptRuns), InlineData("key", 1)]
    public void Ticks_do_not_pile_up_behind_slow_jobs(string key, int maxWaiting)
    {
        cluster.Handlers = [cluster.Handlers[0] with { Concurrency = 1 }];
        cluster.Seconds = _ => 10;
        Begin(EverySecond with { OrderKey = key });

        cluster.Run(100);

        Assert.InRange(HostCluster.StoreOf(cluster.Owner)!.Counts.Total.Waiting, 1, maxWaiting);
        Assert.InRange(cluster.Ended.Count, 10, 33);
    }

    void Begin(Recurrence schedule)
    {
        cluster.Serve(cluster.Nodes);
        cluster.SetSchedule(cluster.Nodes[0], schedule);
        cluster.Run(5.5);
        Assert.NotEmpty(cluster.Started);
    }
}
