using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Volumes;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;
using static Gossip.Simulation.Tests.Volumes.VolumeCluster;

namespace Gossip.Simulation.Tests.Volumes;

/// <summary>The real controllers, through what operators do and what goes wrong meanwhile.</summary>
public sealed class VolumeOperationTests
{
    readonly VolumeCluster cluster = new VolumeCluster().Settle();
    readonly SimNode owner, replica, third;

    public VolumeOperationTests()
    {
        owner = cluster.Owner;
        replica = cluster.Replica;
        third = cluster.Third;
    }

    [SystemTest]
    [Theory, InlineData(true), InlineData(false)]
    public void A_drain_never_leaves_one_current_copy(bool drainsOwner)
    {
        var drained = drainsOwner ? owner : replica;
        cluster.Volume.CatchUpTime = 60.Seconds();

        cluster.Drain(drained);
        cluster.Until("the node has no copy", () => cluster.Volume.On(drained).Disk is null);

        Assert.Equal(0, cluster.DegradedTicks);
        Assert.Equal((drainsOwner ? replica : owner, third), (cluster.Settle().Owner, cluster.Replica));
    }

    [Fact]
    public void A_move_to_a_third_node_never_leaves_one_current_copy()
    {
        cluster.Volume.CatchUpTime = 40.Seconds();

        Assert.Equal(new VolumeMoving(IsDone: true), cluster.Move(third));
        cluster.For(5.Seconds());

        Assert.Equal(0, cluster.DegradedTicks);
        Assert.Equal((third, owner), (cluster.Settle().Owner, cluster.Replica));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void The_owner_can_be_lost_while_a_drained_copy_is_being_replaced(bool drainsOwner)
    {
        var drained = drainsOwner ? owner : replica;
        cluster.Volume.CatchUpTime = 60.Seconds();
        cluster.Drain(drained);
        cluster.For(20.Seconds());
        Assert.Equal(NameOf(third), cluster.Status.Successor);

        cluster.Owner.LosePower();
        cluster.Uncordon(drained);

        cluster.UntilCommitting();
        Assert.Equal(drained, cluster.Owner);
    }

    [SystemTest]
    [Theory, InlineData("power"), InlineData("daemon"), InlineData("network")]
    public void A_successor_that_fails_costs_neither_the_replica_nor_the_pod(string fault)
    {
        cluster.Volume.CatchUpTime = 60.Seconds();
        var pod = owner.Runtime.Pods.Keys.Single();
        cluster.Drain(replica);
        cluster.For(20.Seconds());

        if (fault == "power") third.LosePower();
        else if (fault == "daemon") cluster.Volume.On(third).Serving = null;
        else cluster.World.Cut(third.Index..(third.Index + 1));
        cluster.For(1.Seconds());

        Assert.InRange(cluster.UntilCommitting(), TimeSpan.Zero, 5.Seconds());
        cluster.For(20.Seconds());
        Assert.Equal(0, cluster.DegradedTicks);
        Assert.Equal(pod, owner.Runtime.Pods.Keys.Single());
    }

    [Fact]
    public void A_replica_stays_while_the_only_other_disk_has_no_room()
    {
        cluster.Volume.On(third).FreeSpace = Size / 2;

        cluster.Drain(replica);
        cluster.Until("the status says why", () => cluster.Status.Problem.Contains("no room"));

        Assert.Equal(0, cluster.DegradedTicks);
        Assert.Equal(NameOf(replica), cluster.Status.Node);
        Assert.Contains("no room", Assert.IsType<Refused>(cluster.Move(third)).Message);
    }

    [Fact]
    public void A_new_version_starts_on_the_replica_when_the_owners_disk_is_full()
    {
        owner.FillDisk(true);
        cluster.For(15.Seconds());
        Assert.Equal(owner, cluster.Owner);

        cluster.Deploy();
        cluster.Until("it runs elsewhere", () => cluster.Volume.RunsPod(replica));

        cluster.UntilCommitting();
        Assert.Equal(0, cluster.DegradedTicks);
    }

    [Fact]
    public void An_owner_that_shuts_down_hands_over_faster_than_one_that_loses_power()
    {
        var from = cluster.World.Elapsed;
        cluster.ShutDown(owner);
        cluster.UntilCommitting();
        var orderly = cluster.World.Elapsed - from;
        Assert.Equal(replica, cluster.Owner);

        owner.Start();
        cluster.Settle().For(10.Seconds());
        cluster.Owner.LosePower();

        Assert.InRange(orderly / cluster.UntilCommitting(), 0, 0.2);
    }

    [Fact]
    public void A_replica_that_shuts_down_holds_up_no_write()
    {
        cluster.ShutDown(replica);

        Assert.InRange(cluster.UntilCommitting(), TimeSpan.Zero, 1.Seconds());
        Assert.Equal((owner, third), (cluster.Settle().Owner, cluster.Replica));
    }

    [Theory, InlineData(0), InlineData(3)]
    public void After_all_machines_have_shut_down_either_copy_can_go_on(int secondsAfterReplica)
    {
        replica.Ask(new Core.Pods.AnnounceShutdown(), _ => { });
        cluster.For(secondsAfterReplica.Seconds());
        cluster.ShutDown(owner, replica, third);

        replica.Start();
        third.Start();

        cluster.UntilCommitting();
        Assert.Equal(replica, cluster.Owner);
    }

    [Fact]
    public void A_machine_that_goes_off_after_its_node_stopped_is_not_awaited_like_a_restart()
    {
        owner.StopCleanly();
        cluster.For(3.Seconds());
        owner.LosePower();

        Assert.InRange(cluster.UntilCommitting(), TimeSpan.Zero, 3.Seconds());
    }

    [Fact]
    public void Restarting_the_nodes_changes_no_daemon()
    {
        var writer = cluster.Volume.On(owner).Writer;
        foreach (var node in (SimNode[])[owner, replica])
        {
            node.StopCleanly();
            cluster.For(20.Seconds());
            node.Start();
            cluster.For(20.Seconds());
        }

        Assert.Same(writer, cluster.Volume.On(owner).Writer);
        Assert.Equal(0, cluster.DegradedTicks);
    }

    [Fact]
    public void Without_a_majority_the_status_still_says_that_the_replica_is_dead()
    {
        third.LosePower();
        replica.LosePower();

        cluster.Until("the status changes", () => !cluster.Status.IsInSync);

        Assert.True(cluster.Record.IsInSync);
        Assert.Contains($"node {NameOf(replica)} takes no more writes", cluster.Status.Problem);
    }

    [Theory, InlineData(1, 2), InlineData(1000, 1)]
    public void Growing_is_tried_again_but_does_not_keep_the_pods_down(int failures, int factor)
    {
        cluster.Volume.On(owner).FailingGrowths = failures;

        cluster.Grow(2 * Size);
        cluster.For(60.Seconds());

        cluster.UntilCommitting();
        Assert.Equal(factor * Size, cluster.Volume.On(owner).Size);
    }

    [Fact]
    public void It_grows_only_when_both_disks_have_room()
    {
        cluster.Volume.On(replica).FreeSpace = cluster.Volume.On(third).FreeSpace = 2 * Size;
        cluster.For(2.Seconds());
        cluster.Grow(4 * Size);
        cluster.For(60.Seconds());
        Assert.Equal($"it cannot grow to 256 MiB: free some space on node {NameOf(third)}", cluster.Status.Problem);
        Assert.Equal(0, cluster.DegradedTicks);

        cluster.Volume.On(third).FreeSpace = 5 * Size;

        cluster.Until("it has grown", () => cluster.Volume.On(owner).Size == 4 * Size);
        Assert.Equal(4 * Size, cluster.Volume.On(cluster.Settle().Replica).Size);
    }

    [Theory, InlineData(false), InlineData(true)]
    [SystemTest]
    public void Errors_in_the_file_system_move_it_at_most_once(bool isBeyondRepair)
    {
        cluster.For(TimeSpan.FromMinutes(11));
        foreach (var node in cluster.World.Nodes) cluster.Volume.On(node).IsBeyondRepair = isBeyondRepair;
        var epoch = cluster.Record.Epoch;

        // The pod meets the damage each time it starts, in whichever copy.
        cluster.Volume.Ticked += () =>
        {
            var copy = cluster.Volume.On(cluster.Owner);
            if (!cluster.Volume.RunsPod(cluster.Owner) || copy.Mount != MountState.Mounted) return;
            copy.HasErrors = true;
            copy.Mount = MountState.Broken;
        };
        cluster.For(60.Seconds());

        Assert.Equal(epoch + 1, cluster.Record.Epoch);
        cluster.Until("the status names the tool", () => cluster.Status.Problem.Contains("e2fsck"));
    }

    [Fact]
    public void An_older_copy_is_promoted_only_when_the_owner_does_not_work()
    {
        var promote = new ReplicaRequest(cluster.Claim, ReplicaOperation.Promote);

        Assert.Contains("the volume works", Assert.IsType<Refused>(cluster.Ask(promote, replica)).Message);
        owner.LosePower();
        Assert.IsType<ReplicaResponse>(cluster.Ask(promote, replica));

        cluster.UntilCommitting();
    }
}
