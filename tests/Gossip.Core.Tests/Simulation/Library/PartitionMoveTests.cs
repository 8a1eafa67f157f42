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
