using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;

namespace Gossip.Simulation.Faults;

/// <summary>
/// Everything that goes wrong in one run, drawn from its seed: how bad the network, disks and pods are throughout, and what happens to whom
/// and when. Each run leaves about a third of the kinds out, since faults also hide one another (Groce et al., "Swarm testing", 2012).
/// </summary>
/// <remarks>Faults are numbered in the order in which they are drawn, so that a run can be repeated with some of them alone.</remarks>
internal sealed class FaultPlan
{
    readonly World world;
    readonly RandomStream random;
    readonly ImmutableArray<int>? only;
    readonly Fleet fleet;
    readonly DiskFaults disks;
    readonly FaultKind[] kinds;
    readonly List<PlannedFault> planned = [];

    /// <param name="only">The numbers of those that happen; null for all.</param>
    /// <param name="rot">Where every disk forgets; null where only some do.</param>
    public FaultPlan(World world, Users users, Ledger ledger, RandomStream random, ImmutableArray<int>? only, DiskRot? rot = null)
    {
        this.world = world;
        this.random = random;
        this.only = only;
        fleet = new Fleet(world, rot);
        disks = new DiskFaults(world, fleet, rot ?? new DiskRot(world, world.RandomStream.For("disk rot"), compactsOften: false));
        var machines = new MachineFaults(world, fleet, ledger);
        kinds =
        [
            .. new BootFaults(world, world.Nodes, node => rot is null && fleet.MayForget(node)).Kinds,
            .. machines.Kinds,
            .. new NetworkFaults(world, fleet).Kinds,
            .. rot is null ? disks.Kinds : [], // a cluster whose every disk forgets has nobody who has the rest
            .. rot is null ? machines.OfTheWholeSite : [],
            new("a user scales", 2, _ => users.ScaleOne()),
            new("a user edits", 2, _ => users.EditOne()),
            new("a user deletes", 1, _ => users.DeleteOne()),
        ];
    }

    /// <summary>What was drawn, whether it happens or not.</summary>
    public IReadOnlyList<PlannedFault> Planned => planned;

    /// <summary>Sets the faults that last and plans those that happen; returns how long the unsafe phase is.</summary>
    public TimeSpan Begin()
    {
        foreach (var kind in kinds) world.Sometimes.Expect(kind.Name);
        var length = random.Between(TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(50));
        Plan(TimeSpan.Zero, new FaultKind("the network is bad throughout", 0, SpoilNetwork));
        Plan(TimeSpan.Zero, new FaultKind("disks are slow throughout", 0, SlowDisks));
        Plan(TimeSpan.Zero, new FaultKind("pods fail throughout", 0, SpoilPods));
        var drawn = kinds.Where(_ => random.Chance(0.7)).ToArray();
        if (drawn.Length == 0) drawn = kinds;
        var weights = drawn.Sum(kind => kind.Weight);
        for (var i = 4 + random.Below(10); i > 0; i--)
        {
            var at = random.Between(TimeSpan.FromSeconds(3), length - TimeSpan.FromSeconds(1));
            var place = random.Below(weights);
            Plan(at, drawn.First(kind => (place -= kind.Weight) < 0));
        }

        // Last, so that the other faults of a seed keep their numbers.
        var starvation = Starvation.Kind(world, fleet);
        world.Sometimes.Expect(starvation.Name);
        var load = random.For(starvation.Name);
        if (load.Chance(0.4)) Plan(load.Between(TimeSpan.Zero, length / 2), starvation);
        return length;
    }

    /// <summary>Everything works again and every process is back, except machines that are gone for good.</summary>
    public void Heal()
    {
        world.Network.Heal();
        foreach (var node in world.Nodes)
        {
            disks.Mend(node);
            node.Runtime.Faults = RuntimeFaults.None;
            node.SyncDelay = TimeSpan.FromMilliseconds(1);
            node.EndSync();
            node.Cpu.Slowdown = 1;
            node.Resume();
            node.Runtime.ReturnEngine(); // heard after what a paused process still has to hear
            if (!node.IsUp) fleet.Start(node);
        }
    }

    void Plan(TimeSpan at, FaultKind kind)
    {
        var number = planned.Count;
        planned.Add(new PlannedFault(number, at, kind.Name));
        if (only is { } some && !some.Contains(number)) return;
        var own = random.For(kind.Name + number);
        world.After(at, () =>
        {
            if (world.IsHealed) return;
            world.Sometimes.Count(kind.Name);
            kind.Happens(own);
        });
    }

    void SpoilNetwork(RandomStream own)
    {
        var most = own.Between(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(30));
        double Up(double share) => own.Chance(0.3) ? 0 : own.Unit() * share;
        world.Network.Faults = new LinkFaults(
            Up(0.15), Up(0.05), TimeSpan.FromMicroseconds(100), most, Up(0.02), TimeSpan.FromMilliseconds(800));
    }

    void SlowDisks(RandomStream own)
    {
        foreach (var node in world.Nodes)
            node.SyncDelay = own.Between(TimeSpan.FromMicroseconds(100), TimeSpan.FromMilliseconds(own.Chance(0.5) ? 300 : 10));
    }

    void SpoilPods(RandomStream own)
    {
        double Up(double share) => own.Chance(0.3) ? 0 : own.Unit() * share;
        foreach (var node in world.Nodes)
            node.Runtime.Faults = new RuntimeFaults(
                own.Between(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(500)),
                own.Between(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(500)), Up(0.05), Up(0.1), Up(0.1), Up(0.1));
    }
}

/// <summary>A fault of one run.</summary>
/// <param name="At">Virtual time since the start.</param>
internal sealed record PlannedFault(int Number, TimeSpan At, string Name);
