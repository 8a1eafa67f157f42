using Gossip.Core.Queues;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Items named "bad" kill their host, and sound ones of two queues run beside them.</summary>
public sealed class CrashingItemTests
{
    static readonly string[] Queues = [HostCluster.Queue, "other"];

    readonly List<string> done = [];
    readonly List<TimeSpan> crashes = [];
    HostCluster cluster = null!;

    [Theory]
    [InlineData(1, 1, 0, 8)]
    [InlineData(1, 1, 1.5, 8)]
    [InlineData(1, 3, 1.5, 8)]
    [InlineData(1, 1, 40, 100)]
    [InlineData(3, 1, 0, 8)]
    [InlineData(3, 3, 1.5, 8)]
    public void Only_the_items_that_crash_their_hosts_become_dead_letters(int hosts, int bad, double crashAfter, double soundTakes)
    {
        Start(hosts, bad, crashAfter, soundTakes, restarts: true);

        cluster.World.RunUntil(
            () => done.Distinct().Count() == 10 && cluster.Nodes.Any(node => HostCluster.StoreOf(node)?.Dead.Count >= bad),
            TimeSpan.FromHours(1), TimeSpan.FromSeconds(5));
        cluster.Run(10);

        var dead = cluster.Call(cluster.Nodes[0], QueueCursor.Start.Call(QueueOperation.ListDead)).Items;
        Assert.Equal(Enumerable.Range(0, bad).Select(number => $"bad-{number}"), dead.Select(item => item.Id));
        Assert.All(dead, item => Assert.Contains("may crash the process", item.Error));
        Assert.Equal(10, done.Distinct().Count());
        Assert.InRange(crashes.Count, 2, crashAfter < 15 ? (4 * bad) + 1 : 8);
        Assert.Contains(QueueDispatcher.SetAside, cluster.Nodes.SelectMany(cluster.Problems));
    }

    [Fact]
    public void The_last_host_is_spared_while_nothing_restarts_the_others()
    {
        Start(hosts: 3, bad: 1, crashAfter: 0, soundTakes: 0.1, restarts: false);

        cluster.Run(300);

        cluster.Enqueue(Assert.Single(cluster.Nodes, node => node.IsUp), "new");
        cluster.Run(1);
        Assert.Contains("new", done);
        Assert.True(crashes[1] - crashes[0] >= TimeSpan.FromSeconds(1));
    }

    void Start(int hosts, int bad, double crashAfter, double soundTakes, bool restarts)
    {
        cluster = HostCluster.Start(hosts);
        for (var number = 0; number < 10; number++)
            cluster.Ask(cluster.Nodes[0], new CallQueue(Queues[number % 2], QueueCall.Of(QueueOperation.Enqueue, $"sound-{number}")));
        for (var number = 0; number < bad; number++) cluster.Enqueue(cluster.Nodes[0], $"bad-{number}");
        foreach (var node in cluster.Nodes)
        {
            node.Signalled += (_, hostEvent) =>
            {
                if (hostEvent is not RunItem run) return;
                var life = node.Life;
                var isBad = run.Item.Id[0] == 'b';
                cluster.World.After(TimeSpan.FromSeconds(isBad ? crashAfter : soundTakes), () => End(node, life, run, isBad));
            };
            Serve(node);
        }

        void End(SimNode node, int life, RunItem run, bool isBad)
        {
            if (!node.IsUp || node.Life != life) return;
            if (!isBad)
            {
                done.Add(run.Item.Id);
                node.Ask(new EndRun(run.Queue, new RunReport(run.Item.Key, 0, RunOutcome.Succeeded, "", default)), _ => { });
                return;
            }
            crashes.Add(cluster.World.Elapsed);
            node.LosePower();
            if (restarts) cluster.World.After(TimeSpan.FromSeconds(2), () => Serve(node));
        }
    }

    static void Serve(SimNode node)
    {
        node.Start();
        foreach (var queue in Queues) node.Ask(new ServeQueue(queue, 16, QueuePolicy.Default), _ => { });
    }
}
