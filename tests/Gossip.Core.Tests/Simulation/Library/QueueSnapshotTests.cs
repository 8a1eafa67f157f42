using Gossip.Core.Queues;

namespace Gossip.Simulation.Tests.Library;

public sealed class QueueSnapshotTests
{
    readonly JobCluster cluster = new(3);

    [Fact]
    public void A_snapshot_has_the_items_of_its_time_with_their_payloads_although_they_have_finished()
    {
        var node = cluster.Nodes[0];
        cluster.Hosts.Enqueue(node, "before");
        cluster.Call(node, QueueOperation.BeginSnapshot, "backup");
        cluster.Serve(cluster.Nodes);
        cluster.Hosts.Enqueue(node, "between");
        cluster.Run(1);
        cluster.Call(node, QueueOperation.SealSnapshot, "backup");
        cluster.Hosts.Enqueue(node, "after", delay: 60_000);

        var items = cluster.Call(node, QueueOperation.ListSnapshot, "backup").Items;

        Assert.Equal(2, cluster.Ended.Count);
        Assert.Equal(["before", "between"], items.Select(item => item.Id));
        Assert.All(items, item => Assert.Equal(HostCluster.Item(item.Id, 0).Body.ToArray(), item.Body.ToArray()));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_snapshot_ends_with_its_owner_or_its_backup(bool ownerDies)
    {
        cluster.Hosts.Enqueue(cluster.Nodes[0], "job");
        var caller = cluster.Nodes.Except(cluster.Hosts.Holders).Single();
        cluster.Call(caller, QueueOperation.BeginSnapshot, "backup");

        (ownerDies ? cluster.Owner : caller).LosePower();
        cluster.Run(20);

        Assert.Equal(QueueStatus.Lost, cluster.Call(cluster.Owner, QueueOperation.ListSnapshot, "backup").Status);
    }
}
