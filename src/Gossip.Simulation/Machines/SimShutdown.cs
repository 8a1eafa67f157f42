using Gossip.Core.Pods;
using Gossip.Core.Primitives;

namespace Gossip.Simulation.Machines;

/// <summary>The ways in which a simulated host shuts down. Afterwards its machine is switched off.</summary>
internal static class SimShutdown
{
    /// <summary>Kills the process before its shutdown is over. Most handovers take milliseconds, so most kills come early.</summary>
    /// <returns>The time until the kill.</returns>
    public static TimeSpan CutShort(SimNode node, RandomStream random)
    {
        var life = node.Life;
        var grace = TimeSpan.FromMilliseconds(Math.Pow(2000, random.Unit()));
        node.World.After(grace, () =>
        {
            if (!node.IsUp || node.Life != life) return;
            node.World.Sometimes.Count("a process is killed during its shutdown");
            node.Kill();
        });
        return grace;
    }

    /// <summary>The shutdown of a whole machine: its pods stop first.</summary>
    public static void BeginOfMachine(SimNode node)
    {
        node.Ask(new AnnounceShutdown(), _ => { });
        node.Ask(new AwaitPodShutdown(), _ => node.World.After(TimeSpan.Zero, () => Begin(node, leaves: false)));
    }

    /// <param name="leaves">It leaves the cluster, as a host without a data directory does. Otherwise it says that it is away.</param>
    public static void Begin(SimNode node, bool leaves)
    {
        if (!node.IsUp) return;
        node.Resume();
        new SimShutdownRun(node, leaves).Begin();
    }
}
