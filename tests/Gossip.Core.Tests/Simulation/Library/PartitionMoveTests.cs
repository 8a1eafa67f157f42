using Gossip.Core;
using Gossip.Core.Instances;
using Gossip.Core.Ports;
using Gossip.Core.State;
using Gossip.Core.Survey;
using Gossip.Core.Wire;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

/// <summary>Partitions while hosts join, stop and crash.</summary>
[SystemTest]
public sealed class PartitionMoveTests
{
    static readonly string[] Rooms = [.. Enumerable.Range(1, 40).Select(StateRun.GroupOf)];

    [Fact]
    public void A_write_does_not_wait_for_the_lists_of_all_shards_that_start()
    {
        var cluster = HostCluster.Start(2, hasVoters: true);
        string[] shards = [.. Enumerable.Range(0, 400).Select(shard => $"shard/tenants/{shard}")];
        cluster.Fill(shards, bytes: 50_000);
        var runs = Array.ConvertAll(shards, shard => new StateRun(cluster, cluster.Nodes[0], shard));
        var writer = Array.Find(runs, run => cluster.OwnerOf(run.Group) == cluster.Nodes[1])!;
        var counter = writer.Count();
        cluster.World.Network.StreamBytesPerSecond = 2_000_000;

        List<Reply> lists = [];
        foreach (var run in runs.Except([writer])) run.Node.Ask(new ListState(run.Group, run.Token, "", After: null), lists.Add);
        cluster.Run(10);

        Assert.Equal(shards.Length - 1, lists.OfType<StateResult>().Count());
        Assert.InRange(counter.LongestWait.TotalSeconds, 0, 2.5);
    }

    [Fact]
    public void New_hosts_are_ready_when_they_have_a_copy_of_everything()
    {
        var cluster = HostCluster.Start(6, hasVoters: true, absent: 3);
        cluster.Fill(Rooms, bytes: 50_000);
        new StateRun(cluster, cluster.Nodes[0], "singleton/importer").Write("1");
        cluster.EnqueueMany(cluster.Nodes[0], 100);
        cluster.World.Network.StreamBytesPerSecond = 500_000;

        var newHosts = Join(cluster);

        string[] groups = ["singleton/importer", .. Rooms.Select(Partitions.Of)];
        Assert.All(groups, group => Assert.NotEmpty(cluster.HoldersOf(group).Intersect(newHosts)));
        Assert.Contains(newHosts, node => HostCluster.StoreOf(node)?.Backlog.Count == 100);
    }

    [Fact]
    public void Writes_go_on_while_hosts_join_and_the_old_ones_stop_together()
    {
        var cluster = HostCluster.Start(6, hasVoters: true, absent: 3);
        cluster.Fill(Rooms, bytes: 50_000);
        var first = new StateRun(cluster, cluster.Nodes[0], StateRun.GroupOf(0));
        var duringJoin = first.Count();
        var newHosts = Join(cluster);
        first.AssertCounted(duringJoin);
        first.End();

        var second = new StateRun(cluster, newHosts[0], first.Group);
        var duringStop = second.Count();
        foreach (var node in cluster.Nodes[..3]) SimShutdown.Begin(node, leaves: true);
        cluster.Run(7);

        Assert.Equal(newHosts, cluster.Up());
        second.AssertCounted(duringStop);
        Assert.InRange(duringJoin.LongestWait, TimeSpan.Zero, 500.Milliseconds());
        Assert.InRange(duringStop.LongestWait, TimeSpan.Zero, 1500.Milliseconds());
        cluster.Run(6); // Until the floors have passed the copies that are no longer needed.
        cluster.AssertFilled(Rooms);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Old_hosts_that_are_killed_during_their_stop_lose_nothing(double seconds)
    {
        var cluster = HostCluster.Start(6, hasVoters: true, absent: 3);
        cluster.Fill(Rooms, bytes: 50_000);
        Join(cluster);
        cluster.World.Network.StreamBytesPerSecond = 100_000;

        foreach (var node in cluster.Nodes[..3]) SimShutdown.Begin(node, leaves: true);
        cluster.Run(seconds);
        Assert.All(cluster.Nodes[..3], node => Assert.Empty(((StateLeft)cluster.Ask(node, new CountStateLeft())!).OnlyHere));
        foreach (var node in cluster.Nodes[..3]) node.LosePower();
        cluster.Run(40);

        cluster.AssertFilled(Rooms);
    }

    [Fact]
    public void A_host_gets_no_copy_before_its_first_sync_has_ended()
    {
        var cluster = HostCluster.Start(4, hasVoters: true, absent: 1);
        cluster.Fill(Rooms);
        cluster.World.Network.StreamBytesPerSecond = 10_000;
        var added = cluster.Nodes[3];

        added.Start();
        cluster.Run(1);

        Assert.False(added.Machine!.HasSynced);
        Assert.Equal(0, added.State().Host.Server.Count);
        cluster.Run(30);
        Assert.NotEqual(0, added.State().Host.Server.Bytes);
    }

    [Fact]
    public void The_last_holder_hands_over_without_the_voters()
    {
        var cluster = HostCluster.Start(5, hasVoters: true);
        cluster.Fill(Rooms[..1]);
        var partition = Partitions.Of(Rooms[0]);
        var holders = cluster.HoldersOf(partition);
        foreach (var node in cluster.Nodes.Except(holders).Skip(1).Append(holders[0]).ToArray()) node.Kill();
        cluster.Run(15);

        SimShutdown.Begin(holders[1], leaves: true);
        cluster.Run(10);

        Assert.Equal(1, Assert.Single(cluster.Up()).State().Host.Server.Find(partition)!.States);
    }

    [Fact]
    public void A_stopping_host_without_a_successor_names_the_states_that_only_it_has()
    {
        var cluster = HostCluster.Start(1, hasVoters: true);
        cluster.Fill(Rooms);

        cluster.World.Handle(cluster.Nodes[0], NodeInput.StopRequested());

        var left = Assert.IsType<StateLeft>(cluster.Ask(cluster.Nodes[0], new CountStateLeft()));
        Assert.Equal(Rooms.Order(), left.OnlyHere.Order());
    }

    [Fact]
    public void Partitions_open_again_after_a_power_cut_of_all_hosts()
    {
        var cluster = HostCluster.Start(3, hasVoters: true);
        cluster.Fill(Rooms);

        foreach (var node in cluster.Nodes) node.LosePower();
        foreach (var node in cluster.Nodes) node.Start();
        cluster.Run(20);

        cluster.AssertFilled(Rooms);
    }

    [Theory]
    [InlineData("singleton/importer")]
    [InlineData("instance/0123456789abcdef01234567")]
    public void A_dropped_copy_is_not_recovered_without_the_later_writes(string group)
    {
        var cluster = HostCluster.Start(5, hasVoters: true);
        var stored = Partitions.Includes(group) ? Partitions.Of(group) : group;
        var run = new StateRun(cluster, cluster.Nodes[0], group);
        run.Write("old");
        cluster.Run(6);
        var owner = Partitions.Includes(group) ? cluster.OwnerOf(group) : run.Node;
        var dropped = cluster.HoldersOf(stored).Single(node => node != owner);
        if (dropped == run.Node)
        {
            run.End();
            run = new StateRun(cluster, owner, group);
        }

        SimShutdown.Begin(dropped, leaves: false);
        Assert.True(cluster.World.RunUntil(() => !dropped.IsUp, 30.Seconds(), 10.Milliseconds()));
        run.Write("new");
        var holders = cluster.HoldersOf(stored);
        foreach (var node in holders) node.LosePower();
        cluster.Restart(dropped);
        cluster.Run(60);
        foreach (var node in holders) cluster.Restart(node);
        cluster.Run(30);

        Assert.Equal("new", cluster.Export()[group]);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(2, false)]
    [InlineData(2, true)]
    public void Hosts_that_stop_in_turn_and_start_in_that_order_lose_nothing(int pause, bool leaves)
    {
        var cluster = HostCluster.Start(3, hasVoters: true);
        cluster.Fill(Rooms);
        StateRun[] runs = [.. Rooms[..12].Select(room => new StateRun(cluster, cluster.Nodes[2], room))];
        var counters = Array.ConvertAll(runs, run => run.Count());
        cluster.Run(6);

        foreach (var node in cluster.Nodes)
        {
            foreach (var counter in counters) counter.IsEnding = node == cluster.Nodes[2];
            SimShutdown.Begin(node, leaves);
            Assert.True(cluster.World.RunUntil(() => !node.IsUp, 40.Seconds(), 10.Milliseconds()));
            cluster.Run(pause);
        }

        foreach (var node in cluster.Nodes[..2]) cluster.Restart(node);
        cluster.Run(40);
        cluster.Restart(cluster.Nodes[2]);
        cluster.Run(30);

        var stored = cluster.Export();
        Assert.All(runs.Zip(counters), one => Assert.InRange(int.Parse(stored[one.First.Group]) - one.Second.Last, 0, 1));
    }

    [Fact]
    public void A_host_that_was_silent_gets_its_copies_back_as_soon_as_it_has_restarted()
    {
        var cluster = HostCluster.Start(3, hasVoters: true);
        var run = new StateRun(cluster, cluster.Nodes[0], Rooms[0]);
        run.Write("1");
        var silent = cluster.HoldersOf(Partitions.Of(Rooms[0])).First(node => node != run.Node);
        silent.LosePower();
        run.Write("2");

        silent.Config = silent.Config with { HasReadinessCheck = true };
        cluster.Restart(silent);
        cluster.Run(10);

        Assert.Null(Assert.IsType<Readiness>(cluster.Ask(silent, new CheckReadiness())).WaitsFor);
    }

    [Fact]
    public void Partitions_at_rest_send_nothing()
    {
        var cluster = HostCluster.Start(3, hasVoters: true);
        cluster.Fill(Rooms);
        cluster.Run(10);
        cluster.Sent.Clear();

        cluster.Run(20);

        Assert.DoesNotContain(cluster.Sent.Keys, sent => sent.Kind is MessageKind.StateRequest or MessageKind.RegisterAsk);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Writes_and_deletions_last_through_random_stops_crashes_and_lost_disks(int seed)
    {
        var random = new Random(seed);
        var cluster = HostCluster.Start(5, hasVoters: true);
        var stored = Enumerable.Range(0, 40).ToDictionary(StateRun.GroupOf, StateRun.GroupOf);
        cluster.Fill(stored.Keys);

        for (var round = 0; round < 12; round++)
        {
            var isCrash = random.Next(3) == 0;
            var losesDisk = random.Next(2) == 0;
            SimNode[] victims = [.. cluster.Nodes.OrderBy(_ => random.Next()).Take(isCrash ? 1 : 2)];
            foreach (var node in victims)
            {
                if (isCrash) node.LosePower();
                else SimShutdown.Begin(node, leaves: losesDisk);
                cluster.Run(random.NextDouble());
            }

            var caller = cluster.Up().Except(victims).First();
            for (var call = 0; call < 6; call++) Change(caller, random.Next(40), random.Next(3) > 0 ? $"{round}" : null);
            cluster.Run(9);
            foreach (var node in victims) cluster.Restart(node, losesDisk);
            cluster.Run(20);
            Assert.Equal(stored, cluster.Export());
        }

        void Change(SimNode caller, int key, string? value)
        {
            var group = StateRun.GroupOf(key);
            if (value is null)
            {
                var delete = new DeleteInstance(StateRun.IdOf(key));
                Assert.Contains(Enumerable.Range(0, 10), _ => cluster.Ask(caller, delete) is InstanceWritten);
                stored.Remove(group);
                return;
            }

            Assert.IsType<StateResult>(cluster.Ask(caller, new ImportState(group, [StateRun.Entry(value)])));
            stored[group] = value;
        }
    }

    static SimNode[] Join(HostCluster cluster)
    {
        var newHosts = cluster.Nodes[3..];
        foreach (var node in newHosts)
        {
            node.Config = node.Config with { HasReadinessCheck = true, BootAtLeast = 1000 };
            node.Start();
        }

        Assert.True(cluster.World.RunUntil(() => newHosts.All(node => node.Machine!.HasSynced), 20.Seconds(), 10.Milliseconds()));
        Assert.Contains(Enumerable.Range(0, 300), _ =>
        {
            cluster.Run(0.1);
            return newHosts.All(node => cluster.Ask(node, new CheckReadiness()) is Readiness { WaitsFor: null });
        });
        return newHosts;
    }
}
