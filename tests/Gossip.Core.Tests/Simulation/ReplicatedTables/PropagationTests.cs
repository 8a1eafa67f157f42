using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Wire;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>How fast a write reaches whole nodes, and what that and resting cost. Times are virtual.</summary>
public sealed class PropagationTests
{
    const int Nodes = 32;

    readonly World world = new(Nodes, 1, NodeTimings.Lan, index => Manifests.Node(index, 4), () => "seed 1", WorldFaults.None, large: true);

    public PropagationTests()
    {
        foreach (var node in world.Nodes) node.Start();
        world.RunFor(10.Seconds());
    }

    static ObjectName NameOf(int key) => new("ConfigMap", "default", $"key-{key}");

    void Write(int key) => world.Nodes[key % Nodes].Ask(
        new CreateObject(NameOf(key), "v1", [new ObjectField("data.n", "\"1\""u8.ToArray())]), reply => Assert.IsType<ObjectStored>(reply));

    bool Spreads(int key, TimeSpan within) => world.RunUntil(
        () => world.Nodes.All(node => !node.IsUp || node.Machine!.Slots.Objects.Find(NameOf(key)) is not null), within, 1.Milliseconds());

    Traffic SentIn(TimeSpan time, Action? first = null)
    {
        var before = world.Network.SentByAll;
        first?.Invoke();
        world.RunFor(time);
        return world.Network.SentByAll - before;
    }

    [Fact]
    public void A_write_reaches_all_nodes_within_10_ms_in_fewer_than_two_messages_each()
    {
        var idle = SentIn(5.Seconds());
        var sent = SentIn(4990.Milliseconds(), () =>
        {
            Write(0);
            Assert.True(Spreads(0, 10.Milliseconds()));
        });
        Assert.InRange((sent - idle).Messages, Nodes / 2, 2 * Nodes);
    }

    [SystemTest]
    [Fact]
    public void With_10_percent_loss_most_writes_reach_all_nodes_within_300_ms()
    {
        world.Network.Faults = LinkFaults.None with { Loss = 0.1 };
        world.RunFor(20.Seconds());
        var quick = Enumerable.Range(0, 20).Count(key =>
        {
            Write(key);
            return Spreads(key, 300.Milliseconds());
        });
        Assert.InRange(quick, 15, 20);
    }

    [SystemTest]
    [Fact]
    public void An_idle_node_sends_under_500_bytes_a_second_however_many_objects_there_are()
    {
        double Idle() => SentIn(10.Seconds()).Bytes(Limits.SealOverhead) / 10.0 / Nodes;
        var empty = Idle();
        for (var key = 0; key < 200; key++) Write(key);
        world.RunFor(10.Seconds());
        Assert.InRange(empty, 100, 500);
        Assert.InRange(Idle() / empty, 0.95, 1.05);
    }
}
