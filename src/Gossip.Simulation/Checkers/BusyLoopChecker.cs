using Gossip.Core;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>BUSY: no timer is always due. The node would never rest, and the run would crawl instead of failing.</summary>
internal sealed class BusyLoopChecker(World world) : Checker(world, "BUSY")
{
    const int MaxTimersInARow = 100_000;

    readonly int[] timers = new int[world.Nodes.Length];

    public override void Before(SimNode node, in NodeInput input)
    {
        if (input.Kind != NodeInputKind.TimerDue) return;
        if (node.Waited == TimeSpan.Zero) timers[node.Index] = 0; // the node was idle
        if (++timers[node.Index] > MaxTimersInARow) Violated(node, $"is in a busy loop: {input.Timer}");
    }
}
