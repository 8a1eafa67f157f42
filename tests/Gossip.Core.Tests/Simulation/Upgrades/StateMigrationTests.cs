using Gossip.Core.Instances;
using Gossip.Core.Locks;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Core.State;
using Gossip.Core.Survey;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Tests.Upgrades;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Tests.Library;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Upgrades;

/// <summary>
/// The migration into partitions, on disks that 0.5.0 and 0.6.0 wrote. Before it, the first two hosts have every state. The third has
/// missed the last writes and the deletions, and only the voters' records say so. The fourth is new.
/// </summary>
public sealed class StateMigrationTests
{
    const string Leader = "singleton/leader", Shard = "shard/tenants/0";

    static readonly string Room = StateRun.GroupOf(20);

    readonly HostCluster cluster = HostCluster.Start(4, hasVoters: true, absent: 4);

    readonly Dictionary<string, string> expected = new(
    [
        KeyValuePair.Create(Leader, "\"leader\""),
        .. Enumerable.Range(0, 4).Select(shard => KeyValuePair.Create($"shard/tenants/{shard}", $"\"tenant-{shard}\"")),
        .. Enumerable.Range(0, 24).Select(room => KeyValuePair.Create(StateRun.GroupOf(room), $"\"room-{room}\"")),
    ]);

    SimNode[] Recorded => cluster.Nodes[..3];

    SimNode Stale => cluster.Nodes[2];

    SimNode Newcomer => cluster.Nodes[3];

    [Theory, InlineData("unmigrated"), InlineData("interrupted"), InlineData("migrated")]
    public void A_recording_opens_whole_and_takes_writes_that_outlast_a_restart(string condition)
    {
        Load(condition);
        Start(Recorded);
        Assert.Equal(expected, cluster.Export());

        foreach (var group in (string[])[Leader, Shard, Room]) Rewrite(Stale, group);
        Delete(Stale, room: 3);
        foreach (var node in Recorded) node.LosePower();
        Start(Recorded);
        cluster.Run(20);

        AssertMigrated();
    }

    [Fact]
    public void The_recordings_are_what_their_names_say()
    {
        Load("unmigrated");
        Start(Recorded);
        Assert.DoesNotContain(Recorded, node => node.State().Host.Layout.IsPartitioned);
        Assert.Equal(28, cluster.Nodes[0].State().Host.Layout.CountUnmigrated());
        Assert.Contains(expected.Keys, group => Stale.State().Host.Server.Find(group)?.Bytes > 0);
        Assert.Contains(Enumerable.Range(0, 6), gone =>
            Stale.State().Host.Server.Find(LockNames.Instance + InstanceId.Of("room", $"gone-{gone}").Hash)?.Bytes > 0);

        Load("interrupted");
        Start(Recorded);
        Assert.InRange(CountInPartitions(), 1, 27);

        Load("migrated");
        Start(Recorded);
        Assert.Equal(28, CountInPartitions());

        int CountInPartitions() => expected.Keys.Where(Partitions.Includes)
            .Count(group => Recorded.Any(node => node.State().Host.Server.Find(Partitions.Of(group))?.Find(group) is not null));
    }

    [Fact]
    public void A_call_or_a_deletion_before_the_switch_finds_the_old_state()
    {
        Load("unmigrated");
        Start(Recorded);
        Reply? deleted = null;
        Stale.Ask(new DeleteInstance(StateRun.IdOf(3)), reply => deleted = reply);
        expected.Remove(StateRun.GroupOf(3));

        Rewrite(Stale, Room);
        cluster.Run(20);

        Assert.IsType<InstanceWritten>(deleted);
        AssertMigrated();
    }

    /// <summary>The steps take a few milliseconds each, and begin when the first state is claimed.</summary>
    public static TheoryData<int, string> Faults
    {
        get
        {
            var faults = new TheoryData<int, string>();
            for (var step = 0; step < 24; step++)
                foreach (var fault in (string[])["disk", "all", "cut"]) faults.Add(step, fault);
            return faults;
        }
    }

    [Theory, MemberData(nameof(Faults))]
    [SystemTest]
    public void A_fault_at_any_step_loses_nothing(int step, string fault)
    {
        Load(step % 4 == 3 ? "interrupted" : "unmigrated");
        Start(Recorded);
        Array.Fill(cluster.World.Network.Distance, 5.Milliseconds());
        Assert.True(cluster.World.RunUntil(() => cluster.Up().Any(IsMigrating), 60.Seconds(), 1.Milliseconds()));
        cluster.Run(step * 0.012);

        var victim = Recorded[step % 3];
        if (fault == "cut") cluster.World.Cut(victim.Index..(victim.Index + 1));
        else foreach (var node in fault == "all" ? Recorded : [victim]) node.LosePower();
        cluster.Run(15);
        cluster.World.Network.Heal();
        foreach (var node in Recorded.Where(node => !node.IsUp)) cluster.Restart(node, losesDisk: fault == "disk");
        cluster.Run(60);

        AssertMigrated();

        static bool IsMigrating(SimNode node) => node.State().Owners.All.Any(owner => owner.Migration.Count > 0);
    }

    [Fact]
    public void A_host_that_is_down_during_the_switch_is_waited_for_if_it_has_the_only_current_copy()
    {
        LoadWithoutCurrentCopies();
        Assert.True(Stale.State().Host.Layout.IsPartitioned);
        Assert.Contains(StateHealth.Lost, cluster.Up().SelectMany(cluster.Problems));
        Assert.IsType<StateFailed>(new StateRun(cluster, Stale, Shard).TryRead());

        Start(cluster.Nodes[0]);
        cluster.Run(30);

        AssertMigrated();
    }

    [Fact]
    public void A_lost_state_is_reported_and_holds_up_no_other_key_of_its_partition()
    {
        LoadWithoutCurrentCopies();
        cluster.Restart(cluster.Nodes[0], losesDisk: true);
        cluster.Run(30);

        new StateRun(cluster, Stale, "shard/tenants/64").Write("1");
        Assert.Equal(StateFailure.Lost, Assert.IsType<StateFailed>(new StateRun(cluster, Stale, Shard).TryRead()).Failure);
        Assert.Contains(StateHealth.Lost, cluster.Up().SelectMany(cluster.Problems));

        string[] restored = [.. expected.Keys.Where(Partitions.Includes)];
        cluster.Fill(restored);
        cluster.AssertFilled(restored);
    }

    [Fact]
    public void A_copy_whose_record_was_lost_is_migrated_too()
    {
        Load("unmigrated");
        Start(Recorded);
        Assert.True(cluster.World.RunUntil(() => Stale.State().Host.Layout.IsPartitioned, 60.Seconds(), 10.Milliseconds()));
        Assert.IsType<Deleted>(cluster.Ask(cluster.Nodes[0], new DeleteObject(GroupRecords.RegisterOf(Shard), null)));
        cluster.Run(40);

        AssertMigrated();
    }

    [Fact]
    public void Hosts_that_leave_before_the_migration_hand_their_copies_over()
    {
        Load("unmigrated");
        Start(cluster.Nodes);
        Assert.True(cluster.World.RunUntil(() => Newcomer.State().Host.Layout.IsPartitioned, 60.Seconds(), 10.Milliseconds()));

        foreach (var node in cluster.Nodes[..2]) SimShutdown.Begin(node, leaves: true);
        cluster.Run(60);

        Assert.Equal([Stale, Newcomer], cluster.Up());
        AssertMigrated();
    }

    [Fact]
    public void A_new_host_is_ready_when_every_state_is_migrated()
    {
        Load("unmigrated");
        Newcomer.Config = Newcomer.Config with { HasReadinessCheck = true };
        Start(cluster.Nodes);
        Assert.True(cluster.World.RunUntil(() => Newcomer.Machine!.HasSynced, 20.Seconds(), 10.Milliseconds()));
        Assert.Contains(Enumerable.Range(0, 600), _ =>
        {
            cluster.Run(0.1);
            return cluster.Ask(Newcomer, new CheckReadiness()) is Readiness { WaitsFor: null };
        });

        Assert.Equal(0, cluster.Nodes[0].State().Host.Layout.CountUnmigrated());
    }

    void Load(string condition)
    {
        var disks = RecordedDisks.Read(condition);
        foreach (var node in cluster.Nodes)
        {
            node.Kill();
            node.LoseDisk();
            node.Config = node.Config with { Seeds = [.. Recorded.Select(one => one.Address)] };
            node.Clock.Step(disks.WrittenAt.AddMinutes(1) - DateTimeOffset.FromUnixTimeMilliseconds(node.Now.Wall.UnixMilliseconds));
        }

        foreach (var (node, contents) in Recorded.Zip(disks.Hosts))
        {
            node.Store.Open();
            if (contents.Snapshot is { } snapshot) node.Store.Compact(snapshot.Span);
            foreach (var record in contents.Records) node.Store.Append(record.Span);
            node.Store.Sync();
        }
    }

    /// <summary>The first host stays down, and the second has kept only its votes.</summary>
    void LoadWithoutCurrentCopies()
    {
        Load("unmigrated");
        var second = cluster.Nodes[1];
        second.Start();
        foreach (var group in expected.Keys.Where(Partitions.Includes)) second.State().Host.Server.Find(group)!.Replace([], default);
        Stale.Start();
        cluster.Run(60);
    }

    static void Start(params SimNode[] nodes)
    {
        foreach (var node in nodes) node.Start();
    }

    void Rewrite(SimNode node, string group)
    {
        var run = new StateRun(cluster, node, group);
        Assert.Equal(expected[group], run.Read());
        run.Write(expected[group] = "later");
    }

    void Delete(SimNode node, int room)
    {
        Assert.IsType<InstanceWritten>(cluster.Ask(node, new DeleteInstance(StateRun.IdOf(room))));
        expected.Remove(StateRun.GroupOf(room));
    }

    /// <summary>Also that no copy or record of the per-key layout is left.</summary>
    void AssertMigrated()
    {
        Assert.Equal(expected, cluster.Export());
        Assert.All(expected.Keys.Where(Partitions.Includes), group => Assert.Equal(2, cluster.HoldersOf(Partitions.Of(group)).Length));
        foreach (var node in cluster.Up())
        {
            var host = node.State().Host;
            var copies = host.Server.ByRegister.Values.SelectMany(all => all);
            Assert.DoesNotContain(copies, copy => Partitions.Includes(copy.Group) && copy.Bytes > 0);
            Assert.DoesNotContain(host.Records.Copies(), record => Partitions.Includes(record.Key));
            Assert.DoesNotContain(cluster.Problems(node), problem => problem.StartsWith("State", StringComparison.Ordinal));
        }
    }
}
