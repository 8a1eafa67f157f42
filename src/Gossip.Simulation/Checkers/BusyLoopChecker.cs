using Gossip.Core;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>BUSY: no timer is always due. That would stop virtual time, so a run would hang instead of failing.</summary>
internal sealed class BusyLoopChecker(World world) : Checker(world, "BUSY")
{
    const int MaxTimersAtOnce = 100_000;

    TimeSpan instant;
    int timers;

    public override void Before(SimNode node, in NodeInput input)
    {
        if (World.Elapsed != instant) (instant, timers) = (World.Elapsed, 0);
        if (input.Kind == NodeInputKind.TimerDue && ++timers > MaxTimersAtOnce) Violated(node, $"is in a busy loop: {input.Timer}");
    }
}
