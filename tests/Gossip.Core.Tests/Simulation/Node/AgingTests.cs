using Gossip.Core.Membership;
using Gossip.Core.Replication;
using Gossip.Core.Wire;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>A cluster that has seen many hosts and rollouts costs at most twice what a new one does.</summary>
public sealed class AgingTests(ITestOutputHelper output)
{
    const int Lasting = 5, Partitions = 20;

    [SystemTest]
    [Fact]
    public void A_cluster_does_not_wear_out_in_60_hosts_and_20_rollouts() => Check(hosts: 60);

    [Fact, SystemTest]
    public void A_cluster_does_not_wear_out_in_3000_hosts_and_1000_rollouts()
    {
        FullRun.Require(FullRun.LargeSimulation);
        Check(hosts: 3000);
    }

    void Check(int hosts)
    {
        var faults = WorldFaults.None with { Seeds = 1, KeepsVoters = true, HasRanges = true };
        var world = new World(1 + Lasting + hosts, 1, AgingScenario.Timings, index => Manifests.Node(index, 12), () => "", faults);
        if (hosts < 100) world.Check([new ResurrectionChecker(world), new OldEpochChecker(world)]);
        var lasting = world.Nodes[1..(1 + Lasting)];
        var aging = new AgingScenario(world, lasting);
        foreach (var node in world.Nodes[..(1 + Lasting)]) node.Start();
        world.RunFor(20.Seconds());
        // A live seed would heal every partition at once.
        SimShutdown.Begin(world.Nodes[0], leaves: true);
        aging.Deploy();

        var young = Measure(aging, lasting);
        aging.Age(world.Nodes[(1 + Lasting)..]);
        var aged = Measure(aging, lasting);

        var context = WireContext.Of(lasting[0].Machine!.Tables.Table.Context).Length;
        foreach (var (name, value) in aged) output.WriteLine($"{name}: {young[name]:0.#} -> {value:0.#}");
        output.WriteLine($"bytes of the causal context: {context}");
        Assert.Empty(world.Violations);
        Assert.All(aged, figure => Assert.InRange(figure.Value, 0, 2 * young[figure.Key]));
        Assert.All(lasting, node => Assert.InRange(node.Machine!.Tables.Peers.Count, Lasting - 1, Lasting + 8));
        // It keeps an entry for every writer, which is what stops removed rows from returning.
        Assert.InRange(context, 0, 32 * world.Nodes.Length);
    }

    static Dictionary<string, double> Measure(AgingScenario aging, SimNode[] nodes)
    {
        var world = nodes[0].World;
        Assert.All(nodes, node => Assert.True(node.Machine!.Members.Authority is { IsConnected: true, Known: Lasting }));
        var before = world.Network.SentByAll;
        world.RunFor(60.Seconds());
        var idle = world.Network.SentByAll - before;
        return new()
        {
            ["rows"] = nodes.Max(node => node.Machine!.Tables.Table.Count),
            ["own records"] = nodes.Max(node => node.Machine!.Tables.Own.Held.Count),
            ["nodes in memory"] = nodes.Max(node => node.Machine!.Slots.Nodes.Versions.Count),
            ["bytes of a member list"] = nodes.Max(MemberListBytes),
            ["bytes of an idle message"] = (double)idle.Payload / idle.Messages,
            ["idle bytes a second and node"] = idle.Bytes(Limits.SealOverhead) / 60.0 / nodes.Length,
            ["seconds to heal"] = Enumerable.Range(0, Partitions).Average(_ => aging.PartitionAndHeal().TotalSeconds),
        };
    }

    static int MemberListBytes(SimNode node)
    {
        var members = node.Machine!.Members;
        var records = members.All.ToArray().Select(member => MemberRecord.Of(member, node.Now)).ToArray();
        return Envelope.Append(new WireBuffer(), new MemberSync(node.Address, Asks: true, records, members.Remembered.ToArray()));
    }
}
