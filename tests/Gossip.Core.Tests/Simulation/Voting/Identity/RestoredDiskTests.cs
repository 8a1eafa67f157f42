using Gossip.Core.Locks;
using Gossip.Core.Primitives;
using Gossip.Core.Registers;
using Gossip.Core.Requests;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests.Identity;

/// <summary>The disk of n02, one of three voters, goes back to a snapshot.</summary>
public sealed class RestoredDiskTests
{
    readonly Site site = new Site(3).Start(..);

    [Fact]
    public void Writes_before_the_network_is_up_replace_no_object_of_the_peers()
    {
        var snapshot = Snapshot();
        Create("before");
        site.Run(1).Cut(2..);
        Restore(snapshot);
        site.Run(5);
        Create("after");
        site.Heal().Run(10);

        Assert.All(site.World.Nodes, node => Assert.Equal(2, node.Machine!.Slots.Objects.All.Count(one => one.Name.Kind == "ConfigMap")));

        void Create(string name) => site.Ask(2, new CreateObject(new ObjectName("ConfigMap", "default", name), "v1", []));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void It_forms_no_majority_with_a_voter_that_missed_a_write(bool isCold)
    {
        var snapshot = isCold ? Snapshot() : site[2].Store.Copy();
        Assert.True(site.CreatesLease(0, "earlier"));
        Assert.True(site.Run(3).Cut(1..2).CreatesLease(0));
        site.Unplug(..1, seconds: 1).Heal();

        Restore(snapshot);

        Assert.False(site.Run(15).CreatesLease(1));
        Assert.Contains("VoterStateLost", site.Problems(2));
        Assert.False(site.Unplug(2.., seconds: 1).Start(2.., seconds: 10).CreatesLease(1));
        site.Start(..1, seconds: 10).Unplug(..1, seconds: 1);
        Assert.IsType<ObjectStored>(site.Ask(1, new ReadObject(TextRegisters.NameOf("leader"))));
    }

    [Fact]
    public void It_does_not_trust_the_grants_that_the_snapshot_holds()
    {
        List<LockChanged> events = [];
        site[1].Signalled = (_, hostEvent) => events.AddRange(new[] { hostEvent }.OfType<LockChanged>());
        var snapshot = Snapshot();
        Restore(snapshot);
        site.Run(7).Unplug(..1, seconds: 0);

        site.Ask(1, new AcquireLock(1, "invoice", Waits: true));

        site.Run(6);
        Assert.Empty(events);
        site.Run(10);
        Assert.Equal(LockStatus.Held, Assert.Single(events).Status);
    }

    [Fact]
    public void It_does_not_bring_back_a_deleted_lease()
    {
        Assert.True(site.CreatesLease(2));
        var snapshot = Snapshot();
        site.Ask(0, new DeleteObject(TextRegisters.NameOf("leader"), null));
        site.Run(30);

        Restore(snapshot);

        Assert.True(site.Run(10).Unplug(..1, seconds: 1).CreatesLease(2));
    }

    [Fact]
    public void A_plain_restart_votes_while_another_voter_is_down() =>
        Assert.True(site.Unplug(..).Start(1.., seconds: 5).CreatesLease(1));

    [Fact]
    public void Snapshots_of_all_disks_from_different_times_keep_the_leases()
    {
        var disks = site.World.Nodes.Select(node =>
        {
            Assert.True(site.CreatesLease(0, $"lease-{node.Index}"));
            return site.Run(3)[node.Index].Store.Copy();
        }).ToArray();
        site.Unplug(..);

        foreach (var node in site.World.Nodes) node.DamageDisk(store => store.Restore(disks[node.Index]));

        Assert.IsType<ObjectStored>(site.Start(..).Ask(0, new ReadObject(TextRegisters.NameOf("lease-2"))));
    }

    [Fact]
    public void A_boot_number_that_comes_again_is_stepped_past()
    {
        site[2].Clock.Step(TimeSpan.FromDays(-2));
        var snapshot = Snapshot();
        var used = site[2].Machine!.Boot;
        site.Stop(2..);

        Restore(snapshot);

        Assert.True(site.Run(3)[2].Machine!.Boot > used);
    }

    SimDisk Snapshot()
    {
        var disk = site.Stop(2.., seconds: 3)[2].Store.Copy();
        site.Start(2.., seconds: 5);
        return disk;
    }

    void Restore(SimDisk snapshot)
    {
        site[2].LosePower();
        site[2].DamageDisk(store => store.Restore(snapshot));
        site[2].Start();
    }
}
