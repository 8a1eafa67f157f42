using Gossip.Core;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>What the rows of a burst of pods cost whole nodes, until all pods are ready and after.</summary>
public sealed class BurstCostTests(ITestOutputHelper output)
{
    const int Nodes = 10, Pods = 1000;

    [Fact]
    public void The_pods_of_a_burst_share_their_syncs_and_no_row_needs_a_repair()
    {
        var (world, meter) = Joined();
        var syncsBefore = meter.Syncs;
        var repairedBefore = Repaired(world);

        world.Nodes[0].Ask(Manifests.Deployment("web", Pods, 100), _ => { });
        world.RunFor(20.Seconds());

        var syncs = meter.Syncs - syncsBefore;
        output.WriteLine($"{meter.PlacementWrites} writes, {syncs} syncs");
        Assert.Equal(Pods, world.Nodes[0].Machine!.Slots.Slots.Count(slot => slot.Admissions is [{ Status.Ready: true }]));
        Assert.Equal(2 * Pods, meter.PlacementWrites);
        Assert.InRange(syncs, Nodes, 10 * Nodes);
        Assert.Equal(repairedBefore, Repaired(world));
    }

    [Fact]
    public void Pods_that_are_deleted_together_share_their_syncs_and_leave_no_row()
    {
        var (world, meter) = Joined();
        var web = Manifests.Deployment("web", Pods, 100);
        world.Nodes[0].Ask(web, _ => { });
        world.RunFor(20.Seconds());
        var syncsBefore = meter.Syncs;

        world.Nodes[0].Ask(new DeleteObject(web.Name, null), _ => { });
        world.RunFor(60.Seconds());

        output.WriteLine($"{meter.Syncs - syncsBefore} syncs");
        Assert.All(world.Nodes, node => Assert.Empty(node.Machine!.Tables.Rows(RowKind.Admission)));
        Assert.InRange(meter.Syncs - syncsBefore, Nodes, Pods / 4);
    }

    static (World World, Meter Meter) Joined()
    {
        var world = new World(Nodes, 1, NodeTimings.Lan, index => Manifests.Node(index, Pods / Nodes), () => "seed 1", WorldFaults.None);
        var meter = new Meter(world);
        world.Check([meter]);
        foreach (var node in world.Nodes) node.Start();
        world.RunFor(12.Seconds());
        return (world, meter);
    }

    static long Repaired(World world) => world.Nodes.Sum(node => node.Machine!.Tables.Repaired);

    sealed class Meter(World world) : Checker(world, "cost")
    {
        public int Syncs { get; private set; }

        /// <summary>Placements and their statuses, as the first node sees them.</summary>
        public int PlacementWrites { get; private set; }

        public override void After(SimNode node, in NodeInput input) => Syncs += input.Kind == NodeInputKind.Persisted ? 1 : 0;

        public override void RowChanged(SimNode node, in RowChange change) =>
            PlacementWrites += node.Index == 0 && change.Kind == RowKind.Admission ? 1 : 0;
    }
}
