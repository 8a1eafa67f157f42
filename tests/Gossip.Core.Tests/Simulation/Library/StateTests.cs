using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Locks;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.State;
using Gossip.Simulation.Library;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

/// <summary>What the random scenario of <see cref="StateUsers"/> seldom reaches.</summary>
public sealed class StateTests
{
    const string Group = "singleton/importer";

    readonly HostCluster cluster = HostCluster.Start(5, zones: "aaaab", hasVoters: true);
    (SimNode Node, long Id, long Token) run;
    long lastId;

    SimNode[] Holders =>
        Array.FindAll(cluster.Nodes, node => node.Machine?.Library.State.Host.Server.Find(Group)?.Point.Epoch > 0);

    [Fact]
    public void The_second_copy_is_in_another_zone_and_leaves_a_cordoned_host()
    {
        Own(0);
        Write("1");
        Assert.Equal([0, 4], Holders.Select(node => node.Index));

        cluster.Cordon(cluster.Nodes[4]);
        cluster.Run(10);

        Assert.Equal(2, Holders.Length);
        Assert.DoesNotContain(cluster.Nodes[4], Holders);
    }

    [Fact]
    public void A_restored_copy_is_not_believed_while_the_host_with_later_writes_is_down()
    {
        Own(0);
        Write("old");
        var (owner, copy) = (cluster.Nodes[0], cluster.Nodes[4]);
        var snapshot = copy.Store.Copy();
        Write("new");
        cluster.Run(6);

        owner.LosePower();
        copy.LosePower();
        copy.DamageDisk(store => store.Restore(snapshot));
        copy.Start();
        Own(4);
        Assert.Equal(StateFailure.Unavailable, Assert.IsType<StateFailed>(Get()).Failure);
        Assert.Contains(StateHealth.Unavailable, cluster.Problems(copy));

        owner.Start();
        Assert.Equal("new", Read());
    }

    [Fact]
    public void A_restarted_copy_waits_for_the_other_which_may_have_the_last_writes()
    {
        Own(0);
        Write("old");
        cluster.Run(6);
        Write("new"); // It raises the floor at once, so the next write does not.
        cluster.Run(0.2);
        var snapshot = cluster.Nodes[4].Store.Copy();
        Write("newest");
        cluster.Nodes[4].LosePower();
        cluster.Nodes[0].LosePower();
        cluster.Nodes[4].DamageDisk(store => store.Restore(snapshot));
        cluster.Nodes[4].Start();

        Own(1);
        cluster.World.After(10.Seconds(), cluster.Nodes[0].Start);

        Assert.Equal("newest", Read());
    }

    [Fact]
    public void One_of_the_two_hosts_is_enough_after_a_power_cut()
    {
        Own(0);
        Write("kept");
        foreach (var node in cluster.Nodes) node.LosePower();
        foreach (var node in cluster.Nodes[1..]) node.Start();

        Own(1);

        Assert.Equal("kept", Read());
    }

    [Fact]
    public void The_loss_of_both_disks_is_an_error_until_it_is_accepted()
    {
        Own(0);
        Write("gone");
        foreach (var node in Holders)
        {
            node.LosePower();
            node.LoseDisk();
            node.Config = node.Config with { Seeds = [cluster.Nodes[1].Address] };
            node.Start();
        }
        Own(1);
        Assert.Equal(StateFailure.Lost, Assert.IsType<StateFailed>(Get()).Failure);
        Assert.Contains(StateHealth.Lost, cluster.Problems(cluster.Nodes[1]));

        cluster.Nodes[1].Kill();
        cluster.Nodes[1].AcceptsLoss = true;
        cluster.Nodes[1].Start();
        Own(1);

        Assert.Empty(Assert.IsType<StateResult>(Get()).Entries);
    }

    [Fact]
    public void State_outlives_the_deletion_of_its_record()
    {
        Own(0);
        Write("kept");
        run.Node.Ask(new ReleaseLock(run.Id), _ => { });
        cluster.Run(2);
        var record = new ObjectName(LeaseKind.Kind, "kube-system", "gossip-state.importer");
        Assert.IsType<Deleted>(cluster.Ask(cluster.Nodes[2], new DeleteObject(record, null)));
        cluster.Run(2);

        Own(2);

        Assert.Equal("kept", Read());
    }

    /// <summary>The owner still holds its lock here, so only the copies and the record can stop it.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_owner_that_has_not_heard_of_its_successor_neither_writes_nor_reads(bool writes)
    {
        Own(0);
        Write("old");
        cluster.World.Cut(..1);
        cluster.Cordon(cluster.Nodes[4]); // So that the successor leaves that copy as it is.
        cluster.Run(0.5);
        Assert.IsType<StateResult>(cluster.Ask(cluster.Nodes[1], new ImportState(Group, [Entry("imported")])));
        cluster.World.Network.Block(0, 4, false);
        cluster.World.Network.Block(4, 0, false);
        Core.Ports.Reply? reply = null;

        run.Node.Ask(
            writes ? new WriteState(Group, run.Token, [Entry("stale")]) : new GetState(Group, run.Token, "key"), got => reply = got);
        cluster.Run(20);

        Assert.IsType<StateFailed>(reply);
        cluster.World.Network.Heal();
        run.Node.Ask(new ReleaseLock(run.Id), _ => { });
        Own(1);
        Assert.Equal("imported", Read());
    }

    void Own(int index)
    {
        var (node, id, token) = (cluster.Nodes[index], ++lastId, 0L);
        node.Signalled += (_, hostEvent) =>
            token = hostEvent is LockChanged { Status: LockStatus.Held } held && held.Id == id ? held.Token : token;
        node.Ask(new AcquireLock(id, Group, Waits: true), _ => { });
        Assert.True(cluster.World.RunUntil(() => token > 0, 90.Seconds(), TimeSpan.FromMilliseconds(100)));
        run = (node, id, token);
    }

    void Write(string value) => Assert.IsType<StateResult>(cluster.Ask(run.Node, new WriteState(Group, run.Token, [Entry(value)])));

    Core.Ports.Reply? Get() => cluster.Ask(run.Node, new GetState(Group, run.Token, "key"));

    string Read() => Encoding.UTF8.GetString(Assert.Single(Assert.IsType<StateResult>(Get()).Entries).Value.Span);

    static StateEntry Entry(string value) => new("key", Encoding.UTF8.GetBytes(value));
}
