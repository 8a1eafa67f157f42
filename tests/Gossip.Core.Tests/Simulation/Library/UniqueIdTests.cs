using Gossip.Core.Queues;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Ids that are unique only while their job waits or runs.</summary>
public sealed class UniqueIdTests
{
    readonly JobCluster cluster = new(3);

    [Fact]
    public void The_next_owner_recognizes_a_repeated_enqueue_although_the_id_was_used_again()
    {
        cluster.Handlers = [new(HostCluster.Queue, 1, QueuePolicy.Default with { Retention = 60_000 })];
        cluster.Serve(cluster.Nodes);
        ulong[] enqueues = [1, 2, 3];
        var keys = Array.ConvertAll(enqueues, key => Enqueue(cluster.Nodes[0], key).Key);
        cluster.Owner.LosePower();
        var survivor = cluster.Nodes.First(node => node.IsUp);

        Assert.Equal(keys, enqueues.Select(key => Enqueue(survivor, key).Key));
        Assert.Equal(3, cluster.Started.Count);
        var index = HostCluster.StoreOf(cluster.Owner)!.Index;
        Assert.Null(index.Find("sync")!.Twin);
        cluster.Run(70);
        Assert.Empty(index.All);
        Assert.Null(index.FindEarlierJob(1));
    }

    [Fact]
    public void A_waiting_job_keeps_its_id_when_its_owner_crashes()
    {
        var first = Enqueue(cluster.Nodes[0]);
        cluster.Owner.LosePower();

        var second = Enqueue(cluster.Nodes.First(node => node.IsUp));

        Assert.Equal((QueueStatus.Duplicate, first.Key), (second.Status, second.Key));
    }

    [Fact]
    public void An_earlier_success_does_not_suppress_what_a_rejoining_host_accepts()
    {
        cluster.Serve(cluster.Nodes);
        Enqueue(cluster.Nodes[0]);
        var late = cluster.Owner;
        late.LosePower();
        cluster.Run(15);
        cluster.CutOff(late);
        cluster.Serve(late);

        Assert.Equal(QueueStatus.Done, Enqueue(late).Status);
        cluster.Heal();
        cluster.Run(30);

        Assert.Equal(["sync", "sync"], cluster.Started);
    }

    [Fact]
    public void A_snapshot_has_a_dead_letter_and_the_job_that_reuses_its_id_meanwhile()
    {
        var node = cluster.Nodes[0];
        var dead = cluster.Hosts.Call(node, QueueCall.Of(QueueOperation.Restore, "sync") with { IsDead = true });
        cluster.Call(node, QueueOperation.BeginSnapshot, "backup");

        var successor = Enqueue(node);

        Assert.Equal([dead.Key, successor.Key], cluster.Call(node, QueueOperation.ListSnapshot, "backup").Items.Select(item => item.Key));
    }

    QueueResult Enqueue(SimNode node, ulong idempotencyKey = 0)
    {
        var call = HostCluster.Item("sync", 0) with { Details = new() { IsUniqueWhileActive = true }, IdempotencyKey = idempotencyKey };
        var result = cluster.Hosts.Call(node, call);
        cluster.Run(1);
        return result;
    }
}
