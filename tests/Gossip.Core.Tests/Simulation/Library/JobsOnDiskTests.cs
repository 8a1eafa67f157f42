using Gossip.Core.Queues;
using Gossip.Core.Wire;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Priorities, keys, dependencies and schedules, with more of them than fit the hosts' memory.</summary>
public sealed class JobsOnDiskTests
{
    const int Memory = 20_000, Items = 400;

    readonly HostCluster cluster = HostCluster.Start(2, queueMemory: Memory);

    [Fact]
    public void Items_on_disk_start_by_priority()
    {
        static int PriorityOf(int id) => (id * 7919 % 11) - 5;
        Fill(id => new JobDetails { Priority = PriorityOf(id) });

        Assert.Equal(Enumerable.Range(0, Items).OrderByDescending(PriorityOf), RunAll().Select(item => int.Parse(item.Id)));
    }

    [Fact]
    public void Items_on_disk_keep_the_order_of_their_key_whatever_their_priority()
    {
        Fill(id => new JobDetails { OrderKey = $"{id % 7}", Priority = id });

        var started = RunAll().ConvertAll(item => int.Parse(item.Id));

        Assert.Equal(Enumerable.Range(0, Items).OrderBy(id => id % 7), started.OrderBy(id => id % 7));
    }

    [Fact]
    public void Items_on_disk_start_after_the_job_that_they_wait_for()
    {
        var parent = JobRef.Of(HostCluster.Queue, new QueueReply("parent", cluster.Enqueue(cluster.Nodes[0], "parent", delay: 20_000)));
        Fill(_ => new JobDetails { After = [parent] });

        var started = RunAll();

        Assert.Equal(("parent", Items + 1), (started[0].Id, started.Count));
    }

    [Fact]
    public void Schedules_on_disk_tick_once_each()
    {
        var at = cluster.Nodes[0].Now.Wall.ToDateTimeOffset().AddSeconds(20);
        var hourly = new Recurrence(new CronTiming($"{at.Second} {at.Minute} * * * *", default, "UTC"), default, HostCluster.Queue, "", 0);
        Fill(_ => new JobDetails { Recurrence = hourly }, ScheduleQueue.Name, QueueOperation.SetSchedule);
        Assert.Empty(cluster.Holders);

        cluster.Run(30);

        Assert.Equal(Items, HostCluster.StoreOf(cluster.Nodes[0])!.Backlog.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_schedule_that_was_added_a_year_ahead_ticks_once_the_clocks_are_right(bool isSetAgain)
    {
        var often = new Recurrence(new CronTiming("*/10 * * * * *", default, "UTC"), default, HostCluster.Queue, "", 0);
        var call = QueueCall.Of(QueueOperation.SetSchedule, "often") with { Details = new JobDetails { Recurrence = often } };
        foreach (var node in cluster.Nodes) node.Clock.StepUntilRestart(TimeSpan.FromDays(365));
        cluster.Run(30);
        var added = Assert.IsType<QueueReply>(cluster.Ask(cluster.Nodes[0], new CallQueue(ScheduleQueue.Name, call))).Result.Items[0];
        foreach (var node in cluster.Nodes) node.LosePower();
        foreach (var node in cluster.Nodes) node.Start();
        Assert.True(added.Details.Recurrence!.Next > cluster.Nodes[0].Now.Wall.UnixMilliseconds + 86_400_000);

        if (isSetAgain) cluster.Ask(cluster.Nodes[0], new CallQueue(ScheduleQueue.Name, call));
        cluster.Nodes[0].Ask(new ServeQueue(HostCluster.Queue, 16, QueuePolicy.Default), _ => { });
        cluster.Run(60);

        Assert.InRange(HostCluster.StoreOf(cluster.Nodes[0])!.Backlog.Count, 5, 7);
    }

    [Fact]
    public void Looking_at_a_queue_that_does_not_exist_leaves_its_homes_silent()
    {
        Assert.Empty(cluster.Call(cluster.Nodes[0], QueueCursor.Start.Call(QueueOperation.ListDead)).Items);
        cluster.Run(1);
        cluster.Sent.Clear();

        cluster.Run(60);

        Assert.DoesNotContain(cluster.Sent.Keys, sent => sent.Kind == MessageKind.QueuePush);
    }

    [Fact]
    public void A_unique_job_is_found_on_disk_among_the_dead_letters_of_its_id()
    {
        var node = cluster.Nodes[0];
        var unique = HostCluster.Item("sync", 0) with { Details = new() { IsUniqueWhileActive = true } };
        var dead = unique with { Operation = QueueOperation.Restore, IsDead = true };
        for (var job = 1UL; job <= 50; job++) cluster.Call(node, dead with { IdempotencyKey = job });
        var waiting = cluster.Call(node, unique with { Details = unique.Details with { Priority = -1 } });
        Fill(_ => JobDetails.None);
        Assert.Null(HostCluster.StoreOf(node)!.Index.Find(waiting.Key));

        var repeated = cluster.Call(node, unique);

        Assert.Equal((QueueStatus.Duplicate, waiting.Key), (repeated.Status, repeated.Key));
        Assert.Equal(QueueStatus.Duplicate, cluster.Call(node, dead with { IdempotencyKey = 1 }).Status);
        Assert.Equal(50, HostCluster.StoreOf(node)!.Dead.Count);
    }

    /// <summary>Ends with a power cut, so the hosts know only what their disks tell.</summary>
    void Fill(Func<int, JobDetails> details, string queue = HostCluster.Queue, QueueOperation operation = QueueOperation.Enqueue)
    {
        for (var id = 0; id < Items; id++)
            cluster.Nodes[0].Ask(
                new CallQueue(queue, HostCluster.Item($"{id}", 0) with { Operation = operation, Details = details(id) }), _ => { });
        cluster.Run(3);
        Assert.All(cluster.Nodes, node => Assert.InRange(node.Machine!.Library.Queues.StoreOf(queue)!.Index.BacklogBytes, 0, Memory));
        foreach (var node in cluster.Nodes) node.LosePower();
        foreach (var node in cluster.Nodes) node.Start();
        cluster.Run(8);
    }

    List<QueueItem> RunAll()
    {
        List<QueueItem> started = [];
        cluster.Serve(cluster.Nodes[0], started.Add);
        cluster.Run(30);
        return started;
    }
}
