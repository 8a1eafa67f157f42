using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Who gets freed capacity when several namespaces wait for it.</summary>
public class PrecedenceTests
{
    const int Nodes = 4, Room = 4, All = Nodes * Room;

    World world = null!;

    void Fill(ulong seed)
    {
        world = new World(Nodes, seed, NodeTimings.Lan, index => Manifests.Node(index, Room), () => "", WorldFaults.None);
        world.Check(CheckerSet.For(world));
        foreach (var node in world.Nodes) node.Start();
        world.RunFor(12.Seconds());
        foreach (var (name, value) in Manifests.Priorities) Ask(Manifests.Priority(name, value));
        Ask(Manifests.Deployment("filler", All, 100, priority: "vital"));
        world.RunFor(2.Seconds());
        Assert.Equal(All, Running("filler"));
    }

    void Free()
    {
        world.RunFor(4.Seconds());
        Ask(Manifests.Changed("filler", 0, 100, "1", PodShape.Plain, "vital"));
        Assert.True(world.RunUntil(() => Running("filler") == 0, 1.Minutes(), 10.Milliseconds()));
    }

    void Ask(Request request) => world.Nodes[0].Ask(request, _ => { });

    void CreateIn(string @namespace, CreateObject workload)
    {
        Ask(new CreateObject(new ObjectName("Namespace", "", @namespace), "v1", []));
        Ask(workload with { Name = workload.Name with { Namespace = @namespace } });
        world.RunFor(100.Milliseconds());
    }

    int Running(string name) => world.Nodes.SelectMany(node => node.Runtime.Pods.Values)
        .Count(pod => pod.IsAnythingUp && pod.Launch.Name.StartsWith($"{name}-", StringComparison.Ordinal));

    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL), InlineData(4UL)]
    public void The_higher_priority_gets_it_and_no_pod_is_started_only_to_be_preempted(ulong seed)
    {
        Fill(seed);
        CreateIn("one", Manifests.Deployment("low", All, 100, priority: "minor"));
        CreateIn("two", Manifests.Deployment("high", All, 100, priority: "major"));
        Free();
        Assert.False(world.RunUntil(() => Running("low") > 0, 5.Seconds(), 10.Milliseconds()));
        Assert.Equal(All, Running("high"));
        Assert.Empty(world.Violations);
    }

    [SystemTest]
    [Theory, InlineData(1UL), InlineData(2UL), InlineData(3UL), InlineData(4UL)]
    public void The_oldest_gang_gets_it_and_the_others_hold_none_of_it(ulong seed)
    {
        const int Size = All / 2 + 2;
        Fill(seed);
        for (var i = 0; i < 6; i++) CreateIn($"team-{i}", SimGangs.Deployment($"gang{i}", 0, Size, Size, 100));
        Free();
        world.RunFor(3.Seconds());
        Assert.Equal(Size, Running("gang0"));
        Assert.Equal(Size, world.Nodes[0].Machine!.Slots.Slots.Count(slot => !slot.Admissions.IsEmpty));
        Assert.Empty(world.Violations);
    }

    [Fact]
    public void A_gang_that_comes_first_and_never_fits_delays_the_others_once()
    {
        Fill(seed: 1);
        CreateIn("one", SimGangs.Deployment("huge", 0, All + 1, All + 1, 100));
        CreateIn("two", Manifests.Deployment("low", All, 100, priority: "minor"));
        Free();
        world.RunFor(3.Seconds());
        Assert.Equal(All, Running("low"));
        Assert.Empty(world.Violations);
    }
}
