using Gossip.Core.Ports;
using Gossip.Core.Queues;
using Gossip.Core.Requests;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Hosts that start before their network, in turn, or as the only ones left.</summary>
public sealed class QueueRejoinTests
{
    readonly JobCluster cluster = new(3);

    [Theory, InlineData(12), InlineData(150)]
    public void A_host_that_reaches_its_peers_late_runs_nothing_that_they_have_ended(int late)
    {
        var stale = OutdateOwner();
        cluster.CutOff(stale);
        cluster.Serve(stale);
        cluster.Run(late);
        Assert.Contains(QueueRejoin.Problem, cluster.Hosts.Problems(stale));

        cluster.Heal();
        cluster.Run(20);

        Assert.Equal(["kept"], cluster.Started);
        Assert.Empty(cluster.Problems);
    }

    [Theory, InlineData(0), InlineData(40)]
    public void A_new_host_does_not_run_the_old_data_of_the_only_host_that_it_reaches(int headStart)
    {
        var stale = OutdateOwner();
        var others = Others(stale);
        foreach (var node in others) node.LosePower();
        others[0].LoseDisk();

        cluster.Serve(others[0]);
        cluster.Run(headStart);
        cluster.Serve(stale);
        cluster.Run(15);
        cluster.Serve(others[1]);
        cluster.Run(30);

        Assert.Equal(["kept"], cluster.Started);
    }

    [Fact]
    public void Hosts_that_start_in_turn_wait_for_the_one_that_ran_last()
    {
        cluster.Hosts.Enqueue(cluster.Nodes[0], "cancelled");
        foreach (var node in cluster.Nodes[..2])
        {
            node.LosePower();
            cluster.Run(20);
        }
        Assert.Equal(QueueStatus.Done, cluster.Call(cluster.Nodes[2], QueueOperation.Cancel, "cancelled").Status);
        cluster.Hosts.Enqueue(cluster.Nodes[2], "new");
        cluster.Nodes[2].LosePower();

        foreach (var node in cluster.Nodes)
        {
            cluster.Serve(node);
            cluster.Run(20);
        }

        Assert.Equal(["new"], cluster.Started);
    }

    [Theory, InlineData(1, 185), InlineData(2, 35), InlineData(3, 3)]
    public void The_survivors_of_a_power_cut_go_on(int survivors, int within)
    {
        cluster.Hosts.Enqueue(cluster.Nodes[0], "old");
        SimNode[] returning = [.. cluster.Hosts.Holders.Union(cluster.Nodes).Take(survivors)];
        foreach (var node in cluster.Nodes) node.LosePower();

        cluster.Serve(returning);
        cluster.Run(within);

        Assert.Equal(["old"], cluster.Started);
    }

    [Fact]
    public void The_last_host_of_a_scale_down_does_not_wait_when_it_is_deployed()
    {
        cluster.Hosts.Enqueue(cluster.Nodes[0], "old");
        foreach (var node in cluster.Nodes) cluster.Stop(node);

        cluster.Serve(cluster.Nodes[2]);
        cluster.Run(3);

        Assert.Equal(["old"], cluster.Started);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void What_a_late_host_accepts_obeys_the_pause_and_the_ids_of_the_others(bool isNew)
    {
        var first = cluster.Nodes[0];
        var late = cluster.Nodes[2];
        cluster.Serve(cluster.Nodes);
        cluster.Run(1);
        late.LosePower();
        if (isNew) late.LoseDisk();
        cluster.Run(15);
        cluster.Hosts.Enqueue(first, "done");
        var pause = QueuePause.NameOf(HostCluster.Queue);
        cluster.Hosts.Ask(first, new CreateObject(pause, "v1", [QueuePause.ToField(true)]));
        cluster.Run(3);
        cluster.Hosts.Enqueue(first, "waiting");

        cluster.CutOff(late);
        cluster.Serve(late);
        var jobs = Array.ConvertAll(["done", "waiting", "new"], id => (Id: id, cluster.Hosts.Enqueue(late, id).Key));
        cluster.Run(10);
        cluster.Heal();
        cluster.Run(20);
        Assert.Equal(["done"], cluster.Started);
        cluster.Hosts.Ask(first, new ReplaceObject(pause, 0, [QueuePause.ToField(false)]));

        foreach (var (id, key) in jobs)
            Assert.Equal(ItemState.Succeeded, cluster.Hosts.Call(late, QueueCall.Of(QueueOperation.Watch, id, key)).Items[0].State);
        Assert.Equal(["done", "new", "waiting"], cluster.Started.Order(StringComparer.Ordinal));
    }

    [SystemTest]
    [Theory]
    [InlineData((int)QueueOperation.Enqueue, "cancelled")]
    [InlineData((int)QueueOperation.Cancel, "unknown")]
    [InlineData((int)QueueOperation.BeginSnapshot, "backup")]
    public void A_call_that_old_data_cannot_decide_waits_for_the_peers(int operation, string id)
    {
        var stale = OutdateOwner();
        cluster.CutOff(stale);
        cluster.Serve(stale);

        Reply? reply = null;
        stale.Ask(new CallQueue(HostCluster.Queue, QueueCall.Of((QueueOperation)operation, id)), given => reply = given);
        cluster.Run(60);
        Assert.Null(reply);
        cluster.Heal();
        cluster.Run(20);

        Assert.Equal(id == "unknown" ? QueueStatus.NotFound : QueueStatus.Done, Assert.IsType<QueueReply>(reply).Result.Status);
    }

    [Fact]
    public void The_only_survivor_goes_on_although_it_keeps_being_restarted()
    {
        cluster.Hosts.Enqueue(cluster.Nodes[0], "old");
        var survivor = cluster.Owner;

        for (var start = 0; start < 5; start++)
        {
            foreach (var node in cluster.Nodes) node.LosePower();
            cluster.Serve(survivor);
            cluster.Run(45);
        }

        Assert.Equal(["old"], cluster.Started);
    }

    /// <summary>The owner dies with two items. The others cancel one, and run the other.</summary>
    SimNode OutdateOwner()
    {
        cluster.Hosts.Enqueue(cluster.Nodes[0], "cancelled");
        cluster.Hosts.Enqueue(cluster.Nodes[0], "kept");
        var stale = cluster.Owner;
        stale.LosePower();
        Assert.Equal(QueueStatus.Done, cluster.Call(Others(stale)[0], QueueOperation.Cancel, "cancelled").Status);
        cluster.Serve(Others(stale));
        cluster.Run(5);
        return stale;
    }

    SimNode[] Others(SimNode node) => Array.FindAll(cluster.Nodes, other => other != node);
}
