using Gossip.Core.Queues;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Two queues on the same hosts. The first letter of an item's id names its queue.</summary>
public sealed class SharedHostTests
{
    static readonly ServeQueue A = new("a", 16, QueuePolicy.Default), B = A with { Queue = "b" };

    [Theory, InlineData(1), InlineData(3)]
    public void Two_kills_neither_slow_sound_jobs_nor_stop_another_queue(int hosts)
    {
        var cluster = new JobCluster(hosts) { Handlers = [A, B], Seconds = _ => 20 };
        cluster.Serve(cluster.Nodes);
        Enqueue(cluster, "a", 16);
        for (var kill = 0; kill < 2; kill++)
        {
            cluster.Run(7); // interrupted jobs start again after about 5 s
            foreach (var node in cluster.Nodes) node.Kill();
            cluster.Serve(cluster.Nodes);
        }
        cluster.Run(5);

        Enqueue(cluster, "b", 1);
        cluster.Run(20.5);

        Assert.Equal((3 * 16) + 1, cluster.Started.Count);
        Assert.Equal(17, cluster.Ended.Count);
    }

    [Theory, InlineData(1, 1), InlineData(1, 6), InlineData(3, 4)]
    public void One_limit_covers_all_queues_of_a_host_and_they_share_it(int hosts, int limit)
    {
        var cluster = new JobCluster(hosts) { Handlers = [A, B] };
        var peak = 0;
        cluster.Seconds = _ =>
        {
            peak = Math.Max(peak, cluster.Started.Count - cluster.Ended.Count);
            return 1;
        };
        foreach (var node in cluster.Nodes) node.Ask(new LimitRuns(limit), _ => { });
        cluster.Serve(cluster.Nodes);
        var slots = hosts * limit;

        Enqueue(cluster, "a", 20 * slots);
        cluster.Run(0.5);
        Assert.Equal(slots, cluster.Started.Count);
        Enqueue(cluster, "b", 2 * slots);
        cluster.Run(5.5);
        Assert.Equal(2 * slots, cluster.Ended.Count(id => id[0] == 'b'));
        cluster.Run(18);

        Assert.Equal(22 * slots, cluster.Ended.Count);
        Assert.Equal(slots, peak);
    }

    [Theory, InlineData(1, 0), InlineData(0, 5)]
    public void A_queue_with_a_limit_of_its_own_is_not_starved_by_long_runs(int maxRunning, int rate)
    {
        var limited = B with { Policy = B.Policy with { MaxRunning = maxRunning, Rate = rate, RatePeriod = 1000 } };
        var cluster = new JobCluster(2) { Handlers = [A, limited], Seconds = run => run.Queue == "a" ? 10 : 0.02 };
        foreach (var node in cluster.Nodes) node.Ask(new LimitRuns(4), _ => { });
        cluster.Serve(cluster.Nodes);
        Enqueue(cluster, "a", 100);
        cluster.Run(1);

        Enqueue(cluster, "b", 30);
        cluster.Run(17);

        Assert.Equal(30, cluster.Ended.Count(id => id[0] == 'b'));
    }

    [Fact]
    public void A_large_job_starts_only_when_it_fits_and_small_ones_do_not_starve_it()
    {
        var cluster = new JobCluster(1) { Handlers = [A with { Cost = new(1, 100, 0) }, B with { Cost = new(1, 300, 0) }] };
        var beside = -1;
        cluster.Seconds = run =>
        {
            if (run.Queue == "b") beside = cluster.Started.Count - cluster.Ended.Count - 1;
            return 1 + (cluster.Started.Count % 4 / 4.0);
        };
        cluster.Serve(cluster.Nodes);
        Enqueue(cluster, "a", 100);
        cluster.Run(0.5);
        Assert.Equal(4, cluster.Started.Count);

        Enqueue(cluster, "b", 1);
        cluster.Run(3);

        Assert.InRange(beside, 0, 1);
    }

    static void Enqueue(JobCluster cluster, string queue, int count)
    {
        for (var number = 0; number < count; number++)
            cluster.Nodes[0].Ask(new CallQueue(queue, QueueCall.Of(QueueOperation.Enqueue, $"{queue}{number}")), _ => { });
    }
}
