using Gossip.Core.Locks;
using Gossip.Core.Wire;

namespace Gossip.Simulation.Tests.Library;

public sealed class NodeLeaseTests
{
    readonly HostCluster cluster = HostCluster.Start(3, hasVoters: true);
    readonly Dictionary<long, LockStatus> locks = [];

    public NodeLeaseTests()
    {
        foreach (var node in cluster.Nodes)
            node.Signalled += (_, hostEvent) => locks[((LockChanged)hostEvent).Id] = ((LockChanged)hostEvent).Status;
        for (var id = 0; id < 200; id++) cluster.Nodes[0].Ask(new AcquireLock(id, $"lock/{id}", Waits: true), _ => { });
        cluster.Run(10);
        cluster.Sent.Clear();
    }

    [Fact]
    public void One_renewal_keeps_all_locks_of_a_node()
    {
        cluster.Run(60);

        Assert.Equal(Enumerable.Repeat(LockStatus.Held, 200), locks.Values);
        Assert.Equal([MessageKind.LeaseRenewal], cluster.Sent.Keys.Where(sent => sent.Node == 0).Select(sent => sent.Kind)
            .Intersect([MessageKind.LockRequest, MessageKind.LeaseRenewal]));
        cluster.Nodes[1].Ask(new AcquireLock(1000, "lock/7", Waits: false), _ => { });
        cluster.Run(2);
        Assert.Equal(LockStatus.Busy, locks[1000]);
    }

    [Fact]
    public void Locks_are_renewed_one_by_one_at_voters_that_have_forgotten_them()
    {
        foreach (var voter in cluster.Nodes[1..])
        {
            voter.Kill();
            voter.Start();
            cluster.Run(20);
        }

        Assert.Equal(Enumerable.Repeat(LockStatus.Held, 200), locks.Values);
    }

    [Fact]
    public void A_grant_whose_release_was_lost_is_not_renewed_with_the_others()
    {
        cluster.World.Cut(..1);
        cluster.Nodes[0].Ask(new ReleaseLock(7), _ => { });
        cluster.Run(0.1);
        cluster.World.Network.Heal();
        cluster.Run(16);

        var holder = cluster.Ask(cluster.Nodes[1], new FindLockHolder("lock/7"));

        Assert.Null(Assert.IsType<LockHolderIs>(holder).Node);
        Assert.DoesNotContain(LockStatus.Lost, locks.Values);
    }

    [Fact]
    public void All_are_lost_before_another_node_can_get_one()
    {
        cluster.World.Cut(..1);

        cluster.Run(10.1);

        Assert.Equal(Enumerable.Repeat(LockStatus.Lost, 200), locks.Values);
    }
}
