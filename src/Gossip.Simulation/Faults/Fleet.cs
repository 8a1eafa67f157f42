using Gossip.Core.Primitives;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Faults;

/// <summary>The machines of a run: whom a fault may hit, and who comes back from it.</summary>
/// <param name="rot">What disks forget while their nodes are away; null where they keep everything.</param>
internal sealed class Fleet(World world, DiskRot? rot)
{
    readonly SortedSet<int> lost = [], unsound = [];

    /// <summary>Machines that fail at the same time: few enough that the pods have room on the rest.</summary>
    public int Minority => Math.Max(1, world.Nodes.Length / 4);

    public SimNode Anyone(RandomStream random) => world.Nodes[random.Below(world.Nodes.Length)];

    /// <summary>From one machine to as many as may fail at once.</summary>
    public IEnumerable<SimNode> Some(RandomStream random)
    {
        for (var i = random.Below(Minority); i >= 0; i--) yield return Anyone(random);
    }

    /// <summary>
    /// Whether this machine's disk may forget something. At most a minority's disks do in one run: when every disk has lost something,
    /// nobody has the rest, and an operator has to decide.
    /// </summary>
    public bool MayForget(SimNode node)
    {
        if (world.Nodes.Length == 1 || unsound.Count >= Minority && !unsound.Contains(node.Index)) return false;
        unsound.Add(node.Index);
        return true;
    }

    /// <summary>Its machine never comes back. Every seventh at most, and none of those that the picky pod or the seeds need.</summary>
    public bool TryLoseForGood(SimNode node)
    {
        if (node.Index % 5 == 0 || lost.Count >= world.Nodes.Length / 7) return false;
        return lost.Add(node.Index);
    }

    public FaultKind ShortenedShutdown => new("a shutdown is cut short", 2, random =>
    {
        var node = Anyone(random);
        if (!node.IsUp) return;
        SimShutdown.Begin(node, leaves: false);
        StartAfter(node, SimShutdown.CutShort(node, random) + random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10)));
    });

    public void StartAfter(SimNode node, TimeSpan time) => world.After(time, () => Start(node));

    /// <summary>Unless it is up, or gone for good.</summary>
    public void Start(SimNode node)
    {
        if (lost.Contains(node.Index)) return;
        rot?.Hit(node);
        node.Start();
    }
}
