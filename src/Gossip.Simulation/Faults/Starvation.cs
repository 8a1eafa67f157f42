using Gossip.Core.Primitives;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Faults;

/// <summary>
/// A node is short of CPU: its turns take many times longer, and it does not run at all during scheduling gaps. The gaps grow as the
/// load builds up. A long gap without warning is a pause, which nobody can tell from a crash.
/// </summary>
internal sealed class Starvation(SimNode node, TimeSpan maxGap, TimeSpan until, RandomStream random)
{
    const double Growth = 1.3;

    static readonly TimeSpan FirstGap = TimeSpan.FromMilliseconds(100);

    World World => node.World;

    /// <summary>Starves one node, several, or all, as if they shared a core.</summary>
    public static FaultKind Kind(World world, Fleet fleet) => new("nodes are starved of CPU", 0, random =>
    {
        SimNode[] nodes = random.Chance(0.4) ? world.Nodes : [.. fleet.Some(random).Distinct()];
        var slowdown = 10 * Math.Pow(10, random.Unit());
        var maxGap = random.Between(FirstGap, TimeSpan.FromSeconds(3));
        Begin(nodes, slowdown, maxGap, random.Between(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(40)), random);
    });

    /// <summary>It lasts for <paramref name="length"/>, or until the world is healed.</summary>
    public static void Begin(IEnumerable<SimNode> nodes, double slowdown, TimeSpan maxGap, TimeSpan length, RandomStream random)
    {
        foreach (var node in nodes)
        {
            node.Cpu.Slowdown = slowdown;
            new Starvation(node, maxGap, node.World.Elapsed + length, new RandomStream(random.Next())).Run(FirstGap);
        }
    }

    void Run(TimeSpan gap) => World.After(random.Between(gap / 4, gap), () => Deschedule(gap));

    void Deschedule(TimeSpan gap)
    {
        if (World.IsHealed || World.Elapsed >= until)
        {
            node.Cpu.Slowdown = 1;
            return;
        }
        var wasPaused = node.IsPaused; // by another fault, which also ends it
        node.Pause();
        World.After(random.Between(gap / 2, gap), () =>
        {
            if (!wasPaused) node.Resume();
            Run(gap * Growth < maxGap ? gap * Growth : maxGap);
        });
    }
}
