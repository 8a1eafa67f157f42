using Gossip.Core.Primitives;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Scenarios;

namespace Gossip.Simulation.Faults;

/// <summary>Processes, machines, engines and clocks that fail.</summary>
internal sealed class MachineFaults(World world, Fleet fleet, Ledger ledger)
{
    static readonly TimeSpan TenYears = TimeSpan.FromDays(3650);

    public FaultKind[] Kinds =>
    [
        new("processes are killed", 3, Kill),
        fleet.ShortenedShutdown,
        new("machines lose power", 3, LosePower),
        new("a machine is lost for good", 1, LoseForGood),
        new("processes are given no time", 3, Pause),
        new("engines are lost", 3, LoseEngines),
        new("a wall clock is stepped", 1, StepClock),
        new("a machine comes back with its clock years off", 1, ForgetTime),
        new("members are upgraded to a newer wire", 1, Upgrade),
    ];

    /// <summary>What hits all machines at once.</summary>
    public FaultKind[] OfTheWholeSite =>
    [
        new("all machines lose power at once", 1, CutPower),
        new("all machines lose power after a write", 1, random => ledger.WhenAcknowledged = () =>
            world.After(random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(2)), () => CutPower(random))),
    ];

    void Kill(RandomStream random)
    {
        foreach (var node in fleet.Some(random))
        {
            if (random.Chance(0.2)) node.StopCleanly();
            else node.Kill();
            fleet.StartAfter(node, random.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(30)));
        }
    }

    void LosePower(RandomStream random)
    {
        foreach (var node in fleet.Some(random))
        {
            node.LosePower();
            if (random.Chance(0.4)) node.LoseDisk();
            fleet.StartAfter(node, random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(20)));
        }
    }

    void LoseForGood(RandomStream random)
    {
        var node = fleet.Anyone(random);
        if (!fleet.TryLoseForGood(node)) return;
        node.LosePower();
        node.LoseDisk();
    }

    void Pause(RandomStream random)
    {
        foreach (var node in fleet.Some(random))
        {
            node.Pause();
            world.After(random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(25)), node.Resume);
        }
    }

    void LoseEngines(RandomStream random)
    {
        foreach (var node in fleet.Some(random))
        {
            node.Runtime.LoseEngine(random.Chance(0.5) ? EngineFate.PodsLiveOn
                : random.Chance(0.5) ? EngineFate.ContainersDie : EngineFate.PodsVanish);
            world.After(random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(30)), node.Runtime.ReturnEngine);
            if (!random.Chance(0.3)) continue;
            node.Kill(); // it takes the node's process along
            fleet.StartAfter(node, random.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(10)));
        }
    }

    void StepClock(RandomStream random)
    {
        var most = random.Chance(0.3) ? TenYears : TimeSpan.FromDays(0.1);
        fleet.Anyone(random).Clock.Step(random.Between(-most, most));
    }

    /// <summary>The battery of its clock is empty. NTP mends it while the node runs, or nobody does.</summary>
    void ForgetTime(RandomStream random)
    {
        var node = fleet.Anyone(random);
        var off = random.Chance(0.5) ? TenYears : -TenYears;
        node.LosePower();
        node.Clock.Step(off);
        fleet.StartAfter(node, random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10)));
        if (random.Chance(0.7))
            world.After(random.Between(TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(40)), () => node.Clock.Step(-off));
    }

    /// <summary>One after the other, as operators do; it may stay half done.</summary>
    void Upgrade(RandomStream random)
    {
        var share = random.Unit();
        foreach (var node in world.Nodes)
        {
            if (!random.Chance(share)) continue;
            world.After(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(20)), () =>
            {
                if (!node.IsUp || node.IsPaused || world.IsHealed) return;
                node.StopCleanly();
                node.Upgrade();
                // A new process takes longer than what its engine was told last: that is seen, then, among the survivors.
                fleet.StartAfter(node, random.Between(TimeSpan.FromSeconds(0.6), TimeSpan.FromSeconds(3)));
            });
        }
    }

    /// <summary>The whole site goes dark, and its machines come back one by one.</summary>
    void CutPower(RandomStream random)
    {
        if (world.IsHealed) return;
        foreach (var node in world.Nodes)
        {
            node.LosePower();
            fleet.StartAfter(node, random.Between(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(10)));
        }
    }
}
