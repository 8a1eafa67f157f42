using Gossip.Core.Queues;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests.Library;

/// <summary>An urgent queue and a normal one on the same hosts. The first letter of an item's id names its queue.</summary>
public sealed class UrgentQueueTests
{
    static readonly ServeQueue Normal = new("n", 16, QueuePolicy.Default), Urgent = Normal with { Queue = "u", Priority = 1 };

    [Theory, InlineData(1, 1), InlineData(1, 6), InlineData(3, 1), InlineData(3, 4)]
    public void No_slot_slips_to_the_normal_queue_while_the_urgent_one_has_a_backlog(int hosts, int limit)
    {
        var cluster = Start(hosts, limit, Urgent);
        cluster.Seconds = run => run.Queue == "n" ? 2 : 0.001 + (cluster.Started.Count % 7 / 50.0);
        Enqueue(cluster, "n", 100);
        cluster.Run(1);

        Enqueue(cluster, "u", 300);
        cluster.Run(40);

        // The last grants of the urgent queue are under way while other hosts go on.
        Assert.All(cluster.Started.Skip(hosts * limit).Take(300 - (hosts * limit)), id => Assert.Equal('u', id[0]));
        Assert.Equal(300, cluster.Ended.Count(id => id[0] == 'u'));
        Assert.Equal('n', cluster.Started[^1][0]);
    }

    [Theory, InlineData(0, "key"), InlineData(2, "")]
    public void A_slot_is_kept_for_the_urgent_job_that_the_end_of_another_sets_free(int maxRunning, string key)
    {
        var cluster = Start(5, 4, Urgent with { Policy = Urgent.Policy with { MaxRunning = maxRunning } }, handlers: 0);
        cluster.Seconds = run => run.Queue == "n" ? 1000 : 0.1 + (cluster.Started.Count % 3 / 20.0);
        Enqueue(cluster, "u", 100, number => new JobDetails { OrderKey = key.Length == 0 ? "" : $"{key}{number % 2}" });
        Enqueue(cluster, "n", 10);
        cluster.Run(2);
        var (owner, worker) = OwnerAndWorker(cluster);
        cluster.Serve(worker);
        cluster.Run(2);

        Delay(cluster, owner);
        cluster.Run(3);

        Assert.Equal(2, cluster.Started.Count(id => id[0] == 'n'));
        Assert.InRange(cluster.Ended.Count, 20, 99);
    }

    [Fact]
    public void A_host_that_starts_beside_two_backlogs_takes_the_urgent_one()
    {
        var cluster = Start(5, 4, Urgent, handlers: 0);
        cluster.Seconds = _ => 10;
        Enqueue(cluster, "n", 20);
        Enqueue(cluster, "u", 20);
        cluster.Run(2);
        var (owner, worker) = OwnerAndWorker(cluster);

        cluster.Serve(worker);
        Delay(cluster, owner);
        cluster.Run(3);

        Assert.Equal("uuuu", string.Concat(cluster.Started.Select(id => id[0])));
    }

    [Fact]
    public void A_rate_limited_urgent_queue_leaves_the_only_slot_to_others_between_its_starts()
    {
        var cluster = Start(2, 1, Urgent with { Policy = Urgent.Policy with { Rate = 1, RatePeriod = 1000 } }, handlers: 1);
        cluster.Seconds = _ => 0.05;
        Enqueue(cluster, "u", 100);
        Enqueue(cluster, "n", 300);

        cluster.Run(10);

        Assert.InRange(cluster.Ended.Count(id => id[0] == 'u'), 8, 11);
        Assert.InRange(cluster.Ended.Count(id => id[0] == 'n'), 80, 200);
    }

    [Fact]
    public void An_urgent_queue_whose_owner_cannot_be_reached_blocks_nothing_and_regains_its_place()
    {
        var cluster = Start(5, 1, Urgent, handlers: 0);
        cluster.Seconds = _ => 0.1;
        Enqueue(cluster, "u", 300);
        Enqueue(cluster, "n", 300);
        cluster.Run(2);
        var (owner, worker) = OwnerAndWorker(cluster);
        cluster.Serve(worker);
        cluster.Run(1);

        cluster.Hosts.World.Network.Block(worker.Index, owner.Index, true);
        cluster.Run(4);
        Assert.InRange(cluster.Ended.Count(id => id[0] == 'n'), 10, 40);
        cluster.Heal();
        cluster.Run(8);
        cluster.Started.Clear();
        cluster.Run(3);

        Assert.Equal('u', Assert.Single(cluster.Started.Select(id => id[0]).Distinct()));
    }

    [Fact]
    public void Small_jobs_do_not_take_the_resources_that_an_urgent_large_one_waits_for()
    {
        var cluster = new JobCluster(1) { Handlers = [Normal with { Cost = new(1, 100, 0) }, Urgent with { Cost = new(1, 200, 0) }] };
        cluster.Seconds = _ => 1 + (cluster.Started.Count % 4 / 4.0);
        cluster.Serve(cluster.Nodes);
        Enqueue(cluster, "n", 100);
        cluster.Run(0.5);

        Enqueue(cluster, "u", 100);
        cluster.Run(10);

        Assert.Equal(4, cluster.Started.Count(id => id[0] == 'n'));
    }

    /// <param name="handlers">How many of the hosts serve the queues.</param>
    static JobCluster Start(int hosts, int limit, ServeQueue urgent, int handlers = int.MaxValue)
    {
        var cluster = new JobCluster(hosts) { Handlers = [Normal, urgent] };
        foreach (var node in cluster.Nodes) node.Ask(new LimitRuns(limit), _ => { });
        cluster.Serve([.. cluster.Nodes.Take(handlers)]);
        return cluster;
    }

    /// <summary>The urgent queue's owner, and a host whose link to it does not matter to the normal queue.</summary>
    static (SimNode Owner, SimNode Worker) OwnerAndWorker(JobCluster cluster)
    {
        var owner = cluster.Nodes.Single(node => HostCluster.StoreOf(node, "u") is { Index.Owned.IsEmpty: false });
        Assert.False(HostCluster.StoreOf(owner, "n") is { Index.Owned.IsEmpty: false }, "the queues need different owners");
        return (owner, cluster.Nodes.First(node => node != owner && HostCluster.StoreOf(node, "n") is not { HasItems: true }));
    }

    /// <summary>Makes the owner late with what it has waiting.</summary>
    static void Delay(JobCluster cluster, SimNode owner)
    {
        owner.Pause();
        cluster.Run(0.3);
        owner.Resume();
    }

    static void Enqueue(JobCluster cluster, string queue, int count, Func<int, JobDetails>? details = null)
    {
        for (var number = 0; number < count; number++)
        {
            var call = QueueCall.Of(QueueOperation.Enqueue, $"{queue}{number}");
            if (details is not null) call = call with { Details = details(number) };
            cluster.Nodes[0].Ask(new CallQueue(queue, call), _ => { });
        }
    }
}
