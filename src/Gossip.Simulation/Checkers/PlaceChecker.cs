using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>W6: no machine runs two pods of one ordinal of a StatefulSet, whatever fails. They would write the same files.</summary>
internal sealed class PlaceChecker(World world) : Checker(world, "W6")
{
    public override void ContainerRan(SimNode node, PodRun run)
    {
        if (node.Machine?.Slots.Find(run.Pod) is not { Workload.Kind: StatefulSetKind.Kind } slot) return;
        World.Sometimes.Count("a pod of a StatefulSet starts");
        foreach (var (other, pod) in node.Runtime.Pods)
            if (other != run && pod.IsAnythingUp && pod.Launch.Name == slot.Name && pod.Launch.Namespace == slot.Workload.Namespace)
                Violated(node, $"starts {slot.Name} as {run} while {other} is still up");
    }
}
