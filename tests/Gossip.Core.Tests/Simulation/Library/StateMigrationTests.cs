using Gossip.Core;
using Gossip.Core.Locks;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Core.State;
using Gossip.Core.Survey;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

/// <summary>The switch from the per-key layout to partitions, when the last host of 0.5.0 is upgraded.</summary>
[SystemTest]
public sealed class StateMigrationTests
{
    static readonly string[] Groups =
        [.. Enumerable.Range(1, 20).Select(StateRun.GroupOf), "shard/set/0", "shard/set/1", "shard/set/64"];

    readonly HostCluster cluster = HostCluster.Start(5, hasVoters: true, older: 1);

    SimNode Older => cluster.Nodes[4];

    bool IsPartitioned => cluster.Up().Any(node => node.State().Host.Layout.IsPartitioned);

    [Fact]
    public void Nothing_is_migrated_while_an_older_host_is_down()
    {
        cluster.Fill(Groups);

        Older.LosePower();
        cluster.Run(60);

        Assert.False(IsPartitioned);
        Assert.Equal(Groups.Length, cluster.Export().Count);
    }

    [Fact]
    public void Every_state_moves_and_leaves_no_copy_or_record()
    {
        cluster.Fill(Groups, bytes: 200_000);

        Upgrade();
        cluster.Run(30);

        AssertMigrated();
    }

    [Theory]
    [InlineData("shard/set/7")]
    [InlineData("instance/0123456789abcdef01234567")]
    public void A_run_writes_through_the_switch_without_a_failure_or_a_restart(string group)
    {
        var run = new StateRun(cluster, cluster.Nodes[0], group);
        Assert.IsType<StateResult>(run.TryWrite(StateRun.Entry("kept", "other")));
        var counter = run.Count();

        Upgrade();
        cluster.Run(30);

        run.AssertCounted(counter);
        Assert.True(IsPartitioned);
        Assert.Equal($"{counter.Last}kept", cluster.Export()[group]);
    }

    [Fact]
    public void An_idle_run_keeps_its_state_and_is_not_restarted()
    {
        var run = new StateRun(cluster, cluster.Nodes[0], Groups[0]);
        run.Write("kept");

        Upgrade();
        cluster.Run(30);

        Assert.Empty(cluster.HoldersOf(Groups[0]));
        Assert.Equal("kept", run.Read());
        Assert.False(run.IsTaken);
    }

    /// <summary>The steps take a few milliseconds each, and begin when the first partition is claimed.</summary>
    public static TheoryData<int, string> Faults
    {
        get
        {
            var faults = new TheoryData<int, string>();
            for (var step = 0; step < 24; step++) faults.Add(step, ((string[])["disk", "all", "cut"])[step % 3]);
            return faults;
        }
    }

    [Theory, MemberData(nameof(Faults))]
    public void A_fault_at_any_step_loses_nothing(int step, string fault)
    {
        cluster.Fill(Groups);
        Upgrade();
        Array.Fill(cluster.World.Network.Distance, 5.Milliseconds());
        Assert.True(cluster.World.RunUntil(() => cluster.Up().Any(IsMigrating), 60.Seconds(), 1.Milliseconds()));
        var victim = cluster.Up().First(IsMigrating);
        cluster.Run(step * 0.012);

        if (fault == "cut") cluster.World.Cut(victim.Index..(victim.Index + 1));
        else foreach (var node in fault == "all" ? cluster.Nodes : [victim]) node.LosePower();
        cluster.Run(15);
        cluster.World.Network.Heal();
        foreach (var node in cluster.Nodes.Where(node => !node.IsUp)) cluster.Restart(node, losesDisk: fault == "disk");
        cluster.Run(60);

        AssertMigrated();

        static bool IsMigrating(SimNode node) => node.State().Owners.All.Any(owner => owner.Migration.Count > 0);
    }

    [Fact]
    public void A_lost_state_is_reported_and_holds_up_no_other_key_of_its_partition()
    {
        cluster.Fill(["shard/set/0"]);
        var holders = cluster.HoldersOf("shard/set/0");
        foreach (var node in holders) node.LosePower();
        foreach (var node in holders) cluster.Restart(node, losesDisk: true);
        cluster.Run(20);

        Upgrade();
        cluster.Run(40);

        new StateRun(cluster, cluster.Nodes[0], "shard/set/64").Write("1");
        var lost = new StateRun(cluster, cluster.Nodes[0], "shard/set/0");
        Assert.Equal(StateFailure.Lost, Assert.IsType<StateFailed>(lost.TryRead()).Failure);
        Assert.Contains(StateHealth.Lost, cluster.Up().SelectMany(cluster.Problems));

        cluster.Fill(["shard/set/0"]);
        cluster.AssertFilled(["shard/set/0"]);
    }

    [Fact]
    public void A_copy_whose_record_was_lost_is_migrated_too()
    {
        cluster.Fill(Groups);
        Assert.IsType<Deleted>(cluster.Ask(cluster.Nodes[0], new DeleteObject(GroupRecords.RegisterOf(Groups[0]), null)));

        Upgrade();
        cluster.Run(40);

        AssertMigrated();
    }

    [Fact]
    public void An_older_host_that_joins_afterwards_is_never_ready_and_gets_no_lock()
    {
        cluster.Fill(Groups);
        Upgrade();
        cluster.Run(30);

        Older.Config = Older.Config with { HasReadinessCheck = true };
        cluster.Restart(Older, losesDisk: true, release: "0.5.0");
        cluster.Run(10);
        var isHeld = false;
        Older.Signalled += (_, change) => isHeld |= change is LockChanged { Status: LockStatus.Held };
        Older.Ask(new AcquireLock(1, Groups[0], Waits: true), _ => { });
        cluster.Run(30);

        Assert.False(isHeld);
        Assert.Contains("releases before 0.6 cannot read", Assert.IsType<Readiness>(cluster.Ask(Older, new CheckReadiness())).WaitsFor);
        Assert.Contains("HostTooOld", cluster.Problems(cluster.Nodes[0]));
        cluster.AssertFilled(Groups);
    }

    [Fact]
    public void A_host_that_starts_after_the_switch_is_ready_when_every_state_is_migrated()
    {
        string[] groups = [.. Enumerable.Range(1, 600).Select(StateRun.GroupOf)];
        cluster.Fill(groups);
        Upgrade();
        Assert.True(cluster.World.RunUntil(() => cluster.Up().All(node => node.State().Host.Layout.IsPartitioned), 30.Seconds(),
            10.Milliseconds()));

        Older.Config = Older.Config with { HasReadinessCheck = true };
        cluster.Restart(Older);
        Assert.True(cluster.World.RunUntil(() => Older.Machine!.HasSynced, 20.Seconds(), 10.Milliseconds()));
        Assert.Contains(Enumerable.Range(0, 600), _ =>
        {
            cluster.Run(0.1);
            return cluster.Ask(Older, new CheckReadiness()) is Readiness { WaitsFor: null };
        });

        Assert.All(cluster.Nodes[0].State().Host.Records.Copies(), record => Assert.True(Partitions.IsPartition(record.Key)));
    }

    void Upgrade()
    {
        SimShutdown.Begin(Older, leaves: false);
        Assert.True(cluster.World.RunUntil(() => !Older.IsUp, 30.Seconds(), 100.Milliseconds()));
        cluster.Restart(Older, release: Releases.Current);
    }

    void AssertMigrated()
    {
        cluster.AssertFilled(Groups);
        Assert.All(Groups, group => Assert.Empty(cluster.HoldersOf(group)));
        Assert.All(cluster.Nodes[0].State().Host.Records.Copies(), record => Assert.True(Partitions.IsPartition(record.Key)));
    }
}
