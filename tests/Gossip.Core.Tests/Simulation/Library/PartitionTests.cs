using Gossip.Core.Instances;
using Gossip.Core.Locks;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Core.Shards;
using Gossip.Core.State;
using Gossip.Core.Tables.Instances;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

/// <summary>What a run can rely on when its state is on other hosts.</summary>
public sealed class PartitionTests
{
    static readonly string Room = StateRun.GroupOf(0);

    readonly HostCluster cluster = HostCluster.Start(5, hasVoters: true);

    SimNode Outsider => cluster.Up().Except(cluster.HoldersOf(Partitions.Of(Room))).First();

    [Fact]
    public void A_cluster_without_such_state_does_not_switch()
    {
        new StateRun(cluster, cluster.Nodes[0], "singleton/importer").Write("1");
        Assert.IsType<InstanceWritten>(cluster.Ask(cluster.Nodes[0], new DeleteInstance(StateRun.IdOf(0))));
        cluster.Run(20);

        Assert.DoesNotContain(cluster.Nodes, node => node.State().Host.Layout.IsPartitioned);
    }

    /// <summary>It bypasses the check of the lease, as a host does whose clock has stopped.</summary>
    [Theory]
    [InlineData(KeyAction.Write)]
    [InlineData(KeyAction.Get)]
    public void A_former_run_is_shut_out_by_its_successors_first_read(object action)
    {
        var former = new StateRun(cluster, cluster.Nodes[0], Room);
        former.Write("old");
        former.End();
        var next = new StateRun(cluster, cluster.Nodes[1], Room);
        Assert.Equal("old", next.Read());

        var late = new KeyOperation((KeyAction)action, "key", Number: 2) { Changes = [StateRun.Entry("stale")] };
        var states = StatesOfOwner();

        var result = Assert.Single(states.Execute(new KeyRequest(Room, former.Token, 1, [late]), former.Node.Id).Results);
        Assert.Equal(StateFailure.NotOwner, Assert.IsType<StateFailed>(result).Failure);
        Assert.Equal("old", next.Read());
    }

    [Fact]
    public void A_write_that_arrives_again_changes_nothing()
    {
        var run = new StateRun(cluster, cluster.Nodes[0], Room);
        run.Write("first");
        run.Write("second");

        var repeat = new KeyOperation(KeyAction.Write, Number: 1) { Changes = [StateRun.Entry("first")] };
        var response = StatesOfOwner().Execute(new KeyRequest(Room, run.Token, null, [repeat]), run.Node.Id);

        Assert.IsType<StateResult>(Assert.Single(response.Results));
        Assert.Equal("second", run.Read());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_silent_holder_delays_other_hosts_runs_for_less_than_a_lease(bool isOwner)
    {
        cluster.Fill([Room]);
        var run = new StateRun(cluster, Outsider, Room);
        var counter = run.Count();
        cluster.Run(1);

        cluster.HoldersOf(Partitions.Of(Room)).Single(node => node == cluster.OwnerOf(Room) == isOwner).LosePower();
        cluster.Run(20);

        run.AssertCounted(counter);
        Assert.InRange(counter.LongestWait, 1.Seconds(), 4.Seconds());
        Assert.Equal(2, cluster.HoldersOf(Partitions.Of(Room)).Length);
    }

    [Fact]
    public void An_owner_that_is_cut_off_neither_reads_nor_writes_after_a_takeover()
    {
        cluster.Fill([Room]);
        var owner = cluster.OwnerOf(Room);
        var run = new StateRun(cluster, owner, Room);
        run.Write("old");
        foreach (var other in cluster.Nodes.Except([owner]))
        {
            cluster.World.Network.Block(owner.Index, other.Index, true);
            cluster.World.Network.Block(other.Index, owner.Index, true);
        }

        Assert.IsType<StateResult>(cluster.Ask(Outsider, new ImportState(Room, [StateRun.Entry("restored")])));

        Assert.IsType<StateFailed>(run.TryRead());
        cluster.World.Network.Heal();
        Assert.Equal("restored", new StateRun(cluster, owner, Room).Read());
    }

    [Fact]
    public void A_large_restore_replaces_the_state_and_ends_its_idle_run()
    {
        var run = new StateRun(cluster, cluster.Nodes[0], Room);
        run.Write("old");
        StateEntry[] entries = [.. Enumerable.Range(0, 12).Select(key => new StateEntry($"{key}", new byte[250_000]))];

        Assert.IsType<StateResult>(cluster.Ask(cluster.Nodes[1], new ImportState(Room, entries)));
        cluster.Run(1);

        Assert.True(run.IsTaken);
        Assert.Equal(StateFailure.NotOwner, Assert.IsType<StateFailed>(run.TryWrite(StateRun.Entry("stale"))).Failure);
        long[] bytes = [.. cluster.HoldersOf(Partitions.Of(Room)).Select(node => node.State().Host.Server.Bytes)];
        Assert.Equal([entries.Sum(entry => entry.Size), entries.Sum(entry => entry.Size)], bytes);
    }

    [Fact]
    public void A_deletion_leaves_nothing_and_spares_the_neighbours()
    {
        var neighbour = Enumerable.Range(1, 9999).Select(StateRun.GroupOf).First(group => Partitions.Of(group) == Partitions.Of(Room));
        cluster.Fill([Room, neighbour]);
        var run = new StateRun(cluster, cluster.Nodes[0], Room);
        run.Write("gone");

        Assert.Equal(new InstanceWritten(true), cluster.Ask(run.Node, new DeleteInstance(StateRun.IdOf(0))));

        Assert.Equal(StateFailure.NotOwner, Assert.IsType<StateFailed>(run.TryWrite(StateRun.Entry("late"))).Failure);
        Assert.Equal([neighbour], cluster.Export().Keys);
        var partition = Partitions.Of(Room);
        Assert.All(cluster.HoldersOf(partition), node => Assert.Equal(1, node.State().Host.Server.Find(partition)!.States));
    }

    [Fact]
    [SystemTest]
    public void A_lost_partition_is_an_error_until_its_code_accepts_the_loss()
    {
        cluster.Fill([Room]);
        var holders = cluster.HoldersOf(Partitions.Of(Room));
        var run = new StateRun(cluster, Outsider, Room);
        foreach (var node in holders) node.LosePower();
        foreach (var node in holders) cluster.Restart(node, losesDisk: true);
        cluster.Run(20);

        var failed = Assert.IsType<StateFailed>(run.TryRead());
        Assert.Equal(StateFailure.Lost, failed.Failure);
        Assert.Contains(StateHealth.Lost, cluster.Up().SelectMany(cluster.Problems));

        var code = failed.Message.Split("AcceptStateLoss=")[1].Split(' ')[0];
        foreach (var node in cluster.Nodes)
        {
            node.Config = node.Config with { AcceptedStateLoss = code };
            cluster.Restart(node);
            cluster.Run(10);
        }

        Assert.Null(new StateRun(cluster, cluster.Nodes[0], Room).Read());
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_restore_that_keeps_state_keeps_what_is_first_written_while_it_runs(bool isSingleton)
    {
        cluster.Fill([StateRun.GroupOf(1)]);
        var outcomes = new HashSet<string?>();
        for (var lead = 0; lead < 60; lead += 2)
        {
            var group = isSingleton ? $"singleton/s{lead}" : StateRun.GroupOf(100 + lead);
            var run = new StateRun(cluster, cluster.Nodes[0], group);
            Assert.Null(run.Read());
            Reply? write = null;
            cluster.World.After(lead.Milliseconds(), () =>
                run.Node.Ask(new WriteState(group, run.Token, [StateRun.Entry("live")]), reply => write = reply));
            cluster.Run(0.004);

            var restore = cluster.Ask(cluster.Nodes[1], new ImportState(group, [StateRun.Entry("saved")]) { KeepsExisting = true });
            cluster.Run(1);
            run.End();

            var value = new StateRun(cluster, cluster.Nodes[2], group).Read();
            Assert.Equal(restore is StateKept ? "live" : "saved", value);
            if (write is StateResult) Assert.Equal("live", value);
            outcomes.Add(value);
        }
        Assert.Equal(2, outcomes.Count);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void A_restore_that_keeps_state_keeps_what_a_loss_has_left(bool isSingleton)
    {
        var group = isSingleton ? "singleton/importer" : Room;
        var copied = isSingleton ? group : Partitions.Of(group);
        var run = new StateRun(cluster, cluster.Nodes[0], group);
        run.Write("left");
        cluster.Run(5);
        var holders = cluster.HoldersOf(copied);
        var former = holders[0];
        var snapshot = former.Store.Copy();
        cluster.Run(30);
        run.Write("lost");
        cluster.Run(30);
        run.End();
        foreach (var node in holders) node.LosePower();
        former.Store.Restore(snapshot);
        foreach (var node in holders) cluster.Restart(node, losesDisk: node != former);
        cluster.Run(30);

        var restore = cluster.Ask(former, new ImportState(group, [StateRun.Entry("saved")]) { KeepsExisting = true });

        Assert.IsType<StateKept>(restore);
        Assert.Equal("left", new StateRun(cluster, former, group).Read());
    }

    [Fact]
    public void State_outlives_the_deletion_of_its_partitions_record()
    {
        cluster.Fill([Room]);

        Assert.IsType<Deleted>(cluster.Ask(cluster.Nodes[2], new DeleteObject(GroupRecords.RegisterOf(Partitions.Of(Room)), null)));
        cluster.Run(5);

        cluster.AssertFilled([Room]);
    }

    [Fact]
    [SystemTest]
    public void One_state_may_take_its_whole_limit_and_no_more()
    {
        var run = new StateRun(cluster, cluster.Nodes[0], Room);
        var value = new byte[StateLimits.ValueBytes - StateLimits.EntryBytes - 3];
        for (var key = 0; key < 128; key += 2)
            Assert.IsType<StateResult>(run.TryWrite(new StateEntry($"{key:000}", value), new StateEntry($"{key + 1:000}", value)));

        Assert.Equal(StateFailure.TooLarge, Assert.IsType<StateFailed>(run.TryWrite(StateRun.Entry("1"))).Failure);
        Assert.Null(run.Read());
        Assert.IsType<StateResult>(run.TryWrite(new StateEntry("000", default), StateRun.Entry("1")));
    }

    [Fact]
    [SystemTest]
    public void A_full_partition_refuses_a_new_key_at_once_and_a_deletion_makes_room()
    {
        int[] keys =
        [
            .. Enumerable.Range(0, int.MaxValue).Where(key => Partitions.Of(StateRun.GroupOf(key)) == Partitions.Of(Room))
                .Take(StateLimits.StatesInPartition + 1),
        ];
        cluster.Fill([.. keys[1..].Select(StateRun.GroupOf)]);
        var run = new StateRun(cluster, cluster.Nodes[0], Room);

        var refusal = Assert.IsType<StateFailed>(cluster.Ask(run.Node, new WriteState(Room, run.Token, [StateRun.Entry("1")]), seconds: 1));
        Assert.Contains("Call DeleteAsync", refusal.Message);

        Assert.IsType<InstanceWritten>(cluster.Ask(run.Node, new DeleteInstance(StateRun.IdOf(keys[1]))));
        run.Write("1");
    }

    [Fact]
    public void The_partitions_of_shards_stay_on_the_hosts_that_declare_them()
    {
        foreach (var node in cluster.Nodes[3..]) cluster.Ask(node, new DeclareShards([("set", new ShardLayout(8, IsExclusive: true))]));
        cluster.Run(3);
        string[] shards = [.. Enumerable.Range(0, 8).Select(shard => $"shard/set/{shard}")];

        cluster.Fill(shards);
        cluster.Run(6);

        Assert.All(shards, shard => Assert.Equal(cluster.Nodes[3..], cluster.HoldersOf(Partitions.Of(shard))));
    }

    [Theory]
    [InlineData("007", "7")]
    [InlineData("-08", "-8")]
    [InlineData("+7", "7")]
    [InlineData("0000000000000000007", "7")]
    public void A_stopped_instances_state_is_found_under_another_spelling(string stored, string requested)
    {
        cluster.Fill([LockNames.Instance + InstanceId.Of("room", stored).Hash]);

        var location = cluster.Ask(cluster.Nodes[1], new LocateInstance("room", requested, KeyFormat.Integer));

        Assert.Equal(stored, Assert.IsType<InstanceLocation>(location).Key);
    }

    KeyStates StatesOfOwner()
    {
        var replica = cluster.OwnerOf(Room).State().Owners.Find(Partitions.Of(Room))!.Replica;
        return new KeyStates(replica.Copy, _ => Assert.Fail("the state was changed"), (_, _) => null);
    }
}
