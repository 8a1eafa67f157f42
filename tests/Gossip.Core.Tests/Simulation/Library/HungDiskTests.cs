using Gossip.Core.Groups;
using Gossip.Core.Locks;
using Gossip.Core.Queues;
using Gossip.Core.Schedules;
using Gossip.Core.State;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

/// <summary>One host's disk hangs, while its process and network are fine. The other hosts must not wait for it.</summary>
public sealed class HungDiskTests
{
    const string Singleton = "singleton/importer";

    /// <summary>The disk counts as hung after 10 s.</summary>
    static readonly TimeSpan MaxWait = 15.Seconds();

    [Theory, InlineData(2), InlineData(3)]
    public void Writes_go_on_everywhere_and_its_partitions_return_with_the_disk(int hosts)
    {
        var cluster = HostCluster.Start(hosts, hasVoters: true);
        var runs = Enumerable.Range(0, 8).Select(key => new StateRun(cluster, cluster.Nodes[key % hosts], StateRun.GroupOf(key))).ToArray();
        foreach (var run in runs) run.Write("0");
        var bad = Expendable(cluster);
        string[] owned = [.. runs.Select(run => run.Group).Where(group => cluster.OwnerOf(group) == bad)];
        Assert.NotEmpty(owned);
        var counters = Array.ConvertAll(runs, run => run.Count());

        Hang(bad);
        cluster.Run(35);

        foreach (var (run, counter) in runs.Zip(counters)) run.AssertCounted(counter);
        Assert.All(counters, counter => Assert.InRange(counter.LongestWait, TimeSpan.Zero, MaxWait));
        Assert.Equal(hosts == 2, cluster.Problems(Other(cluster, bad)).Contains(StateHealth.SingleCopy));

        Repair(bad);
        cluster.Run(45);
        Assert.All(owned, group => Assert.Equal(bad, cluster.OwnerOf(group)));
        Assert.All(runs.Zip(counters), one => Assert.Equal($"{one.Second.Last}", one.First.Read()));
        Assert.Empty(cluster.Nodes.SelectMany(cluster.Problems));
    }

    [Fact]
    public void States_and_locks_can_be_used_for_the_first_time()
    {
        var cluster = HostCluster.Start(3, hasVoters: true);
        Hang(cluster.Nodes[2]);
        var since = cluster.World.Elapsed;

        foreach (var group in Enumerable.Range(0, 6).Select(StateRun.GroupOf).Append(Singleton))
            new StateRun(cluster, cluster.Nodes[0], group).Write("first");

        Assert.InRange(cluster.World.Elapsed - since, TimeSpan.Zero, MaxWait);
    }

    [Fact]
    public void A_singleton_on_it_is_told_the_cause_and_its_successor_has_the_state()
    {
        var cluster = HostCluster.Start(3, hasVoters: true);
        var run = new StateRun(cluster, cluster.Nodes[2], Singleton);
        run.Write("stored");
        Hang(run.Node);
        var since = cluster.World.Elapsed;

        var failure = Assert.IsType<StateFailed>(run.TryWrite(StateRun.Entry("late", key: "other")));
        run.End();

        Assert.Equal(new StateFailed(StateFailure.Unavailable, $"the disk of {run.Node.Config.Card.Name} hangs"), failure);
        Assert.Equal("stored", new StateRun(cluster, cluster.Nodes[0], Singleton).Read());
        Assert.InRange(cluster.World.Elapsed - since, TimeSpan.Zero, MaxWait);
    }

    [Fact]
    public void State_is_recovered_from_a_restarted_host_while_its_other_copy_hangs()
    {
        var cluster = HostCluster.Start(5, hasVoters: true);
        var run = new StateRun(cluster, cluster.Nodes[0], Singleton);
        run.Write("stored");
        var bad = Assert.Single(cluster.HoldersOf(Singleton), node => node != run.Node);

        Hang(bad);
        bad.Ask(new ImportState("singleton/other", []), _ => { });
        cluster.Restart(run.Node);
        cluster.Run(15);

        Assert.Equal("stored", new StateRun(cluster, run.Node, Singleton).Read());
    }

    [Fact]
    public void A_stopping_host_hands_its_copy_to_a_sound_one()
    {
        var cluster = HostCluster.Start(3, hasVoters: true);
        Hang(cluster.Nodes[2]);
        cluster.Nodes[2].Ask(new ImportState("singleton/other", []), _ => { });
        cluster.Run(20);

        var homes = cluster.Nodes[0].State().Host.Holders;
        homes.Refresh(cluster.Nodes[0].Now.Monotonic);

        Assert.DoesNotContain(homes.HomesOf(Singleton, GroupRules.None), home => home.Id == cluster.Nodes[2].Machine!.Members.Self);
    }

    [Fact]
    public void Singletons_and_shards_leave_it_and_schedules_go_on()
    {
        var cluster = HostCluster.Start(3, hasVoters: true);
        var apps = Array.ConvertAll(cluster.Nodes, node => new LockedWork(node, GroupRules.None));
        HashSet<long> ticks = [];
        foreach (var node in cluster.Nodes)
        {
            node.Signalled += (_, hostEvent) =>
            {
                if (hostEvent is not RunTick tick) return;
                ticks.Add(tick.Run.Tick.At);
                cluster.World.After(1.Seconds(), () => node.Ask(new EndTick(tick.Id, null, IsInterrupted: false), _ => { }));
            };
            node.Ask(new DeclareSchedule(ScheduleSpec.Every("report", 2_000)), _ => { });
        }
        cluster.Run(10);
        var bad = Array.FindIndex(apps, app => app.Running.Contains(LockedWork.Singleton));

        Hang(cluster.Nodes[bad]);
        ticks.Clear();
        cluster.Run(20);

        Assert.Empty(apps[bad].Running);
        Assert.Equal(1 + (2 * LockedWork.Shards), apps.Sum(app => app.Running.Count));
        Assert.Equal(10, ticks.Count);
    }

    [Theory, InlineData(2, 0), InlineData(2, 1), InlineData(3, 0), InlineData(3, 1)]
    public void A_queue_leaves_it(int hosts, int home)
    {
        var cluster = HostCluster.Start(hosts);
        cluster.Store(new QueueSpec(1, Copies: 2, MinCopies: 1, GroupRules.None));
        cluster.EnqueueMany(cluster.Nodes[0], 1);
        var bad = cluster.Holders[home];
        HashSet<string> started = [];
        foreach (var node in cluster.Nodes) cluster.Serve(node, item => started.Add(item.Id));

        Hang(bad);
        var since = cluster.World.Elapsed;
        for (var i = 1; i < 10; i++) Assert.Equal(QueueStatus.Done, cluster.Enqueue(Other(cluster, bad), $"{i}").Status);

        Assert.InRange(cluster.World.Elapsed - since, TimeSpan.Zero, MaxWait + 5.Seconds());
        cluster.Run(5);
        Assert.Equal(10, started.Count);
    }

    [Fact]
    public void Nothing_moves_while_all_disks_hang()
    {
        var cluster = HostCluster.Start(3, hasVoters: true);
        var run = new StateRun(cluster, cluster.Nodes[0], Singleton);
        run.Write("0");
        var counter = run.Count();
        foreach (var node in cluster.Nodes) Hang(node);
        cluster.Nodes[0].Ask(new AcquireLock(cluster.NextLockId(), "other", Waits: true), _ => { });
        cluster.Nodes[0].Ask(new ImportState("singleton/other", []), _ => { });
        cluster.Run(20);
        Assert.All(cluster.Nodes, node => Assert.True(node.Machine!.Members.OwnCapacity.IsDiskHung));

        foreach (var node in cluster.Nodes) Repair(node);
        cluster.Run(5);

        run.AssertCounted(counter);
    }

    /// <summary>Of two hosts, one is the only voter.</summary>
    static SimNode Expendable(HostCluster cluster) =>
        cluster.Nodes.Last(node => node.Machine!.Voters.List!.Ids is not [var sole] || sole != node.Machine.Members.Self);

    static SimNode Other(HostCluster cluster, SimNode node) => cluster.Nodes.First(one => one != node);

    static void Hang(SimNode node) => node.SyncDelay = TimeSpan.FromHours(1);

    static void Repair(SimNode node)
    {
        node.SyncDelay = 1.Milliseconds();
        node.EndSync();
    }
}
