using Gossip.Core.Ports;
using Gossip.Core.Queues;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Backlogs that do not fit the hosts' memory.</summary>
public sealed class QueueBacklogTests
{
    const int Memory = 50_000, Items = 1500;

    [Fact]
    public void A_backlog_leaves_memory_survives_a_power_cut_and_runs_in_order()
    {
        var cluster = Fill(2);
        Assert.All(cluster.Nodes, node => Assert.InRange(HostCluster.StoreOf(node)!.Index.BacklogBytes, 0, Memory));

        foreach (var node in cluster.Nodes) node.LosePower();
        foreach (var node in cluster.Nodes) node.Start();
        cluster.Run(10);
        Assert.Equal(QueueStatus.Duplicate, cluster.Enqueue(cluster.Nodes[0], "700").Status);
        Assert.Equal(QueueStatus.Done, cluster.Call(cluster.Nodes[0], QueueCall.Of(QueueOperation.Cancel, "900")).Status);

        Assert.Equal(Enumerable.Range(0, Items).Except([900]).Select(id => $"{id}"), RunAll(cluster, cluster.Nodes[0]));
        Assert.All(cluster.Nodes, node => Assert.Empty(node.Store.Items.Queues));
    }

    [Fact]
    public void Delayed_items_on_disk_start_when_they_are_due()
    {
        var cluster = HostCluster.Start(1, queueMemory: Memory);
        var (node, enqueuedAt) = (cluster.Nodes[0], cluster.World.Elapsed);
        static long DelayOf(int id) => 5000 + ((id * 7919) % 20_000);
        cluster.EnqueueMany(node, Items, DelayOf);
        List<double> lateness = [];

        cluster.Serve(node, item => lateness.Add((cluster.World.Elapsed - enqueuedAt).TotalMilliseconds - DelayOf(int.Parse(item.Id))));
        cluster.Run(14.9);
        var counts = node.Machine!.Library.Queues.List().Single();
        Assert.InRange(counts.Delayed, Items - lateness.Count - 5, Items - lateness.Count);
        cluster.Run(12);

        Assert.Equal(Items, lateness.Count);
        Assert.All(lateness, late => Assert.InRange(late, 0, 300));
    }

    [Fact]
    public void Items_that_move_to_disk_after_it_was_emptied_run_in_order()
    {
        var cluster = HostCluster.Start(1, queueMemory: Memory);
        var node = cluster.Nodes[0];
        List<string> started = [];
        cluster.Serve(node, item => started.Add(item.Id), concurrency: 1);

        for (var round = 0; round < 2; round++)
        {
            started.Clear();
            cluster.EnqueueMany(node, Items, _ => 3000, first: round * Items);
            cluster.Run(15);
            Assert.Equal(Enumerable.Range(round * Items, Items).Select(id => $"{id}"), started);
        }
    }

    [Fact]
    public void A_new_item_is_acknowledged_while_a_new_home_still_gets_the_backlog()
    {
        var cluster = Fill(3);
        var owner = cluster.Holders.Single(node => !HostCluster.StoreOf(node)!.Index.Owned.IsEmpty);
        var next = cluster.Nodes.Except(cluster.Holders).Single();
        cluster.World.Network.StreamBytesPerSecond = 20_000;

        cluster.Holders.Single(node => node != owner).LosePower();
        var key = cluster.Enqueue(owner, "new").Key;

        Assert.True(HostCluster.StoreOf(next)!.Knows(key));
        Assert.InRange(HostCluster.StoreOf(next)!.Backlog.Count, 1, Items / 2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_missing_or_older_item_store_is_reported_and_refilled_by_the_other_home(bool isOlder)
    {
        var cluster = HostCluster.Start(2, queueMemory: Memory);
        cluster.EnqueueMany(cluster.Nodes[0], Items / 2);
        cluster.Run(2);
        var (damaged, other) = (cluster.Nodes[0], cluster.Nodes[1]);
        var older = damaged.Store.Items.Copy();
        for (var id = Items / 2; id < Items; id++) cluster.Enqueue(damaged, $"{id}");

        damaged.LosePower();
        damaged.Store.Items = isOlder ? older : new MemoryItemStore();
        damaged.Start();
        cluster.Run(10);
        Assert.Contains(ItemPager.Damaged, cluster.Problems(damaged));
        Assert.Equal([DispatchHealth.NoHandler], cluster.Problems(other));
        other.LosePower();

        Assert.Equal(Items, RunAll(cluster, damaged).Distinct().Count());
    }

    [Fact]
    public void Items_stay_in_memory_while_the_item_store_is_full()
    {
        var cluster = HostCluster.Start(1, queueMemory: Memory);
        var node = cluster.Nodes[0];
        node.FillDisk(true);

        cluster.EnqueueMany(node, Items);
        cluster.Run(2);
        Assert.Contains(ItemPager.Failing, cluster.Problems(node));
        node.FillDisk(false);
        cluster.Run(10);

        Assert.Empty(cluster.Problems(node));
        Assert.InRange(HostCluster.StoreOf(node)!.Index.BacklogBytes, 0, Memory);
        Assert.Equal(Items, RunAll(cluster, node).Count);
    }

    static HostCluster Fill(int hosts)
    {
        var cluster = HostCluster.Start(hosts, queueMemory: Memory);
        cluster.EnqueueMany(cluster.Nodes[0], Items);
        cluster.Run(3);
        return cluster;
    }

    static List<string> RunAll(HostCluster cluster, SimNode node)
    {
        List<string> started = [];
        cluster.Serve(node, item => started.Add(item.Id));
        cluster.Run(20);
        return started;
    }
}
