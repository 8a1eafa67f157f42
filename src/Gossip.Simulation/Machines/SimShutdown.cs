using Gossip.Core;
using Gossip.Core.Leases;
using Gossip.Core.Pods;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.State;

namespace Gossip.Simulation.Machines;

/// <summary>A host's graceful shutdown, with the steps and default timeouts of Gossip.Node. Then its machine is switched off.</summary>
internal static class SimShutdown
{
    static readonly TimeSpan HandoverTimeout = TimeSpan.FromSeconds(7.5);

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
        var (world, life, isHandedOver) = (node.World, node.Life, false);
        node.Resume();
        world.Handle(node, NodeInput.StopRequested());
        var open = 2;
        foreach (var handover in (Request[])[new HandOverVote(leaves), new HandOverState()])
            node.Ask(handover, _ =>
            {
                if (--open == 0) world.After(TimeSpan.Zero, SayGoodbye);
            });
        world.After(HandoverTimeout, SayGoodbye);

        void SayGoodbye()
        {
            if (isHandedOver || !node.IsUp || node.Life != life) return;
            isHandedOver = true;
            if (!node.IsPaused) world.Handle(node, leaves ? NodeInput.LeaveRequested() : NodeInput.AwayRequested());
            world.After(4 * world.Timings.GossipInterval, () =>
            {
                if (!node.IsUp || node.Life != life) return;
                node.Store.CloseCleanly();
                node.LosePower();
            });
        }
    }
}
