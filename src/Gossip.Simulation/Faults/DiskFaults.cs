using Gossip.Core.Primitives;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Faults;

/// <summary>Disks that fail, hang, lie, fill up, become read-only, or forget.</summary>
internal sealed class DiskFaults(World world, Fleet fleet, DiskRot rot)
{
    public FaultKind[] Kinds =>
    [
        new("an fsync is to fail", 1, random => SpoilFor(random, node => node.FailsToSync = true)),
        new("a disk becomes read-only", 1, random => SpoilFor(random, node => node.IsReadOnly = true)),
        new("a disk fills up", 1, random => SpoilFor(random, node => node.FillDisk(true))),
        new("an fsync hangs", 2, Hang),
        new("a disk lies about fsync", 2, Lie),
        new("a disk forgets", 3, Forget),
    ];

    /// <summary>Its disk is well; a process that has given the disk up begins anew.</summary>
    public void Mend(SimNode node)
    {
        node.Store.Lies = false;
        if (node.IsDiskFull) node.FillDisk(false);
        if (!node.FailsToSync && !node.IsReadOnly) return;
        node.FailsToSync = node.IsReadOnly = false;
        if (!node.HasPower) return; // it comes back with its machine
        node.Kill();
        fleet.Start(node);
    }

    void SpoilFor(RandomStream random, Action<SimNode> how)
    {
        var node = fleet.Anyone(random);
        how(node);
        world.After(random.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(40)), () => Mend(node));
    }

    void Hang(RandomStream random)
    {
        var node = fleet.Anyone(random);
        var before = node.SyncDelay;
        node.SyncDelay = random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(40));
        world.After(random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(20)), () =>
        {
            if (!world.IsHealed) node.SyncDelay = before; // which may be that of an earlier hang
        });
    }

    /// <summary>It says that bytes are on the disk which are in its cache. Only a loss of power tells.</summary>
    void Lie(RandomStream random)
    {
        var node = fleet.Anyone(random);
        if (!fleet.MayForget(node)) return;
        node.Store.Lies = true;
        world.After(random.Between(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(15)), () =>
        {
            if (world.IsHealed) return;
            node.LosePower();
            fleet.StartAfter(node, random.Between(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(10)));
        });
    }

    /// <summary>Its node finds out when it starts the next time.</summary>
    void Forget(RandomStream random)
    {
        var node = fleet.Anyone(random);
        if (!fleet.MayForget(node)) return;
        if (random.Chance(0.5)) node.Kill();
        else node.LosePower();
        rot.Spoil(node, random);
        fleet.StartAfter(node, random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(10)));
    }
}
