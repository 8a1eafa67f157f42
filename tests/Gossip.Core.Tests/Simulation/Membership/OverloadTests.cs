using Gossip.Core;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Faults;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>A cluster that is short of CPU gets slower, and that is all.</summary>
public class OverloadTests
{
    static readonly string[] FalseAlarms = ["a member is buried", "DiskSlow", "ClockOff", "CutOff", "a pod is evicted"];

    /// <summary>Counts the pods that the runtimes are given.</summary>
    sealed class Starts(World world) : Checker(world, "")
    {
        public int Count { get; private set; }

        public override void Prepared(SimNode node) => Count++;
    }

    sealed class RightTime(World world) : Checker(world, "")
    {
        public override void After(SimNode node, in NodeInput input)
        {
            if (node.Machine!.Members.Clock.Ahead != TimeSpan.Zero) Violated(node, "takes its right clock for wrong");
        }
    }

    static World Joined(int nodes, ulong seed, NodeTimings? timings = null)
    {
        var world = new World(nodes, seed, timings ?? NodeTimings.Lan, index => Manifests.Node(index, 100), () => "", WorldFaults.None);
        world.Check(CheckerSet.For(world));
        foreach (var node in world.Nodes) node.Start();
        world.RunFor(5.Seconds());
        return world;
    }

    static void Starve(World world, Range nodes, double slowdown, TimeSpan maxGap) =>
        Starvation.Begin(world.Nodes[nodes], slowdown, maxGap, 60.Minutes(), world.RandomStream.For("starvation"));

    static void AssertNoFalseAlarm(World world)
    {
        Assert.Empty(world.Violations);
        Assert.All(FalseAlarms, alarm => Assert.Equal(0, world.Sometimes[alarm]));
    }

    static TimeSpan UntilDead(World world, SimNode gone)
    {
        var from = world.Elapsed;
        bool IsDead() => world.Nodes.All(node => node == gone || node.Machine!.Members.Find(gone.Id)!.State == MemberState.Dead);
        Assert.True(world.RunUntil(IsDead, 5.Minutes(), 100.Milliseconds()));
        return world.Elapsed - from;
    }

    [SystemTest]
    [Theory]
    [InlineData(2, 1, 100, 3, "lan"), InlineData(3, 3, 100, 6, "lan"), InlineData(10, 1, 100, 6, "lan"), InlineData(10, 3, 30, 3, "lan")]
    [InlineData(10, 10, 100, 3, "lan"), InlineData(20, 20, 50, 1, "lan"), InlineData(5, 2, 100, 3, "local")]
    public void Starved_nodes_place_every_pod_once_and_raise_no_false_alarm(int nodes, int starved, int slowdown, int gap, string profile)
    {
        const int Singles = 10, Replicas = 100;
        var world = Joined(nodes, 1, profile == "lan" ? NodeTimings.Lan : NodeTimings.Local);
        var starts = new Starts(world);
        world.Add(starts);

        // The only replica of a Deployment is the first to be replaced when its node is suspected.
        for (var i = 0; i < Singles; i++) world.Nodes[0].Ask(Manifests.Deployment($"single-{i}", 1, 100), _ => { });
        world.RunFor(5.Seconds());
        Starve(world, ..starved, slowdown, gap.Seconds());
        world.RunFor(30.Seconds());
        world.RunUntil(() => !world.Nodes[0].IsPaused, 1.Minutes(), 10.Milliseconds());
        world.Nodes[0].Ask(Manifests.Deployment("burst", Replicas, 100), _ => { });
        world.RunUntil(() => ClusterState.RunsWhyNot(world, "burst") is null, 10.Minutes(), 1.Seconds());
        world.RunFor(1.Minutes());

        AssertNoFalseAlarm(world);
        Assert.Equal(Singles + Replicas, starts.Count);
        Assert.Equal(Singles + Replicas, world.Nodes.Sum(node => node.Runtime.Pods.Count));
    }

    [Theory, InlineData(2), InlineData(5)]
    public void A_node_in_a_long_turn_is_not_even_suspected(int nodes)
    {
        var world = Joined(nodes, 1);
        BeginLongTurn(world.Nodes[1], 20.Seconds());
        world.RunFor(1.Minutes());
        AssertNoFalseAlarm(world);
        Assert.Equal(0, world.Sometimes["Refuted"]);
    }

    [Fact]
    public void A_node_whose_turn_never_ends_is_declared_dead()
    {
        var world = Joined(5, 1);
        BeginLongTurn(world.Nodes[1], 60.Minutes());
        Assert.InRange(UntilDead(world, world.Nodes[1]), ProbeDatagrams.HungTurn, ProbeDatagrams.HungTurn + 10.Seconds());
    }

    /// <summary>The bound is 54 s more than in a healthy cluster, plus the gaps in which the news spreads.</summary>
    [Theory, InlineData(true, 1, 40), InlineData(true, 6, 80), InlineData(false, 6, 40)]
    public void A_real_death_is_detected_while_all_nodes_are_starved(bool losesPower, int gap, int withinSeconds)
    {
        var world = Joined(8, 1);
        Starve(world, .., 100, gap.Seconds());
        world.RunFor(1.Minutes());
        AssertNoFalseAlarm(world);
        if (losesPower) world.Nodes[3].LosePower();
        else world.Nodes[3].Kill();
        Assert.InRange(UntilDead(world, world.Nodes[3]).TotalSeconds, 0, withinSeconds);
    }

    [Fact]
    public void After_an_overload_a_death_is_detected_as_fast_as_ever()
    {
        var world = Joined(8, 1);
        Starve(world, .., 100, 3.Seconds());
        world.RunFor(1.Minutes());
        world.IsHealed = true;
        world.RunFor(40.Seconds());
        world.Nodes[3].LosePower();
        Assert.InRange(UntilDead(world, world.Nodes[3]).TotalSeconds, 4, 8);
    }

    /// <summary>The time in the seed's member list is old when the newcomer reads it.</summary>
    [Theory, InlineData(1UL, 4), InlineData(2UL, 4), InlineData(3UL, 25)]
    public void A_node_that_joins_in_a_long_turn_keeps_the_right_time(ulong seed, int seconds)
    {
        var world = Joined(10, seed);
        world.RunFor(1.Minutes()); // only a time that has been steady for longer is taken
        var newcomer = world.Nodes[9];
        newcomer.LosePower();
        newcomer.LoseDisk();
        newcomer.Start();
        BeginLongTurn(newcomer, seconds.Seconds());
        world.Add(new RightTime(world));
        world.RunFor(1.Minutes());
        Assert.Empty(world.Violations);
        Assert.Equal(10, newcomer.Machine!.LiveMembers);
    }

    [Fact]
    public void One_slow_write_refuses_no_request_and_evicts_no_pod()
    {
        var world = Joined(3, 1);
        var slow = world.Nodes[1];
        slow.Ask(Manifests.Deployment("web", 9, 100), _ => { });
        world.RunFor(10.Seconds());
        var starts = new Starts(world);
        world.Add(starts);
        List<Reply> replies = [];
        slow.SyncDelay = 4.Seconds();
        for (var i = 0; i < 20; i++)
        {
            slow.Ask(new CreateObject(new ObjectName("ConfigMap", "default", $"c{i}"), "v1", []), replies.Add);
            world.RunFor(190.Milliseconds());
        }
        slow.SyncDelay = 1.Milliseconds();
        world.RunFor(1.Minutes());
        Assert.Equal(1, world.Sometimes["DiskSlow"]);
        Assert.Equal(20, replies.OfType<ObjectStored>().Count());
        Assert.Equal(0, starts.Count);
    }

    static void BeginLongTurn(SimNode node, TimeSpan length)
    {
        node.Cpu.Slowdown = length / TimeSpan.FromMicroseconds(20);
        node.Cpu.ChargeTurn(bytes: 0);
        node.Cpu.Slowdown = 1;
    }
}
